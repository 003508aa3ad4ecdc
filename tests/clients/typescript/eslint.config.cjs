// SPDX-License-Identifier: MIT
const { configs } = require("@eslint/js");
const globals = require("globals");
const typescript = require("typescript-eslint");

module.exports = typescript.config(configs.recommended, {
  languageOptions: { globals: globals.node },
  rules: { eqeqeq: "error", "max-len": ["error", 130], "max-lines-per-function": ["error", 70] },
}, { files: ["**/*.ts"], extends: typescript.configs.recommended }, {
  files: ["examples/typescript/src/**/*.ts"],
  rules: { "no-nested-ternary": "error" },
});
