// SPDX-License-Identifier: MIT
const { configs } = require("@eslint/js");
const globals = require("globals");

const parsesHtml = ["innerHTML", "outerHTML", "insertAdjacentHTML", "createContextualFragment"];

module.exports = [configs.recommended, {
  languageOptions: { ecmaVersion: 2022, sourceType: "module", globals: globals.browser },
  rules: {
    eqeqeq: ["error", "smart"],
    "no-eval": "error",
    "no-nested-ternary": "error",
    "no-var": "error",
    "prefer-const": "error",
    "max-lines-per-function": ["error", 70],
    "no-restricted-properties": ["error", ...parsesHtml.map((property) => ({ property, message: "Build the DOM with h()." }))],
  },
}];
