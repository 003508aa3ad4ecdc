/* SPDX-License-Identifier: MIT */
#include "common/json/json_token.h"

static const char *const role_names[] = {
#define ROLE_NAME(name, value, text) [value] = (text),
	DTSS_ROLES(ROLE_NAME)
#undef ROLE_NAME
};
static const struct json_words roles = { role_names, DTSS_ROLE_ADMIN, DTSS_ROLE_END };

#define WANTED_NAME .name = "name", .kind = &kind_text, JSON_AT(struct json_token_wanted, principal.name), .min = 1
#define WANTED_QUEUES                                                                                                  \
	.name = "queues", .kind = &kind_texts,                                                                         \
	JSON_MANY(struct json_token_wanted, principal.queues, principal.queue_count)
#define WANTED_EXPIRES                                                                                                 \
	.name = "expires_ms", .kind = &kind_ms, JSON_AT(struct json_token_wanted, expires_ms), .min = 1,               \
	.max = DTSS_DURATION_MS_MAX

static const struct json_field create_fields[] = {
	{ WANTED_NAME, .flags = JSON_REQUIRED, .about = "Name of the token, and owner of the tasks that it submits" },
	{ .name = "role",
	  .kind = &kind_word,
	  JSON_AT(struct json_token_wanted, principal.role),
	  .words = &roles,
	  .flags = JSON_REQUIRED,
	  .about = "Rights of the token; see dtss_security(7)",
	  .option = { "role", "ROLE", "admin, operator, submitter, reader or worker (required)" } },
	{ WANTED_QUEUES, .about = "Queues that a submitter, reader or worker may use (default: all)",
	  .option = { "queue", "QUEUE",
		      "limit a submitter, reader or worker to this queue (repeatable) (default: all queues)" } },
	{ .name = "run_as",
	  .kind = &kind_texts,
	  JSON_MANY(struct json_token_wanted, principal.users, principal.user_count),
	  .about = "Accounts that a submitter may request in the field user of a task (default: none)",
	  .option = { "run-as", "USER", "let a submitter run tasks with --user USER (repeatable) (default: none)" } },
	{ JSON_MEMBER(struct json_token_wanted, user), .kind = &kind_text, .min = 1,
	  .about = "Account for the commands that do not specify a user; it is added to run_as",
	  .option = { "user", "USER",
		      "run the token's commands as USER unless they specify --user (default: the agent's choice)" } },
	{ JSON_MEMBER(struct json_token_wanted, owner), .kind = &kind_text, .min = 1,
	  .about = "Submitter token that this one acts for, and whose rights limit it",
	  .option = { "owner", "NAME",
		      "share the tasks and schedules of the submitter token NAME, within its rights" } },
	{ WANTED_EXPIRES, .about = "Time until the token expires (default: never)",
	  .option = { "expires", "DURATION", "let the token expire after DURATION, such as 90d (default: never)" } },
};
const struct json_shape json_token_create = { JSON_SHAPE("TokenRequest", create_fields, struct json_token_wanted) };

static const struct json_field rotate_fields[] = {
	{ .name = "overlap_ms",
	  .kind = &kind_ms,
	  JSON_AT(struct json_token_wanted, overlap_ms),
	  .max = DTSS_TOKEN_OVERLAP_MS_MAX,
	  .about = "Time for which the old token stays valid (default: one hour)",
	  .option = { "overlap", "DURATION", "keep the old token valid for DURATION, from 0 to 30d (default: 1h)" } },
	{ WANTED_EXPIRES, .about = "Time until the new token expires (default: the lifetime of the old one)",
	  .option = { "expires", "DURATION",
		      "let the new token expire after DURATION (default: the lifetime of the old one)" } },
};
const struct json_shape json_token_rotate = { JSON_SHAPE("RotationRequest", rotate_fields, struct json_token_wanted) };

