// SPDX-License-Identifier: MIT
// The signed-in principal and what its role allows. The scheduler enforces the rules; the UI only hides actions.
import { get } from "./api.js";

/** @type {{name?: string, role?: string, queues?: string[]}} */
export let principal = {};

export async function identify() {
  principal = await get("/whoami");
}

/**
 * "submit" covers submitting and changing tasks, groups and schedules. A submitter sees only its own.
 * "operate" covers draining and cordoning workers.
 * @param {"submit" | "operate"} action
 */
export function can(action) {
  const role = principal.role || "admin"; // A store without tokens has no roles.
  return role === "admin" || role === "operator" || (role === "submitter" && action === "submit");
}
