// SPDX-License-Identifier: MIT
// Loads the optional third-party libraries that dtssd embeds.

/** @type {Map<string, Promise<any>>} */
const loaded = new Map();

/**
 * Resolves to the global variable that a library defines, or to null if dtssd was built without the library.
 * @param {string} file @param {string} global @returns {Promise<any>}
 */
export function library(file, global) {
  const promise = loaded.get(file) || import(`../lib/${file}`).then(() => /** @type {any} */ (window)[global] || null, () => null);
  loaded.set(file, promise);
  return promise;
}