static const struct json_field invite_fields[] = {
	{ WANTED_NAME, .about = "The only worker name that may join (default: any that no token has)" },
	{ WANTED_QUEUES, .about = "Queues that the worker may serve (default: all)",
	  .option = { "queue", "QUEUE", "limit the worker to this queue (repeatable) (default: all queues)" } },
	{ WANTED_EXPIRES, .about = "Time until the invitation expires (default: one hour)",
	  .option = { "expires", "DURATION", "let the invitation expire after DURATION (default: 1h)" } },
};
const struct json_shape json_token_invite = { JSON_SHAPE("InvitationRequest", invite_fields,
							 struct json_token_wanted) };

static const struct json_field join_fields[] = {
	{ WANTED_NAME, .flags = JSON_REQUIRED,
	  .about = "Name of the worker and its token; an invitation that has a name overrides it" },
};
const struct json_shape json_token_join = { JSON_SHAPE("JoinRequest", join_fields, struct json_token_wanted) };

static const struct json_field principal_fields[] = {
	{ .name = "name",
	  .kind = &kind_text,
	  JSON_AT(struct dtss_principal, name),
	  .about = "Owner of the tasks that it submits; absent if the store has no tokens" },
	{ .name = "role", .kind = &kind_word, JSON_AT(struct dtss_principal, role), .words = &roles },
	{ .name = "queues",
	  .kind = &kind_texts,
	  JSON_MANY(struct dtss_principal, queues, queue_count),
	  .about = "Queues that it may use; absent: all" },
	{ .name = "run_as",
	  .kind = &kind_texts,
	  JSON_MANY(struct dtss_principal, users, user_count),
	  .about = "Accounts that a submitter may request" },
	{ JSON_MEMBER(struct dtss_principal, actor), .kind = &kind_text,
	  .about = "Name of the caller's token, if that token acts for the owner in name" },
};
const struct json_shape json_principal = { JSON_SHAPE("Principal", principal_fields, struct dtss_principal),
					   .tolerant = 1 };
/* A stored token has all of those fields but the last. */
static const struct json_shape stored_principal = { "Principal", principal_fields,
						    sizeof principal_fields / sizeof principal_fields[0] - 1,
						    sizeof(struct dtss_principal), .tolerant = 1 };

static const char *const state_names[] = { "active", "invitation", "suspended", "expired", "revoked" };
static const struct json_words states = { state_names, 0, sizeof state_names / sizeof state_names[0] };

static const struct json_field token_fields[] = {
	{ .kind = &kind_members, JSON_AT(struct json_token, principal), .of = &stored_principal },
	{ .name = "state",
	  .kind = &kind_text,
	  JSON_AT(struct json_token, state),
	  .flags = JSON_REQUIRED,
	  .words = &states },
	{ JSON_MEMBER(struct json_token, owner), .kind = &kind_text, .about = "Token that it acts for, if any" },
	{ JSON_MEMBER(struct json_token, user), .kind = &kind_text,
	  .about = "Default account of its commands, if any" },
	{ .name = "created", .kind = &kind_time_ms, JSON_AT(struct json_token, created_ns), .flags = JSON_REQUIRED },
	{ .name = "expires", .kind = &kind_time_ms, JSON_AT(struct json_token, expires_ns), .about = "Absent: never" },
	{ .name = "overlap_ends",
	  .kind = &kind_time_ms,
	  JSON_AT(struct json_token, overlap_end_ns),
	  .about = "When the token before the last rotation stops working; absent if it has" },
	{ .name = "takes_over",
	  .kind = &kind_truth,
	  JSON_AT(struct json_token, takes_over),
	  .about = "True if an earlier token had this name, so that this one owns its tasks and schedules" },
	{ .name = "token",
	  .kind = &kind_text,
	  JSON_AT(struct json_token, secret),
	  .about = "The bearer token; only in the response that creates it" },
};
const struct json_shape json_token = { JSON_SHAPE("Token", token_fields, struct json_token), .tolerant = 1 };

static const struct json_field page_fields[] = {
	{ .name = "tokens",
	  .kind = &kind_objects,
	  JSON_MANY(struct json_token_page, tokens, count),
	  .flags = JSON_THERE,
	  .of = &json_token },
};
const struct json_shape json_token_page = { JSON_SHAPE("TokenList", page_fields, struct json_token_page),
					    .tolerant = 1 };
