// SPDX-License-Identifier: MIT
// Starts the UI: signs in, draws the navigation and the connection banner, and hands over to the router.
import { ApiError, failures, keepSession, post } from "./core/api.js";
import { cellNames, missingCells } from "./core/cells.js";
import { act, clearMessages, toast } from "./core/dialog.js";
import { byId, h, patch } from "./core/dom.js";
import { clock } from "./core/format.js";
import { icon } from "./core/icons.js";
import { connected, follow, leaderMoved, lostAt, updates } from "./core/live.js";
import { closePage, route, section } from "./core/router.js";
import { identify, principal, signedIn } from "./core/session.js";
import { showSignIn } from "./core/signin.js";
import { capitalize, warningText } from "./core/states.js";
import { nextTheme, theme, themeEvents } from "./core/theme.js";
import { button, errorState, errorText } from "./core/widgets.js";

const SECTIONS = ["", "tasks", "workflows", "schedules", "workers", "queues"];
const SESSION_ENDED =
  "Your session has ended. Sign in again. " +
  "A session ends after 24 hours, when its token is no longer valid, or when the store is restored.";

/** @type {"starting" | "signed-out" | "ready"} */
let phase = "starting";

function signOut() {
  return act(async () => {
    keepSession(await post("/signout"));
    signIn("");
  });
}

function drawSidebar() {
  document.body.dataset.phase = phase;
  patch(
    byId("sidebar"),
    phase === "ready" && [
      button("Skip to content", () => byId("main").focus(), { kind: "skip" }),
      h("a.brand", { href: "#/" }, h("img", { src: "ui/icon.svg", alt: "", width: 24, height: 24 }), "dtss"),
      h(
        "nav.sections",
        { "aria-label": "Main" },
        SECTIONS.map((name) =>
          h(
            "a",
            { href: `#/${name}`, "aria-current": name === section ? "page" : null },
            icon(name || "overview"),
            capitalize(name || "overview"),
          ),
        ),
      ),
      h(
        "div.sidebar-footer",
        null,
        h("span.connection", { class: connected ? "tone-ok" : "tone-bad" }, connected ? "Live" : "Offline"),
        principal.name &&
          h(
            "span.principal",
            { title: `${principal.name} (${principal.role})` },
            h("strong", null, principal.actor || principal.name),
            " ",
            principal.role,
          ),
        h(
          "button.button.quiet.small",
          { type: "button", onclick: nextTheme, title: "Change the theme" },
          icon("theme"),
          h("span.label", null, `Theme: ${theme}`),
        ),
        signedIn &&
          h(
            "button.button.quiet.small",
            { type: "button", onclick: signOut, title: "Sign out" },
            icon("signout"),
            h("span.label", null, "Sign out"),
          ),
        h("a.licences.wide", { href: "ui/lib/licences.txt" }, "Licences"),
      ),
    ],
  );
}

/** @param {string} title @param {import("./core/dom.js").Child} text */
function banner(title, text) {
  return h("div.banner.tone-warn", null, icon("warning"), h("span", null, h("strong", null, title), text));
}

function connectionChanged() {
  patch(
    byId("banner"),
    connected &&
      missingCells.length > 0 &&
      banner(`Cannot reach ${cellNames(missingCells)}. `, "Lists and counts cover only the other cells."),
    !connected &&
      banner("Connection lost. ", [
        `This page has not been updated since ${clock(lostAt)}. `,
        leaderMoved
          ? [
              "Another scheduler is now the leader. ",
              button("Go to the leader", () => location.reload(), { kind: "small" }),
            ]
          : "Reconnecting…",
      ]),
  );
  drawSidebar();
  if (connected && phase === "starting") start();
}

/** @param {string} problem */
function signIn(problem) {
  phase = "signed-out";
  follow(false);
  clearMessages();
  closePage();
  drawSidebar();
  showSignIn(byId("main"), problem, start);
}

/** Exchanges the single-use code of `dtss ui` for a session. Returns the problem, or "". */
async function redeemCode() {
  const code = new URLSearchParams(location.hash.slice(1)).get("code");
  history.replaceState(null, "", "#/");
  const signedIn = post("/session", { body: { code } }).then(keepSession);
  return signedIn.then(() => "", errorText);
}

async function start() {
  phase = "starting";
  closePage();
  const problem = location.hash.startsWith("#code=") ? await redeemCode() : "";
  try {
    await identify();
  } catch (error) {
    if (error instanceof ApiError && (error.status === 401 || error.status === 403))
      signIn(problem || (error.status === 403 ? error.message : ""));
    else patch(byId("main"), errorState(error, start));
    return;
  }
  phase = "ready";
  navigate();
  follow(true);
}

function navigate() {
  if (location.hash.startsWith("#code=")) {
    start();
  } else if (phase === "ready") {
    route();
    drawSidebar();
  }
}

/**
 * The slash key moves to the search field, as on many sites.
 * @param {KeyboardEvent} event
 */
function shortcut(event) {
  const target = /** @type {Element} */ (event.target);
  if (
    event.key !== "/" ||
    event.ctrlKey ||
    event.metaKey ||
    target.closest("input:not([type=checkbox]), textarea, select, dialog")
  )
    return;
  const search = document.querySelector("input[type=search]");
  if (!(search instanceof HTMLElement)) return;
  event.preventDefault();
  search.focus();
}

window.addEventListener("hashchange", navigate);
document.addEventListener("keydown", shortcut);
themeEvents.addEventListener("change", drawSidebar);
updates.addEventListener("connection", connectionChanged);
failures.addEventListener("warning", (event) => toast(warningText(/** @type {CustomEvent} */ (event).detail), "warn"));
failures.addEventListener("unauthorized", () => phase === "ready" && signIn(SESSION_ENDED));
start();
