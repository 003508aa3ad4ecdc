// SPDX-License-Identifier: MIT
// Turns terminal output into text with colours. The output never becomes HTML.
import { h } from "../core/dom.js";
import { library } from "../core/library.js";

/** @typedef {{rgb: number[], class_name: string} | null} Colour */
/** @typedef {{text: string, bold: boolean, italic: boolean, underline: boolean, fg: Colour, bg: Colour}} Fragment */

/* eslint-disable no-control-regex */
const SEQUENCE =
  /\x1b(?:\[[0-?]*[ -/]*[@-~]|\][^\x07\x1b\n]*(?:\x07|\x1b\\)?|[ -/]*[0-Z\\^-~]|\[[0-?]*)?|[\x00-\x08\x0b\x0c\x0e-\x1a\x1c-\x1f]/g;
const STYLE = /^\x1b\[[\d;]*m$/;
/* eslint-enable no-control-regex */

/** A piece of output with more colour changes than this is shown plain, because each change costs an element. */
const STYLES_MAX = 5000;

/** @type {any} */
let AnsiUp = null;

/** Settles when it is known whether colours are available. */
export const coloursReady = library("ansi_up.js").then((found) => {
  AnsiUp = found;
});

/**
 * A carriage return overwrites its line, as in a progress bar.
 * @param {string} line
 */
function lastVersion(line) {
  return line.split("\r").filter(Boolean).pop() || "";
}

/**
 * A line as it is shown, without its colours.
 * @param {string} line
 */
export function plainLine(line) {
  return lastVersion(line).replace(SEQUENCE, "");
}

/** @param {Colour} colour */
function css(colour) {
  if (!colour) return "";
  return colour.class_name === "truecolor" ? `rgb(${colour.rgb.join()})` : `var(--${colour.class_name})`;
}

/** @param {Fragment} fragment */
function styled({ text, bold, italic, underline, fg, bg }) {
  if (!bold && !italic && !underline && !fg && !bg) return text;
  const light = bg && bg.rgb.some((level) => level > 120);
  return h(
    "span",
    {
      style: {
        color: css(fg) || (light ? "var(--terminal)" : ""),
        "background-color": css(bg),
        "font-weight": bold ? "700" : "",
        "font-style": italic ? "italic" : "",
        "text-decoration": underline ? "underline" : "",
      },
    },
    text,
  );
}

/** Remembers the current style from one piece of output to the next. */
export class Painter {
  constructor() {
    this.parser = AnsiUp && new AnsiUp();
  }

  /**
   * @param {string} output
   * @param {boolean} [provisional] The same text will be painted again, so the style must not advance.
   */
  paint(output, provisional = false) {
    let styles = 0;
    const text = output
      .split("\n")
      .map(lastVersion)
      .join("\n")
      .replace(SEQUENCE, (sequence) => (STYLE.test(sequence) && ++styles ? sequence : ""));
    if (!this.parser || styles > STYLES_MAX) return [text.replace(SEQUENCE, "")];
    const parser = provisional ? Object.create(this.parser) : this.parser;
    /** @type {import("../core/dom.js").Item[]} */
    const items = [];
    // The library calls this method for each run of text. Replacing it yields the runs instead of HTML.
    parser.transform_to_html = (/** @type {Fragment} */ fragment) => items.push(styled(fragment));
    parser.ansi_to_html(text);
    return items;
  }
}
