// SPDX-License-Identifier: MIT
// The sign-in form.
import { ApiError, keepSession, post } from "./api.js";
import { h, patch } from "./dom.js";
import { errorText, field, notice } from "./widgets.js";

/** @param {Element} root @param {string} problem @param {() => void} done Called after a successful sign-in. */
export function showSignIn(root, problem, done) {
  /** @param {Event} event */
  const onsubmit = (event) => {
    event.preventDefault();
    const token = String(new FormData(/** @type {HTMLFormElement} */ (event.target)).get("token")).trim();
    const signedIn = post("/session", { body: { token } }).then(keepSession);
    signedIn.then(done, (error) =>
      showSignIn(
        root,
        error instanceof ApiError && error.status === 401
          ? "This token is wrong, expired or revoked."
          : errorText(error),
        done,
      ),
    );
  };
  document.title = "Sign in · dtss";
  patch(
    root,
    h(
      "form.signin.card",
      { onsubmit },
      h("img", { src: "ui/icon.svg", alt: "", width: 40, height: 40 }),
      h("h1", null, "Sign in to dtss"),
      problem && notice("bad", problem),
      field("Token", h("input", { name: "token", type: "password", required: true, autocomplete: "current-password" })),
      h("button.button.primary", null, "Sign in"),
      h(
        "p.hint",
        null,
        "Or run ",
        h("code", null, "dtss ui"),
        " to open this page signed in. An admin creates tokens with ",
        h("code", null, "dtss token create"),
        ".",
      ),
    ),
  );
  /** @type {HTMLElement} */ (root.querySelector("input")).focus();
}
