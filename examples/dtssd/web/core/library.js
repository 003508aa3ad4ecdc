// SPDX-License-Identifier: MIT
// Loads the optional third-party libraries that dtssd embeds.

/**
 * Resolves to a library, or to null if dtssd was built without it.
 * @param {string} file @returns {Promise<any>}
 */
export function library(file) {
  return import(`../lib/${file}`).then(
    (module) => module.default,
    () => null,
  );
}
