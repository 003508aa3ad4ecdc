// SPDX-License-Identifier: MIT
// The build generates this module from Debian's Chart.js. The export is null if that package is missing.
declare const library: any;
export default library;
