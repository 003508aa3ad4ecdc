// SPDX-License-Identifier: MIT
// The colour theme. It follows the system unless the reader has chosen one.
import { element } from "./dom.js";

const THEMES = ["auto", "light", "dark"];
const KEY = "dtss-theme";

/** Dispatches "change" when the colours have changed. A canvas must then be drawn again. */
export const themeEvents = new EventTarget();
export let theme = "auto";

/** @param {string | null} name */
function apply(name) {
  theme = name && THEMES.includes(name) ? name : "auto";
  document.documentElement.dataset.theme = theme;
  themeEvents.dispatchEvent(new Event("change"));
}

/**
 * The browser throws if the reader has disabled storage.
 * @param {(storage: Storage) => void} use
 */
function withStorage(use) {
  try {
    use(localStorage);
  } catch {
    // The choice then lasts until the page is reloaded.
  }
}

export function nextTheme() {
  apply(THEMES[(THEMES.indexOf(theme) + 1) % THEMES.length]);
  withStorage((storage) => storage.setItem(KEY, theme));
}

/**
 * Resolves a colour token of app.css, such as "ok" or "border", for use on a canvas.
 * @param {string} token
 */
export function color(token) {
  const probe = document.body.appendChild(element("span", { style: { color: `var(--${token})` } }));
  const value = getComputedStyle(probe).color;
  probe.remove();
  return value;
}

withStorage((storage) => apply(storage.getItem(KEY)));
window.addEventListener("storage", (event) => event.key === KEY && apply(event.newValue));
matchMedia("(prefers-color-scheme: dark)").addEventListener("change", () => apply(theme));
