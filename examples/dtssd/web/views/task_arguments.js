// SPDX-License-Identifier: MIT
// The arguments of a function job. They are handled as text, because JSON.parse() would round large numbers.
import { optional, request } from "../core/api.js";
import { h } from "../core/dom.js";
import { card } from "../core/widgets.js";

const TOKEN = /"[^"\\]*(?:\\.[^"\\]*)*"|[{}[\],:]|[^\s{}[\],:"]+/g;
const ESCAPES = /\\\\|(?:\\u(?!00[0-7])[0-9a-f]{4})+/gi;
const INVISIBLE = /[\p{C}\p{Z}]/u;

/**
 * Returns the syntax error of a JSON text, or "".
 * @param {string} text
 */
export function jsonProblem(text) {
  try {
    JSON.parse(text);
    return "";
  } catch (error) {
    return /** @type {Error} */ (error).message;
  }
}

/**
 * Replaces the escapes of visible characters beyond ASCII with those characters.
 * @param {string} token
 */
function unescaped(token) {
  return token.replace(ESCAPES, (escapes) => {
    const text = JSON.parse(`"${escapes}"`);
    return text === "\\" || INVISIBLE.test(text) ? escapes : text;
  });
}

/**
 * Puts each argument on a line of its own. The result has the same JSON value.
 * @param {string} json
 */
function readable(json) {
  let depth = 0;
  const tokens = json.match(TOKEN) || [];
  if (tokens.length <= 2) return unescaped(tokens.join(""));
  const spaced = tokens.map((token) => {
    if (token === "{" || token === "[") return ++depth === 1 ? `${token}\n  ` : token;
    if (token === "}" || token === "]") return --depth === 0 ? `\n${token}` : token;
    if (token === ",") return depth === 1 ? ",\n  " : ", ";
    return token === ":" ? ": " : unescaped(token);
  });
  return spaced.join("");
}

/**
 * Resolves to the whole arguments, or to "" if there are none, they are binary, or the role may not read them.
 * @param {import("./task_model.js").Task} task @param {AbortSignal} [signal]
 */
export async function loadArguments({ id, args_preview: preview }, signal) {
  const text = preview && (await optional(request("GET", `/tasks/${id}/args`, { signal }, (reply) => reply.text())));
  return text && !jsonProblem(text) ? readable(text) : text || "";
}

/** @param {string} text */
export function argumentsCard(text) {
  return text && card("Arguments", null, h("pre.plain.result", { tabindex: 0 }, text));
}
