// SPDX-License-Identifier: MIT
// The files that a task has produced, as downloads.
import { ApiError, downloadUrl } from "../core/api.js";
import { h } from "../core/dom.js";
import { bytes, plural } from "../core/format.js";
import { card } from "../core/widgets.js";

/** @typedef {import("./task_model.js").Task} Task */
/** @typedef {{path: string, type: string, size?: number, target?: string}} Entry */
/** @typedef {{attempt: number, files: Entry[], error?: string}} Listing */

const FILES_SHOWN = 200;

/**
 * Returns a function that lists the files of the last finished attempt. A list can be long, so it is fetched once.
 * @param {import("../core/page.js").Page} page
 */
export function artifactsLoader(page) {
  /** @type {Listing | null} */
  let listing = null;
  return async (/** @type {Task} */ { id, artifacts, argv, image, attempts = [], stopping }) => {
    const ended = attempts.filter((attempt) => attempt.ended_at).pop();
    const mayHaveFiles = artifacts || argv || image;
    if (!mayHaveFiles || !ended || stopping) return listing;
    const { attempt } = ended;
    if (!listing || listing.error || listing.attempt !== attempt)
      listing = await page.get(`/tasks/${id}/artifacts`, { attempt }).catch((error) => {
        // The rest of the page does not depend on the file storage.
        if (error instanceof ApiError) return { attempt, files: [], error: error.message };
        throw error;
      });
    return listing;
  };
}

/** @param {number} id @param {number} attempt @param {Entry} entry */
function row(id, attempt, { path, type, size = 0, target }) {
  const name = h("bdi.mono", null, path);
  if (type === "link") return h("li", null, h("span", null, name, " links to ", h("bdi.mono", null, target)));
  const link = { href: downloadUrl(`/tasks/${id}/files`, { attempt, path }), download: path.split("/").pop() };
  return h("li", null, h("a", link, name), h("span.hint", null, bytes(size)));
}

/** @param {Task} task @param {Listing | null} listing */
export function artifactsCard({ id, state, artifacts }, listing) {
  if (!listing) return null;
  const { attempt, error } = listing;
  const files = listing.files.filter(({ type }) => type !== "directory");
  if (files.length === 0 && !artifacts) return null; // Most commands leave no undeclared files.
  if (files.length === 0)
    return card("Artifacts", null, h("p.muted", null, error || `Attempt ${attempt} left no files.`));
  return card(
    artifacts ? "Artifacts" : "Undeclared files",
    null,
    h(
      "ul.related.artifacts",
      null,
      files.slice(0, FILES_SHOWN).map((entry) => row(id, attempt, entry)),
    ),
    h(
      "p.hint.more",
      null,
      state !== "succeeded" && `These files are from attempt ${attempt}, which did not succeed. `,
      files.length > FILES_SHOWN && `${plural(files.length - FILES_SHOWN, "file")} not shown. `,
      "To download all: ",
      h("code", null, `dtss artifacts ${id}${state === "succeeded" ? "" : ` --attempt ${attempt}`} --to DIR`),
    ),
  );
}
