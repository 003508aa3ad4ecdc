// SPDX-License-Identifier: MIT
// Line icons on a grid of 16 by 16. Each task state has its own shape, so colour is never the only signal.
import { h } from "./dom.js";

const RING = "M8 1.75a6.25 6.25 0 1 0 0 12.5a6.25 6.25 0 0 0 0-12.5z";

/** @type {Record<string, string>} */
export const ICONS = {
  blocked: "M3.5 7.25h9v6.5h-9zM5.5 7.25V4.75a2.5 2.5 0 0 1 5 0v2.5",
  held: `${RING}M6.5 6v4M9.5 6v4`,
  delayed: `${RING}M8 4.75V8l2.25 1.5`,
  ready: RING,
  leased: `${RING}M5 8h6M8.75 5.75L11 8l-2.25 2.25`,
  running: `${RING}M6.75 5.75v4.5L10.25 8z`,
  succeeded: `${RING}M5.25 8.25l2 2l3.5-4.25`,
  failed: `${RING}M5.9 5.9l4.2 4.2M10.1 5.9l-4.2 4.2`,
  cancelled: `${RING}M3.6 12.4l8.8-8.8`,
  skipped: "M3 4l4 4l-4 4M9 4l4 4l-4 4",
  expired: "M4 2h8M4 14h8M5 2v2.5l6 7V14M11 2v2.5l-6 7V14",
  quarantined: "M8 1.75l5.25 2V8c0 3-2.25 5.25-5.25 6.25C5 13.25 2.75 11 2.75 8V3.75zM8 5.25V8.5M8 10.75v.01",
  marked: "M3.5 14.25V2.25M3.5 2.75h9.25L10.5 6l2.25 3.25H3.5",
  left_out: "M1.75 11.5h2v-3a4.25 4.25 0 0 1 8.5 0v3h2M8 11.5v.01",
  allowed: "M3.5 2.5a9 9 0 0 0 0 11M12.5 2.5a9 9 0 0 1 0 11M5.9 5.9l4.2 4.2M10.1 5.9l-4.2 4.2",
  queued: `${RING}M5.25 8v.01M8 8v.01M10.75 8v.01`,
  warning: "M8 2l6.5 11.5h-13zM8 6.5v3M8 11.5v.01",
  info: `${RING}M8 7.5V11M8 5.25v.01`,
  overview: "M2.25 2.25h4.5v6.5h-4.5zM9.25 2.25h4.5v3h-4.5zM9.25 7.75h4.5v6h-4.5zM2.25 11.25h4.5v2.5h-4.5z",
  tasks: "M6 4h8M6 8h8M6 12h8M2.25 4h.75M2.25 8h.75M2.25 12h.75",
  workflows: "M1.5 6h4v4h-4zM10.5 2h4v4h-4zM10.5 10h4v4h-4zM5.5 8H8M10.5 4H8v8h2.5",
  schedules: "M2.25 3.5h11.5v10.25H2.25zM2.25 6.75h11.5M5.25 2v2.5M10.75 2v2.5",
  workers: "M2 2.5h12V7H2zM2 9h12v4.5H2zM4.5 4.75h.5M4.5 11.25h.5",
  queues: "M8 2l6 3l-6 3l-6-3zM2 8l6 3l6-3M2 11l6 3l6-3",
  search: "M7 2.25a4.75 4.75 0 1 0 0 9.5a4.75 4.75 0 0 0 0-9.5zM10.5 10.5L14 14",
  filter: "M2 4h12M4.5 8h7M6.5 12h3",
  retry: "M13.25 9A5.4 5.4 0 1 1 12.6 5.25M13.25 2v3.5h-3.5",
  remove: "M2.5 4.25h11M6 4.25v-2h4v2M4 4.25l.5 9.5h7l.5-9.5",
  edit: "M2.5 13.5l.75-3.25l8-8l2.5 2.5l-8 8zM9.5 4L12 6.5",
  play: "M4.5 2.75v10.5L13 8z",
  pause: "M5.5 3v10M10.5 3v10",
  plus: "M8 3v10M3 8h10",
  minus: "M3 8h10",
  close: "M4 4l8 8M12 4l-8 8",
  copy: "M5.75 5.75h8v8h-8zM10.25 3.5V2.25h-8v8H3.5",
  download: "M8 2v8M4.75 7L8 10.25L11.25 7M2.5 13.5h11",
  right: "M6 3.5L10.5 8L6 12.5",
  theme: `${RING}M8 1.75v12.5M8 5l3.5-2M8 8.5L13.5 5.25M8 12l6-3.5`,
  signout: "M6.5 2.25h-4v11.5h4M6.5 8H14M11 5l3 3l-3 3",
};

/**
 * A decorative icon. Put text next to it.
 * @param {string} name
 */
export function icon(name) {
  return h("svg.icon", { viewBox: "0 0 16 16", "aria-hidden": true }, h("path", { d: ICONS[name] || ICONS.info }));
}
