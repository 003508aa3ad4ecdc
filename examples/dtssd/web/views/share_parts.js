// SPDX-License-Identifier: MIT
// The parts that the pages of queues, limits and replays share.
import { post } from "../core/api.js";
import { act, confirm } from "../core/dialog.js";
import { h } from "../core/dom.js";
import { readsAll } from "../core/session.js";
import { field, tabs } from "../core/widgets.js";

/**
 * @typedef {{name: string, label: string, hint: string, value: string | number | undefined, unit?: number}} Setting
 *   `unit` converts the value to the API's unit.
 */

/** @type {Record<string, {pattern: string, title: string}>} */
const TEXTS = {
  rate: { pattern: "\\s*(\\d+/[0-9.]*(ms|s|m|h|d)(:\\d+)?)?\\s*", title: "A rate such as 10/s, 100/5m or 10/s:20" },
  fair_by: { pattern: "owner", title: "The word owner, or nothing" },
};

/** @param {string} current The path of the page, without its slash. */
export function shareTabs(current) {
  const pages = [["queues", "Queues"], ["limits", "Limits"], ["usage", "Usage"]];
  if (readsAll()) pages.push(["what-if", "What if"]);
  return tabs(
    "Queues and limits",
    pages.map(([path, label]) => ({ label, href: `#/${path}`, current: path === current })),
  );
}

/** @param {Setting} setting */
function settingField({ name, label, hint, value = "", unit }) {
  const rule = TEXTS[name] || { type: "number", ...(unit ? { step: unit > 1 ? "any" : 1 } : { min: 1, step: 1 }) };
  return field(label, h("input", { name, value, placeholder: "None", autocomplete: "off", ...rule }), hint);
}

/**
 * Asks for settings, and sends those that the reader has changed. An empty field removes its setting.
 * @param {{title: string, path: string, settings: Setting[], caps?: Setting[], shared?: boolean, owner?: string}} form
 *   If `shared` is defined, the form has a check box for it.
 */
export async function editSettings({ title, path, settings, caps = [], shared, owner }) {
  const body = [
    h("p", null, "Changes apply at once to the waiting tasks. Running tasks continue."),
    settings.map(settingField),
    caps.length > 0 && h("details", null, h("summary", null, "Defaults and caps for new tasks"), caps.map(settingField)),
    shared !== undefined &&
      h(
        "label.row",
        null,
        h("input", { type: "checkbox", name: "shared", checked: shared }),
        "Count the tasks of all owners together",
      ),
  ];
  const values = await confirm({ title, body, action: "Save" });
  if (!values) return;
  /** @type {Record<string, unknown>} */
  const changes = shared !== undefined && shared !== "shared" in values ? { shared: !shared } : {};
  for (const { name, value = "", unit = 1 } of [...settings, ...caps]) {
    const text = values[name].trim();
    if (text === String(value)) continue;
    if (text === "") changes[name] = null;
    else changes[name] = name in TEXTS ? text : Math.round(Number(text) * unit);
  }
  if (Object.keys(changes).length > 0)
    await act(() => post(path, { body: { ...changes, owner } }).then(() => "Saved the settings."));
}
