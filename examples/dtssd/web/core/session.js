// SPDX-License-Identifier: MIT
// The signed-in principal and what its role allows. The scheduler enforces the rules; the UI only hides actions.
import { get, optional } from "./api.js";

/** @type {{name?: string, actor?: string, role?: string, queues?: string[]}} */
export let principal = {};
/** False if the scheduler admits the reader without a session. */
export let signedIn = false;

/** Asks for the session first, because that is the one request that the scheduler does not log for a mere visitor. */
export async function identify() {
  const session = await optional(get("/session"));
  principal = await get("/whoami");
  signedIn = Boolean(session && session.signed_in);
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

/**
 * Whether the principal owns the task, or is an admin.
 * @param {{owner?: string}} task
 */
export function actsAsOwner({ owner }) {
  return (principal.role || "admin") === "admin" || (Boolean(owner) && owner === principal.name);
}

/** Whether the role may read all queues. */
export function readsAll() {
  const { role = "admin", queues = [] } = principal;
  return role === "admin" || role === "operator" || (role === "reader" && queues.length === 0);
}
