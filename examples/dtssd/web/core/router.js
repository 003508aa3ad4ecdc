// SPDX-License-Identifier: MIT
// Maps the URL fragment to a view, and loads the view's module on first use.
import { byId, element, h, patch } from "./dom.js";
import { setZone } from "./format.js";
import { connected, updates } from "./live.js";
import { Page } from "./page.js";
import { emptyState, errorState } from "./widgets.js";

/** Each module's default export takes a Page. `section` is the entry of the navigation to highlight. */
const ROUTES = [
  { pattern: /^\/$/, view: "overview", section: "" },
  { pattern: /^\/tasks$/, view: "tasks", section: "tasks" },
  { pattern: /^\/tasks\/(\d+)$/, view: "task", section: "tasks" },
  { pattern: /^\/submit$/, view: "submit", section: "tasks" },
  { pattern: /^\/workflows$/, view: "workflows", section: "workflows" },
  { pattern: /^\/workflows\/(.+)$/, view: "workflow", section: "workflows" },
  { pattern: /^\/schedules$/, view: "schedules", section: "schedules" },
  { pattern: /^\/schedules\/(.+)$/, view: "schedule", section: "schedules" },
  { pattern: /^\/workers$/, view: "workers", section: "workers" },
  { pattern: /^\/workers\/(.+)$/, view: "worker", section: "workers" },
  { pattern: /^\/queues$/, view: "queues", section: "queues" },
  { pattern: /^\/limits$/, view: "limits", section: "queues" },
  { pattern: /^\/usage$/, view: "usage", section: "queues" },
  { pattern: /^\/what-if$/, view: "what_if", section: "queues" },
];

/** @type {Page | null} */
let current = null;
/** @type {string | null} */
export let section = null;

/** @param {string} path */
function match(path) {
  for (const route of ROUTES) {
    const found = route.pattern.exec(path);
    try {
      if (found) return { ...route, params: found.slice(1).map(decodeURIComponent) };
    } catch {
      return null; // The path has a malformed escape.
    }
  }
  return null;
}

/** @param {Page} page @param {string} view */
async function mount(page, view) {
  try {
    const module = await import(`../views/${view}.js`);
    if (!page.signal.aborted) module.default(page);
  } catch (error) {
    // A browser remembers a failed import until the page is reloaded.
    patch(
      page.root,
      errorState(error, () => location.reload()),
    );
    updates.addEventListener("connection", () => connected && location.reload(), { signal: page.signal });
  }
}

export function closePage() {
  if (current) current.controller.abort();
  current = null;
  setZone();
}

/** Shows the view for the current URL. */
export function route() {
  const [, given, search] = /** @type {string[]} */ (/^#?([^?]*)(.*)$/.exec(location.hash));
  const path = given || "/";
  const query = Object.fromEntries(new URLSearchParams(search));
  if (current && current.path === path) {
    current.query = query;
    current.events.dispatchEvent(new Event("query"));
    return;
  }
  const found = match(path);
  if (current) byId("main").focus({ preventScroll: true });
  closePage();
  current = new Page(element("div.page"), path, found ? found.params : [], query);
  section = found && found.section;
  patch(byId("main"), current.root);
  window.scrollTo(0, 0);
  current.setTitle(found ? found.view[0].toUpperCase() + found.view.slice(1) : "Page not found");
  if (found) mount(current, found.view);
  else
    patch(
      current.root,
      emptyState("Page not found", `There is no page at ${path}.`, h("a.button", { href: "#/" }, "Go to the overview")),
    );
}
