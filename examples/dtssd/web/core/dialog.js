// SPDX-License-Identifier: MIT
// Dialogs and toasts. They live outside the page, so a live update cannot remove them.
import { ApiError } from "./api.js";
import { byId, element, h, patch } from "./dom.js";
import { icon } from "./icons.js";
import { acted, connected, updates } from "./live.js";
import { button, errorText, notice } from "./widgets.js";

/** @typedef {import("./dom.js").Child} Child */

const TOAST_MS = 6000;
const TOASTS_MAX = 3;

/** Counts the sign-outs, so that an action that outlasts its session shows nothing. */
let session = 0;

/** @typedef {(values: Record<string, string>) => Promise<Child>} Preview */
/** @typedef {(values: Record<string, string>) => Promise<void>} Apply */

/** @param {HTMLFormElement} form @returns {Record<string, string>} */
function valuesOf(form) {
  return Object.fromEntries(/** @type {any} */ (new FormData(form)));
}

/**
 * Shows the effect of the form's current values. The action is enabled only while that effect is on the screen.
 * @param {HTMLFormElement} form @param {Preview} preview
 */
function keepPreviewed(form, preview) {
  const action = /** @type {HTMLButtonElement} */ (form.querySelector("button:not([type])"));
  const status = element("div.stack.tight", { role: "status" });
  let latest = 0;
  const update = async () => {
    const mine = ++latest;
    action.disabled = true;
    const [ok, content] = await (form.checkValidity() ? preview(valuesOf(form)) : Promise.resolve(null)).then(
      (effect) => [effect !== null, effect],
      (error) => [false, notice("bad", errorText(error))],
    );
    if (mine !== latest) return;
    patch(status, content);
    action.disabled = !ok;
  };
  form.querySelectorAll(".dialog-body").forEach((body) => body.append(status));
  form.addEventListener("input", update);
  update();
}

/**
 * Returns the click handler of an action that can be refused. The form then stays open with its values and the error.
 * @param {HTMLFormElement} form @param {Apply} apply @param {() => void} close
 */
function applier(form, apply, close) {
  const status = element("div");
  return async (/** @type {Event} */ event) => {
    event.preventDefault();
    if (form.ariaBusy || !form.reportValidity()) return;
    form.ariaBusy = "true";
    await apply(valuesOf(form)).then(close, (error) => {
      patch(status, notice("bad", errorText(error)));
      form.querySelectorAll(".dialog-body").forEach((body) => body.append(status));
      status.scrollIntoView({ block: "nearest" });
    });
    form.ariaBusy = null;
  };
}

/**
 * Asks for confirmation. Resolves to the values of the named inputs in `body`, or to null if the reader declines.
 * @param {{title: string, body?: Child, action: string, danger?: boolean, preview?: Preview, apply?: Apply}} question
 * @returns {Promise<Record<string, string> | null>}
 */
export function confirm({ title, body, action, danger = false, preview, apply }) {
  return new Promise((resolve) => {
    const form = /** @type {HTMLFormElement} */ (
      element(
        "form",
        { method: "dialog" },
        h("h2", { id: "dialog-title" }, title),
        h("div.dialog-body", null, body),
        h(
          "div.actions",
          null,
          button("Go back", () => dialog.close()),
          h("button.button", { class: danger ? "danger solid" : "primary" }, action),
        ),
      )
    );
    const dialog = /** @type {HTMLDialogElement} */ (
      element("dialog.dialog", { "aria-labelledby": "dialog-title" }, form)
    );
    const accept = () => dialog.close("yes");
    const onclick = apply ? applier(form, apply, accept) : () => form.checkValidity() && accept();
    form.querySelectorAll("button:not([type])").forEach((node) => node.addEventListener("click", onclick));
    window.addEventListener("popstate", () => dialog.close(), { once: true });
    dialog.addEventListener("close", () => {
      resolve(dialog.returnValue === "yes" ? valuesOf(form) : null);
      dialog.remove();
    });
    if (preview) keepPreviewed(form, preview);
    document.body.append(dialog);
    dialog.showModal();
  });
}

/**
 * Shows a short message. An error or a warning stays until the reader dismisses it or signs out.
 * @param {Child} message @param {"ok" | "bad" | "warn"} [tone]
 */
export function toast(message, tone = "ok") {
  const toasts = byId("toasts");
  const node = element(
    `div.toast.tone-${tone}`,
    null,
    icon(tone === "ok" ? "succeeded" : "warning"),
    h("div", null, message),
    button("", () => node.remove(), { icon: "close", kind: "quiet small", label: "Dismiss" }),
  );
  toasts.append(node);
  if (toasts.children.length > TOASTS_MAX) toasts.children[0].remove();
  if (tone === "ok") setTimeout(() => node.remove(), TOAST_MS);
  return node;
}

/** Removes all toasts and dialogs, because the next reader may not be allowed to see them. */
export function clearMessages() {
  session++;
  byId("toasts").replaceChildren();
  document.querySelectorAll("dialog").forEach((dialog) => dialog.close());
}

updates.addEventListener("connection", () => {
  if (connected) document.querySelectorAll(".toast[data-unreachable]").forEach((node) => node.remove());
});

/**
 * Runs an action, shows the message that it returns or its error, and reloads the view.
 * @param {() => Promise<Child | void>} action
 */
export async function act(action) {
  const began = session;
  try {
    const message = await action();
    if (message && began === session) toast(message);
  } catch (error) {
    const unreachable = error instanceof ApiError && error.unreachable;
    if (began === session) toast(errorText(error), "bad").toggleAttribute("data-unreachable", unreachable);
  }
  acted();
}

/** @param {string} text */
async function copy(text) {
  if (navigator.clipboard) return navigator.clipboard.writeText(text);
  // Browsers offer the clipboard API only on HTTPS and on loopback.
  document.addEventListener(
    "copy",
    (event) => {
      if (event.clipboardData) event.clipboardData.setData("text/plain", text);
      event.preventDefault();
    },
    { once: true },
  );
  if (!document.execCommand("copy")) throw new Error("not allowed");
}

/**
 * A command with a button that copies it.
 * @param {string} text
 */
export function copyable(text, label = "Copy the command") {
  const onclick = () =>
    copy(text).then(
      () => toast("Copied."),
      () => toast("The browser did not allow copying. Select the text and copy it.", "bad"),
    );
  return h(
    "div.copyable",
    null,
    h("code", null, text),
    button("", onclick, { icon: "copy", kind: "quiet small", label }),
  );
}
