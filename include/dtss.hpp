/* SPDX-License-Identifier: MIT */
#ifndef DTSS_HPP
#define DTSS_HPP

/*
 * libdtss for C++11 and later, on POSIX systems, in this one file. Man page dtss_cpp(7) explains it.
 *
 *      dtss::node jobs = dtss::open("jobs.db");
 *      jobs.work(4, [](dtss::attempt &a) { return "hello, " + a.payload(); });
 *      std::cout << jobs.result(jobs.submit({ "greet", "world" })) << "\n";
 *
 * ERRORS     Functions throw dtss::error. With a dtss::problem as the last argument they fill that in instead, and return a
 *            value that means nothing. Without exceptions in the compiler there are only these.
 * THREADS    Any thread may call a node. One of its own keeps it going: while others work it renews their leases.
 * OWNERSHIP  Everything that is returned is the caller's.
 */
#include <algorithm>
#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <deque>
#include <exception>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <stdexcept>
#include <string>
#include <thread>
#include <type_traits>
#include <utility>
#include <vector>
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <unistd.h>
#include <dtss.h>

#if defined(__cpp_exceptions) || defined(__EXCEPTIONS)
#define DTSS_EXCEPTIONS 1
#endif

/* These are not part of the API. Neither counts as telling a handler to stop, so its success can survive a lost lease. */
extern "C" {
DTSS_API int dtss_private_work_done(struct dtss_node *node, uint64_t fence, uint64_t mono_ns);
DTSS_API int dtss_private_timed_out(const struct dtss_node *n, uint64_t fence);
}
/* Nor is this, which returns 1 and a message once for each connection to a scheduler that is too old for the worker. */
extern "C" DTSS_API int dtss_private_release_warning(struct dtss_node *n, char *text, size_t cap);
/* Nor is this variant of dtss_node_open(), which gives up waiting for the scheduler once is_cancelled(ctx) is true. */
extern "C" DTSS_API int dtss_private_open(struct dtss_node **ret_node, const struct dtss_node_config *cfg,
					  struct dtss_time now, int (*is_cancelled)(void *ctx), void *ctx);

namespace dtss
{

class attempt;
class node;

/* Why something was refused. */
struct problem {
	int code; /* DTSS_E_*; 0: nothing is wrong */
	std::string text;
	std::uint64_t conflict;         /* with DTSS_E_CONFLICT from submit(), the task that has the key */
	std::vector<int> missing_cells; /* from list(): the returned tasks are valid, but lack these cells */
	std::string reason;             /* the stable code, such as "queue_full"; see dtss_reasons(7) */

	problem() : code(0), conflict(0)
	{
	}
	explicit operator bool() const
	{
		return code < 0;
	}
	void set(int error, const std::string &about = std::string())
	{
		code = error;
		reason = error < 0 ? dtss_reason_code(DTSS_REASON_OF_ERROR(error)) : "";
		missing_cells.clear();
		text = about.empty() ? dtss_strerror(error) : about + ": " + dtss_strerror(error);
	}
};

#ifdef DTSS_EXCEPTIONS
class error : public std::runtime_error
{
      public:
	explicit error(const problem &why)
	    : std::runtime_error(why.text), code_(why.code), reason_(dtss_reason_parse(why.reason.c_str()))
	{
	}
	int code() const noexcept /* DTSS_E_* */
	{
		return code_;
	}
	const char *reason() const noexcept /* as in dtss::problem */
	{
		return dtss_reason_code(reason_);
	}

      private:
	int code_;
	std::uint32_t reason_;
};
#endif

#ifdef DTSS_EXCEPTIONS
/* A handler throws these three to decide about the next attempt. The methods of dtss::attempt with the same names explain them. */
class fatal : public std::runtime_error
{
      public:
	using std::runtime_error::runtime_error;
};

class retry : public std::runtime_error
{
      public:
	explicit retry(std::chrono::milliseconds delay, const std::string &reason = "the task asked for a retry")
	    : std::runtime_error(reason), after(delay)
	{
	}
	std::chrono::milliseconds after;
};

class snooze : public std::runtime_error
{
      public:
	explicit snooze(std::chrono::milliseconds delay) : std::runtime_error("snoozed"), after(delay)
	{
	}
	std::chrono::milliseconds after;
};
#endif

typedef std::map<std::string, std::string> pairs;

/* At most count starts in each period. */
struct rate {
	std::uint64_t count;
	std::chrono::milliseconds period;
	std::uint64_t burst; /* starts that may happen at once after an idle time */

	rate(std::uint64_t starts = 0, std::chrono::milliseconds per = std::chrono::seconds(1),
	     std::uint64_t at_once = 1)
	    : count(starts), period(per), burst(at_once)
	{
	}
};

/* What to run. More than this has struct dtss_task_spec, which node::submit() takes as well. */
struct task {
	std::string name;
	std::string payload;           /* any bytes */
	std::string queue;             /* "": "default" */
	std::string key;               /* unique in the queue: with it a second submit makes nothing new; "": none */
	std::vector<std::string> argv; /* for agents, which run processes */
	std::vector<std::string> tags; /* a worker must have all of them */
	std::vector<std::uint64_t> after;
	std::int32_t priority;
	std::uint32_t attempts;   /* 0: the queue's default, or 1 */
	std::uint64_t backoff_ms; /* before the second; 0: 1000 */
	std::uint64_t timeout_ms; /* of one; 0: none */
	std::uint64_t delay_ms;   /* from submission to the earliest start; 0: none */
	/* An agent runs the task in a container of this image; without argv, the image's own command runs. "": none */
	std::string image;
	dtss_pull pull = DTSS_PULL_MISSING;
	dtss_network network = DTSS_NETWORK_DEFAULT;
	std::vector<std::string> volumes; /* each is "SOURCE:TARGET" or "SOURCE:TARGET:ro" */
	std::string entrypoint;           /* the program that replaces the image's ENTRYPOINT and CMD; "": none */
	bool clear_entrypoint = false;    /* ignore the image's ENTRYPOINT even if entrypoint is "" */
	pairs labels;                     /* for finding the task */
	pairs headers;                    /* for handlers and middleware; the key does not compare them */
	/* Limits by key; see dtss_limits(7). */
	std::map<std::string, std::uint64_t> concurrency;
	std::map<std::string, rate> rates;
	std::string debounce; /* The task replaces the waiting task with this key. "": none */
	std::uint64_t debounce_ms = 0, debounce_max_ms = 0;
	/* See dtss_fairness(7). */
	std::string fair_key;
	std::vector<std::string> prefer_tags, avoid_tags;
	std::set<std::uint64_t> inputs; /* the tasks that were passed to input() */
	bool unique = false;            /* The key matches only an unfinished task, and compares only the name. */
	bool strict = false;            /* A warning refuses or fails the task; see dtss_warnings(7). */
	std::uint64_t allow = 0;        /* the warnings to omit, as a set of DTSS_WARNING_BIT() */
	std::uint32_t lost_max = 0;     /* The task is quarantined after this many lost attempts; 0: 3 */
	bool detach = false; /* A handler may submit it although its own task was cancelled or has timed out. */

	task(std::string its_name = std::string(), std::string its_payload = std::string())
	    : name(std::move(its_name)), payload(std::move(its_payload)), priority(0), attempts(0), backoff_ms(0),
	      timeout_ms(0), delay_ms(0)
	{
	}

	/* Makes another task a dependency. Put the returned reference into the payload: the handler gets the result there. */
	std::string input(std::uint64_t id)
	{
		inputs.insert(id);
		return "{\"$job\":" + std::to_string(id) + "}";
	}
	/* The same for several tasks. It returns a JSON array of references. */
	std::string input(const std::vector<std::uint64_t> &ids)
	{
		std::string list;

		for (std::uint64_t id : ids)
			list += (list.empty() ? "" : ",") + input(id);
		return "[" + list + "]";
	}
};

/* What became of a task. */
struct outcome {
	std::uint32_t state; /* enum dtss_task_state */
	std::uint32_t cause; /* enum dtss_cause */
	std::int32_t exit_code;
	std::string detail;                      /* a sentence about its last attempt; "": none */
	std::string image_digest;                /* of the container image that its last attempt used; "": none */
	std::uint32_t reason = DTSS_REASON_NONE; /* enum dtss_reason; see dtss_reasons(7) */
	std::vector<dtss_warning> warnings;      /* the stored ones; see dtss_warnings(7) */

	outcome() : state(DTSS_TASK_NEW), cause(DTSS_CAUSE_NONE), exit_code(0)
	{
	}
	bool ok() const
	{
		return state == DTSS_TASK_SUCCEEDED;
	}
};

/* A snapshot of a task. */
struct task_info : outcome {
	std::uint64_t id = 0;
	std::string name, queue, key, payload, owner;
	pairs labels, headers;
	std::int32_t priority = 0;
	std::uint32_t attempts = 0;
	std::uint64_t snoozes = 0;
	std::uint64_t retried_by = 0; /* the task that replaced this one; 0: none */
	std::uint64_t retry_of = 0;   /* the task that this one replaced; 0: none */
	std::uint64_t dependency = 0; /* the task whose outcome caused this one to be skipped; 0: none */
	std::int64_t created_ns = 0, started_ns = 0, finished_ns = 0; /* since 1970; 0: not yet */
	bool has_progress = false; /* The running attempt has set the next three fields. */
	std::uint64_t done = 0, total = 0;
	std::string message;
};

/* Selects tasks for node::list(). An empty field matches every task. */
struct filter {
	std::vector<dtss_task_state> states;
	std::string queue, name;
	std::string label_name, label_value;
	std::uint64_t before = 0; /* only tasks that are older than this one */
	std::size_t limit = 100;
	int cell = -1; /* only this cell; -1: all cells */
};

#ifdef DTSS_EXCEPTIONS
/* node::list() throws this if cells are unreachable. */
class incomplete : public error
{
      public:
	incomplete(const problem &why, std::vector<task_info> found)
	    : error(why), missing_cells(why.missing_cells), tasks(std::move(found))
	{
	}

	std::vector<int> missing_cells;
	std::vector<task_info> tasks; /* of the other cells */
};
#endif

/* The C views of dtss/share.h. Their string pointers are null; use these strings instead. */
struct queue_info : dtss_queue_view {
	std::string name;
	std::uint64_t by_state[DTSS_TASK_STATES]; /* its stored tasks by enum dtss_task_state; [0]: all */
};
struct limit_info : dtss_limit_view {
	std::string name, owner_name;
};

/* The view of dtss/schedule.h. Its schedule pointer is null; use these strings instead. */
struct schedule_info : dtss_schedule_view {
	std::string name, cron, zone;
	std::string task_name; /* "" for a workflow */
};

/* The estimate of dtss/forecast.h. Its text is null; use note instead. */
struct eta_info : dtss_eta {
	std::string note;
};

/* Wraps every handler. It calls proceed() to run the handler. */
typedef std::function<void(attempt &, const std::function<void()> &proceed)> middleware;

struct options {
	std::string worker; /* its name; "": one is found */
	std::vector<std::string> tags;
	std::string token; /* the bearer token; "": that of DTSS_TOKEN */
	/* After stop(), and after each handler that returns then, the server has so long to store the ends. */
	std::uint32_t stop_wait_ms = 5000;
	/* This has no effect, because a repeated step name is always an error. */
	bool strict_steps = false;
	std::vector<std::string> queues; /* The worker runs only tasks of these queues; empty: all queues. */
	/* For dtsss:// and https://, set this to dtss_tls_open and link libdtss-tls. */
	decltype(&dtss_tls_open) tls = nullptr;
	/* PEM files; "": those of DTSS_CA, DTSS_CLIENT_CERT and DTSS_CLIENT_KEY. */
	std::string ca, client_cert, client_key;
	/* dtss::in_process() sets these three. They are pointers so that other programs link without libdtss-app. */
	decltype(&dtss_app_connect) app_connect = nullptr;
	decltype(&dtss_app_error) app_error = nullptr;
	decltype(&dtss_app_reason) app_reason = nullptr;
	/* The rest needs dtss::in_process(). These are the fields of struct dtss_app_options; see <dtss/app.h>. */
	std::string listen, advertise, schema; /* for a postgres: location, which needs listen and a token */
	std::uint64_t lead_ms = 0;
	dtss_store *store = nullptr;         /* The node closes it, even if open() fails. */
	dtss_transport *transport = nullptr; /* The node closes it in the same way. */
	const dtss_retention *retention = nullptr;
	const dtss_config *scheduler = nullptr;
	/* The thread that has made a request, such as submit(), calls this for each warning about it. It works on any node. */
	std::function<void(const dtss_warning &)> on_warning;
	std::uint64_t store_bytes_max = 0; /* as in struct dtss_app_options; it needs dtss::in_process() */
	int prefetch = 0; /* The most short tasks that the worker holds in advance; 0: the default, -1: none. */
};

/*
 * Returns options with which open() runs the scheduler in this process, without dtssd. A program that calls this function must
 * link libdtss-app. It is a template so that no other program refers to that library.
 */
template <class = void> options in_process(options o = options())
{
	o.app_connect = dtss_app_connect;
	o.app_error = dtss_app_error;
	o.app_reason = dtss_app_reason;
	return o;
}

/* Handlers by task name. A worker declines tasks with other names. */
typedef std::map<std::string, std::function<std::string(attempt &)>> handlers;

namespace detail
{

inline const char *memory_location()
{
	return ":memory:";
}

/* Returns true if the text of a problem with this field is a sentence, which cannot follow the word "expected". */
inline bool is_sentence_field(const std::string &field)
{
	return field == "dependents" || field == "run" || field == "parameters" || field == "task";
}

/* Replaces the error of cancelling a finished task, which is DTSS_E_NOT_FOUND once the task has left the scheduler's memory. */
inline void explain_finished(std::uint64_t id, problem &why)
{
	if (!why || why.reason != dtss_reason_code(DTSS_REASON_TASK_FINISHED))
		return;
	why.code = DTSS_E_STATE;
	why.text = "task " + std::to_string(id) + " has already finished, so it cannot be cancelled";
}

inline void ignore(const dtss_answer &)
{
}

/* Both ends are non-blocking, and are closed on exec. */
inline bool open_pipe(int (&ends)[2])
{
	if (pipe(ends) < 0)
		return false;
	for (int fd : ends) {
		(void)fcntl(fd, F_SETFD, FD_CLOEXEC);
		(void)fcntl(fd, F_SETFL, O_NONBLOCK);
	}
	return true;
}

/* Pointers into strings, for as long as these stay. */
inline std::vector<const char *> pointers(const std::vector<std::string> &texts)
{
	std::vector<const char *> all;

	for (const std::string &text : texts)
		all.push_back(text.c_str());
	return all;
}

inline const char *text(const std::string &s)
{
	return s.empty() ? nullptr : s.c_str();
}

inline std::vector<dtss_pair> pointers(const pairs &values)
{
	std::vector<dtss_pair> all;

	for (const auto &value : values)
		all.push_back(dtss_pair{ value.first.c_str(), value.second.c_str() });
	return all;
}

inline pairs pairs_of(const dtss_pair *values, std::size_t count)
{
	pairs all;

	for (std::size_t i = 0; i < count; i++)
		all[values[i].name] = values[i].value;
	return all;
}

/* A task requires this tag if its payload has references to other tasks; see dtss_results(7). */
inline const char *inputs_tag()
{
	return "dtss:inputs";
}

namespace packed /* packs values into other fields, as released formats require */
{
/* Returns the tag that offers to prefetch count tasks, or the default number if count is 0. */
inline std::string prefetch_tag(int count)
{
	return count > 0 ? DTSS_TAG_PREFETCH + std::to_string(count) : DTSS_TAG_PREFETCH_AUTO;
}

/* Whether a task has marked its result as one that no reader can restore; see dtss_results(7). */
inline bool is_lost_result(const std::string &result)
{
	const std::string end = "\t \t";

	return result.size() > end.size() && result[0] == '\xff' &&
	       result.compare(result.size() - end.size(), end.size(), end) == 0;
}
} /* namespace packed */

/* Returns the payload with replace(id, is_whole_payload) in place of each reference. */
template <class F> std::string replace_references(const std::string &payload, F replace)
{
	const std::string start = "{\"$job\":";
	std::size_t copied = 0;
	std::string replaced;

	for (std::size_t at = 0; (at = payload.find(start, at)) != std::string::npos; at++) {
		const std::size_t first = at + start.size(), end = payload.find_first_not_of("0123456789", first);

		if (end == std::string::npos || end == first || end - first > 19 || payload[first] == '0' ||
		    payload[end] != '}')
			continue;
		replaced.append(payload, copied, at - copied);
		replaced +=
			replace(std::strtoull(payload.c_str() + first, nullptr, 10), end + 1 - at == payload.size());
		copied = end + 1;
	}
	return replaced.append(payload, copied, std::string::npos);
}

/* Checks the grammar of JSON, with no limit on depth or numbers. It does not check that strings are UTF-8. */
class json_scanner
{
      public:
	static bool is_json(const std::string &text)
	{
		json_scanner s(text);

		return s.value() && s.token("") && s.at_ == text.size();
	}

      private:
	explicit json_scanner(const std::string &text) : text_(text)
	{
	}

	/* Each function consumes what it names, and returns false if the text continues with something else. */
	bool one_of(const char *set)
	{
		const bool found = text_[at_] != '\0' && std::strchr(set, text_[at_]) != nullptr;

		at_ += found ? 1 : 0;
		return found;
	}
	bool many_of(const char *set)
	{
		const std::size_t count = std::strspn(text_.c_str() + at_, set);

		at_ += count;
		return count > 0;
	}
	bool token(const char *word)
	{
		(void)many_of(" \t\r\n");
		const bool found = text_.compare(at_, std::strlen(word), word) == 0;

		at_ += found ? std::strlen(word) : 0;
		return found;
	}
	bool escape()
	{
		const char *const hex = "0123456789abcdefABCDEF";

		return one_of("u") ? one_of(hex) && one_of(hex) && one_of(hex) && one_of(hex) : one_of("\"\\/bfnrt");
	}
	bool rest_of_string()
	{
		while (static_cast<unsigned char>(text_[at_]) >= ' ' && text_[at_] != '"')
			if (text_[at_++] == '\\' && !escape())
				return false;
		return one_of("\"");
	}
	bool scalar()
	{
		const char *const digits = "0123456789";

		if (token("\""))
			return rest_of_string();
		if (token("true") || token("false") || token("null"))
			return true;
		(void)one_of("-");
		if ((!one_of("0") && !many_of(digits)) || (one_of(".") && !many_of(digits)))
			return false;
		if (!one_of("eE"))
			return true;
		(void)one_of("+-");
		return many_of(digits);
	}
	bool value()
	{
		std::string closers; /* of the open arrays and objects */

		for (;;) {
			const bool is_member = !closers.empty() && closers.back() == '}';

			if (is_member && !(token("\"") && rest_of_string() && token(":")))
				return false;
			const char *const closer = token("[") ? "]" : token("{") ? "}" : nullptr;

			if (closer != nullptr && !token(closer)) {
				closers += closer;
				continue;
			}
			if (closer == nullptr && !scalar())
				return false;
			while (!closers.empty() && token(closers.back() == '}' ? "}" : "]"))
				closers.pop_back();
			if (closers.empty() || !token(","))
				return closers.empty();
		}
	}

	const std::string &text_;
	std::size_t at_ = 0;
};

/* Returns a result without the names of time zones that Python and Go add to their times; see dtss_results(7). */
inline std::string without_zones(const std::string &result)
{
	const std::string end = "][_dtss=1]\"";
	std::size_t copied = 0, at = result.find(end);
	std::string plain;

	if (at == std::string::npos || !json_scanner::is_json(result))
		return result;
	for (; at != std::string::npos; at = result.find(end, at + end.size())) {
		const std::size_t start = result.find_last_of("[\"", at);

		if (start == std::string::npos || result[start] != '[')
			continue;
		plain.append(result, copied, start - copied);
		copied = at + end.size() - 1;
	}
	return plain.append(result, copied, std::string::npos);
}

/*
 * Returns the bytes that replace a reference. In a JSON payload, a result fills exactly one value, so that it cannot change
 * the other arguments; see dtss_results(7).
 */
inline std::string replacement(const std::string &result, bool is_whole_payload, bool is_json_payload)
{
	const char *const hex = "0123456789abcdef";
	std::string quoted = "\"";

	if (is_whole_payload)
		return result;
	if (result.empty())
		return "null";
	if (!is_json_payload || json_scanner::is_json(result))
		return result;
	for (const char c : result)
		if (static_cast<unsigned char>(c) < ' ' || c == '"' || c == '\\')
			quoted += std::string("\\u00") + hex[c >> 4] + hex[c & 15];
		else
			quoted += c;
	return quoted + '"';
}

inline bool is_traceparent(const std::string &value)
{
	for (std::size_t i = 0; i < value.size(); i++)
		if (i == 2 || i == 35 || i == 52 ?
			    value[i] != '-' :
			    value[i] == '\0' || std::strchr("0123456789abcdef", value[i]) == nullptr)
			return false;
	return value.size() == 55 && value.compare(0, 2, "ff") != 0 && value.find_first_not_of('0', 3) < 35 &&
	       value.find_first_not_of('0', 36) < 52;
}

/* An append-only list. It needs no lock, so a forked child can use its parent's. */
template <class T> class chain
{
      public:
	explicit chain(T own = T()) : value(std::move(own))
	{
	}
	~chain()
	{
		delete next.load();
	}
	void append(T added)
	{
		chain *link = new chain(std::move(added)), *at = this, *found = nullptr;

		while (!at->next.compare_exchange_strong(found, link)) {
			at = found;
			found = nullptr;
		}
	}

	const T value; /* The first link has none. */
	std::atomic<chain *> next{ nullptr };
};

/* A specification for as long as its task stays. */
class spec_of
{
      public:
	explicit spec_of(const task &t)
	    : argv_(pointers(t.argv)), tags_(pointers(t.tags)), volumes_(pointers(t.volumes)),
	      prefer_(pointers(t.prefer_tags)), avoid_(pointers(t.avoid_tags)), labels_(pointers(t.labels)),
	      headers_(pointers(t.headers))
	{
		std::memset(&spec, 0, sizeof spec);
		for (std::uint64_t id : t.after)
			if (t.inputs.count(id) == 0)
				after_.push_back(dtss_after{ { id }, 0, 0 });
		for (std::uint64_t id : t.inputs)
			after_.push_back(dtss_after{ { id }, 0, 0 });
		if (!t.inputs.empty())
			tags_.push_back(inputs_tag());
		set_sharing(t);
		spec.size = sizeof spec;
		spec.name = text(t.name);
		spec.queue = text(t.queue);
		spec.key = text(t.key);
		spec.flags = t.unique ? DTSS_SPEC_UNIQUE : 0;
		spec.payload = t.payload.data();
		spec.payload_len = t.payload.size();
		spec.argv = argv_.data();
		spec.argc = argv_.size();
		spec.tags = tags_.data();
		spec.tag_count = tags_.size();
		spec.after = after_.data();
		spec.after_count = after_.size();
		spec.priority = t.priority;
		spec.retry.attempts_max = t.attempts;
		spec.explicit_zeros = t.attempts == 1 ? DTSS_ZERO_RETRIES : 0;
		spec.retry.lost_max = t.lost_max;
		spec.retry.backoff_ms_min = t.backoff_ms;
		spec.timeout_ms = t.timeout_ms;
		spec.delay_ms = t.delay_ms;
		spec.image = text(t.image);
		spec.entrypoint = t.clear_entrypoint ? t.entrypoint.c_str() : text(t.entrypoint);
		spec.pull = t.pull;
		spec.network = t.network;
		spec.volumes = volumes_.data();
		spec.volume_count = volumes_.size();
		spec.strict = t.strict;
		spec.allow = t.allow;
	}
	spec_of(const spec_of &) = delete;
	spec_of &operator=(const spec_of &) = delete;

	dtss_task_spec spec;

      private:
	void set_sharing(const task &t)
	{
		for (const auto &limit : t.concurrency)
			concurrency_.push_back(dtss_resource{ limit.first.c_str(), limit.second });
		for (const auto &limit : t.rates)
			rates_.push_back(dtss_rate{ limit.first.c_str(), limit.second.count,
						    static_cast<std::uint64_t>(limit.second.period.count()),
						    limit.second.burst });
		spec.labels = labels_.data();
		spec.label_count = labels_.size();
		spec.headers = headers_.data();
		spec.header_count = headers_.size();
		spec.concurrency = concurrency_.data();
		spec.concurrency_count = concurrency_.size();
		spec.rates = rates_.data();
		spec.rate_count = rates_.size();
		spec.debounce = text(t.debounce);
		spec.debounce_ms = t.debounce_ms;
		spec.debounce_max_ms = t.debounce_max_ms;
		spec.fair_key = text(t.fair_key);
		spec.prefer_tags = prefer_.data();
		spec.prefer_tag_count = prefer_.size();
		spec.avoid_tags = avoid_.data();
		spec.avoid_tag_count = avoid_.size();
	}

	std::vector<const char *> argv_, tags_, volumes_, prefer_, avoid_;
	std::vector<dtss_pair> labels_, headers_;
	std::vector<dtss_resource> concurrency_;
	std::vector<dtss_rate> rates_;
	std::vector<dtss_after> after_;
};

inline std::string string_of(const char *s)
{
	return s != nullptr ? s : "";
}

inline bool lacks_cell(const problem &why)
{
	return why.reason == dtss_reason_code(DTSS_REASON_CELL_UNAVAILABLE);
}

/* Returns the first field in which a specification differs from a stored task, under its name in struct task, or "". */
inline std::string differing(dtss_task_spec given, const dtss_task_view &known)
{
	static const char *const names[][2] = { { "attempts_max", "attempts" },
						{ "backoff_ms_min", "backoff_ms" },
						{ "rate", "rates" },
						{ "not_before", "delay_ms or not_before_ns" } };
	dtss_difference first;

	/* The scheduler sets the owner, and stores a delay as a start time. */
	given.owner = known.spec->owner;
	if (given.delay_ms > 0)
		given.not_before_ns = known.created_ns + static_cast<std::int64_t>(given.delay_ms) * 1000000;
	given.delay_ms = 0;
	if (dtss_spec_diff(&given, known.spec, DTSS_DIFF_KEY, &first, 1) == 0)
		return "";
	const std::string field = std::strcmp(first.field, "retry") == 0 ? first.member : first.field;

	for (const auto &name : names)
		if (field == name[0])
			return name[1];
	return field;
}

inline task_info info_of(const dtss_task_view &view, const dtss_task_links &links)
{
	const dtss_task_spec &spec = *view.spec;
	dtss_warning warnings[DTSS_WARNINGS_MAX];
	task_info info;

	if (view.attempt_count > 0) {
		const dtss_outcome &last = view.attempts[view.attempt_count - 1].outcome;
		char digest[DTSS_IMAGE_DIGEST_LEN_MAX + 1];

		info.exit_code = last.exit_code;
		info.detail = string_of(dtss_outcome_image(&last, digest));
		info.image_digest = digest;
	}
	info.state = view.state;
	info.cause = view.cause;
	info.reason = dtss_task_reason(&view, &links);
	info.warnings.assign(warnings, warnings + dtss_task_warnings(&view, &links, warnings, DTSS_WARNINGS_MAX));
	info.id = view.id.v;
	info.name = string_of(spec.name);
	info.queue = string_of(spec.queue);
	info.key = string_of(spec.key);
	info.owner = string_of(spec.owner);
	info.payload.assign(static_cast<const char *>(spec.payload), spec.payload_len);
	info.labels = pairs_of(spec.labels, spec.label_count);
	info.headers = pairs_of(spec.headers, spec.header_count);
	info.priority = spec.priority;
	info.attempts = static_cast<std::uint32_t>(view.attempt_count);
	info.created_ns = view.created_ns;
	info.started_ns = view.started_ns;
	info.finished_ns = view.finished_ns;
	info.snoozes = links.snoozes;
	info.retry_of = view.retry_of.v;
	info.retried_by = links.retried_by.v;
	info.dependency = links.culprit.v;
	info.has_progress = links.progress.message != nullptr;
	info.done = links.progress.done;
	info.total = links.progress.total;
	info.message = string_of(links.progress.message);
	return info;
}

/* Sets the calling thread's signal mask, by default to all signals, until the end of the scope. */
class signal_mask
{
      public:
	explicit signal_mask(const sigset_t *mask = nullptr)
	{
		sigset_t all;

		sigfillset(&all);
		(void)pthread_sigmask(SIG_SETMASK, mask != nullptr ? mask : &all, &before);
	}
	~signal_mask()
	{
		(void)pthread_sigmask(SIG_SETMASK, &before, nullptr);
	}
	signal_mask(const signal_mask &) = delete;
	signal_mask &operator=(const signal_mask &) = delete;

	sigset_t before;
};

/* The attempt whose handler the calling thread is running, or nullptr. */
inline attempt *&current_attempt()
{
	static thread_local attempt *current = nullptr;

	return current;
}

/* Makes a step the calling thread's innermost one until the end of the scope. */
class step_scope
{
      public:
	step_scope(const attempt *owner, const std::string &own_name)
	    : name(own_name), owner_(owner), outer_(innermost())
	{
		if (outer_ != nullptr && outer_->owner_ == owner && !own_name.empty() &&
		    own_name.size() <= DTSS_NAME_LEN_MAX)
			parent = outer_->name;
		if (!parent.empty())
			name = shortened(parent + "/" + own_name);
		innermost() = this;
	}
	~step_scope()
	{
		innermost() = outer_;
	}
	step_scope(const step_scope &) = delete;
	step_scope &operator=(const step_scope &) = delete;

	std::string name;   /* including the names of the enclosing steps */
	std::string parent; /* the name of the enclosing step, or "" */

      private:
	static const step_scope *&innermost()
	{
		static thread_local const step_scope *scope = nullptr;

		return scope;
	}

	/* A name that is too long ends in its FNV-1a checksum. */
	static std::string shortened(const std::string &full)
	{
		std::uint64_t sum = 14695981039346656037u;

		if (full.size() <= DTSS_NAME_LEN_MAX)
			return full;
		for (char c : full)
			sum = (sum ^ static_cast<unsigned char>(c)) * 1099511628211u;
		return full.substr(0, DTSS_NAME_LEN_MAX - 21) + "~" + std::to_string(sum);
	}

	const attempt *owner_;
	const step_scope *outer_;
};

/* A pending request. Its caller waits for it, unless take is null. */
struct call {
	const std::function<void(const dtss_answer &)> *take;
	problem *why;
	bool done;
	std::vector<dtss_warning> warnings;
};

/* Somebody waits for the end of a task. */
struct vigil {
	std::uint64_t task;
	bool news;
	bool stopped;         /* stop() was called during the wait. */
	std::uint64_t waiter; /* the task of the node's handler that waits, or 0 */
	std::thread::id thread;
};

/* Limits how long one call waits for the scheduler once a stop has begun. */
class stop_timer
{
      public:
	/* A healthy scheduler gets at least a second, so that a short stop_wait_ms does not fail ordinary calls. */
	explicit stop_timer(std::chrono::milliseconds wait)
	    : wait_(std::max<std::chrono::milliseconds>(wait, std::chrono::seconds(1)))
	{
	}
	/* The time runs from the first call with is_stopping. A node that works again resets it. */
	bool has_expired(bool is_stopping)
	{
		typedef std::chrono::steady_clock clock;

		until_ = is_stopping ? std::min(until_, clock::now() + wait_) : clock::time_point::max();
		return is_stopping && clock::now() >= until_;
	}

      private:
	const std::chrono::milliseconds wait_;
	std::chrono::steady_clock::time_point until_ = std::chrono::steady_clock::time_point::max();
};

/* True if the program calls attempt::decline() anywhere. Otherwise, a single handler function accepts every task. */
inline std::atomic<bool> &program_declines()
{
	static std::atomic<bool> declines{ false };

	return declines;
}

/* As a member of a template, marked exists, and sets that flag at startup, only in a program that uses decline(). */
template <class T> class declinable
{
      public:
	/* This program has no handler for the task. The attempt does not count as failed, and other workers get the task first. */
	void decline()
	{
		(void)&marked;
		declined_ = true;
	}

      protected:
	bool declined_ = false;

      private:
	static const bool marked;
};
template <class T> const bool declinable<T>::marked = program_declines() = true;

/*
 * A node, its lock, and the thread that keeps it going:
 *
 *      any thread ── lock, a function on the node, settle() ──► node ◄── step, answers ── keeper, or it sleeps until due_
 */
class core
{
      public:
	core() : node_(nullptr), fd_serial_(0), due_(0), closing_(false), stopped_(false), working_(0)
	{
		bell_[0] = bell_[1] = -1;
	}
	core(const core &) = delete;
	core &operator=(const core &) = delete;

	~core()
	{
		if (node_ != nullptr) {
			stop();
			join_workers();
			{
				std::lock_guard<std::mutex> lock(mutex_);

				closing_ = true;
				ring();
			}
			keeper_.join();
			dtss_node_close(node_);
		}
		for (int fd : bell_)
			if (fd >= 0)
				(void)close(fd);
	}

	/* A forked child has a copy of the core without its threads, and possibly with its mutex locked. */
	bool is_parents() const
	{
		return pid_ != getpid();
	}

	/* Returns the core of the calling process. A forked child opens one on first use, and never touches its parent's. */
	core *of_this_process(problem &why)
	{
		core *next = child_.load();

		if (!is_parents())
			return this;
		if (next == nullptr && path_.empty()) {
			why.set(DTSS_E_FORKED, options_.app_connect != nullptr ? "in-process node" : "in-memory node");
			return nullptr;
		}
		if (next == nullptr) {
			std::unique_ptr<core> fresh(new core);

			fresh->open(path_.c_str(), options_, why);
			if (why)
				return nullptr;
			if (child_.compare_exchange_strong(next, fresh.get()))
				next = fresh.release();
		}
		return next->of_this_process(why);
	}

	/* A handler that calls exit() may destroy its own node, and cannot wait for itself. Other threads still use the core then. */
	static void destroy(core *c)
	{
		while (c != nullptr && c->is_parents())
			c = c->child_.load();
		if (c == nullptr || !c->in_handler()) {
			delete c;
			return;
		}
		std::unique_lock<std::mutex> lock(c->mutex_);

		c->abandoned_ = true;
		(void)dtss_node_slots(c->node_, dtss_now(), 0);
		c->settle();
		(void)c->stored_.wait_for(lock, c->stop_wait_, [c] { return c->ends_.empty(); });
	}

	std::string store_identity()
	{
		std::lock_guard<std::mutex> lock(mutex_);
		struct dtss_node_info info = {};

		dtss_node_info(node_, &info);
		return std::string(info.identity, info.identity + sizeof info.identity);
	}

	/* Converts a task of a response. This is for the take function of ask(), which holds the lock. */
	task_info info(const dtss_task_view &view, std::size_t index)
	{
		dtss_task_links links = dtss_task_links();

		links.size = sizeof links;
		(void)dtss_node_answer_links(node_, index, &links);
		return info_of(view, links);
	}

	/* Adds the cells that the current response lacks, and keeps the list sorted. */
	void add_missing(std::vector<int> &missing)
	{
		dtss_answer_cells cells = dtss_answer_cells();

		cells.size = sizeof cells;
		dtss_node_answer_cells(node_, &cells);
		missing.insert(missing.end(), cells.missing, cells.missing + cells.missing_count);
		std::sort(missing.begin(), missing.end());
		missing.erase(std::unique(missing.begin(), missing.end()), missing.end());
	}

	const std::string &path() const
	{
		return path_;
	}

	options options_with(const std::string &token) const
	{
		options o = options_;

		o.token = token;
		return o;
	}

	int progress(std::uint64_t fence, const dtss_progress &report)
	{
		std::lock_guard<std::mutex> lock(mutex_);
		int rc = dtss_node_progress(node_, dtss_now(), fence, &report);

		settle();
		return rc;
	}

	chain<middleware> around;
	chain<std::function<void(task &)>> on_submit;

	void open(const char *path, const options &o, problem &why)
	{
		std::vector<const char *> tags = pointers(o.tags), queues = pointers(o.queues);
		std::unique_ptr<dtss_queue_tags> queue_tags(new dtss_queue_tags());
		std::unique_ptr<const options, void (*)(const options *)> parts(&o, close_parts);
		dtss_node_config cfg;
		char message[512] = "";
		int rc;

		if (!check_location(path, o, why))
			return;
		if (o.worker.size() > DTSS_NAME_LEN_MAX) {
			why.set(DTSS_E_INVALID, "options.worker: expected a name of at most 255 bytes");
			return;
		}
		rc = dtss_queue_tags_make(queue_tags.get(), queues.data(), queues.size());
		if (rc < 0) {
			why.set(rc, "options.queues: expected at most 32 names of 1 to 255 bytes");
			return;
		}
		tags.insert(tags.end(), queue_tags->tags, queue_tags->tags + queue_tags->count);
		tags.push_back(inputs_tag());
		if (o.prefetch < -1 || o.prefetch > DTSS_PREFETCH_MAX) {
			why.set(DTSS_E_INVALID, "options.prefetch is " + std::to_string(o.prefetch) +
							"; expected -1 (off) to " + std::to_string(DTSS_PREFETCH_MAX));
			return;
		}
		const std::string offer = packed::prefetch_tag(o.prefetch);
		const std::size_t spare_tags = DTSS_SPEC_RELEASE + 3; /* The library adds up to this many tags. */

		if (o.prefetch >= 0 && tags.size() + spare_tags < DTSS_WORKER_TAGS_MAX)
			tags.push_back(offer.c_str());
		std::memset(&cfg, 0, sizeof cfg);
		cfg.size = sizeof cfg;
		cfg.path = path;
		cfg.token = text(o.token);
		cfg.worker = text(o.worker);
		cfg.tags = tags.data();
		cfg.tag_count = tags.size();
		cfg.message = message;
		cfg.message_cap = sizeof message;
		if (!open_pipe(bell_)) {
			why.set(DTSS_E_IO, "cannot create a pipe");
			return;
		}
		const std::string location = string_of(path), setting = app_setting(location, o);
		const std::size_t prefix = starts_with(location, "shared:") ? std::strlen("shared:") : 0;
		const bool hosts = o.app_connect != nullptr && prefix == 0 && !is_address(location);
		const bool in_memory = location == memory_location();
		const std::string shared_path = in_memory ? std::string() : absolute(location.substr(prefix));

		if (!setting.empty() && o.app_connect == nullptr)
			why.set(DTSS_E_INVALID,
				setting + " needs options from dtss::in_process() and the library libdtss-app");
		if (why || (hosts && !open_tls(cfg, o, why)))
			return;
		(void)parts.release(); /* If there are any, dtss_app_connect() takes them. */
		if ((hosts || !setting.empty()) && !open_in_process(cfg, o, why))
			return;
		if (!hosts) { /* The settings are applied, and the node makes its own connection. */
			if (cfg.wire != nullptr)
				cfg.wire->ops->close(cfg.wire);
			cfg.wire = nullptr;
			cfg.path = in_memory ? nullptr : path + prefix;
			if (!open_tls(cfg, o, why))
				return;
		}
		std::uint32_t reason = DTSS_REASON_NONE;

		cfg.reason = &reason;
		rc = open_node(cfg, hosts ? nullptr : calling_worker(shared_path));
		if (rc < 0) {
			node_ = nullptr;
			why.set(rc);
			why.reason = reason != DTSS_REASON_NONE ? dtss_reason_code(reason) : why.reason;
			if (message[0] != '\0')
				why.text = message;
			return;
		}
		stop_wait_ = std::chrono::milliseconds(o.stop_wait_ms);
		options_ = o;
		for (std::string *file : { &options_.ca, &options_.client_cert, &options_.client_key })
			*file = absolute(*file);
		if (!hosts) { /* A forked child opens path_ as an ordinary client. */
			options_.app_connect = nullptr;
			options_.store_bytes_max = 0;
			path_ = shared_path;
		}
		signal_mask blocked;

		keeper_ = std::thread(&core::keep, this);
	}

	/* A request for_work is an attempt's own, from any thread. During a stop, it has a time limit, as do those of handlers. */
	void ask(dtss_request &request, const std::function<void(const dtss_answer &)> &take, problem &why,
		 bool for_work = false)
	{
		const core *worker = for_work || in_handler() ? this : calling_worker(path_);
		std::unique_lock<std::mutex> lock(mutex_);
		stop_timer timer(worker != nullptr ? worker->stop_wait_ : stop_wait_);
		call c = { &take, &why, false, {} };

		exchange(lock, request, c, worker, timer);
		if (dtss_error_is_outage(why.code) && !for_work)
			note_outage();
		lock.unlock();
		for (const dtss_warning &warning : c.warnings)
			options_.on_warning(warning);
	}

	/*
	 * Looks at a task until it has ended. After stop(), the task may never start, so the wait fails unless a handler of this
	 * node is running the task. A wait that begins after the last handler has returned is an ordinary client's.
	 */
	template <class F> void wait(std::uint64_t task, F ended, problem &why)
	{
		std::unique_lock<std::mutex> lock(mutex_);
		vigil v = { task, false, false, handler_task(), std::this_thread::get_id() };
		unsigned seconds = 0, strikes = 0;
		int ms = 1;

		vigils_.push_back(&v);
		settle(); /* This starts the watch, so that reading the task subscribes to its completion. */
		for (;;) {
			v.stopped = v.stopped || (stopped_ && !running_.empty());
			bool give_up = v.stopped && running_.count(task) == 0;
			const bool was_stuck = stuck_;

			v.news = false;
			lock.unlock();
			if (ended())
				break;
			if (give_up) {
				why.set(DTSS_E_CLOSED);
				why.text = "stopped waiting for task " + std::to_string(task) +
					   " because the node was stopped";
				interrupt_handler();
				break;
			}
			/* The check takes several requests, so it gets rare once prefetched tasks have been returned. */
			if (ms == 1000 && (seconds++ % 10 == 0 || seconds <= 5 || was_stuck) &&
			    is_deadlocked(v, strikes)) {
				why.set(DTSS_E_STATE);
				why.text =
					"waiting for task " + std::to_string(task) +
					" would deadlock, because every worker thread is waiting; start more threads, "
					"or use a dependency instead of waiting";
				break;
			}
			lock.lock();
			ms = ms < 500 ? ms * 2 : 1000;
			(void)changed_.wait_for(lock, std::chrono::milliseconds(ms), [&v] { return v.news; });
		}
		lock.lock();
		vigils_.erase(std::find(vigils_.begin(), vigils_.end(), &v));
		if (v.waiter != 0)
			set_stuck(false);
	}

	/* names is null if the handler is a single function for all tasks. */
	void work(unsigned threads, const handlers *names, const std::function<void(attempt &)> &handler);

	/* Until stop(), or until the node can be given nothing any more. */
	void join(problem &why)
	{
		if (in_handler()) {
			why.set(DTSS_E_STATE, "a handler cannot call join(), which would wait for that handler");
			return;
		}
		std::unique_lock<std::mutex> lock(mutex_);

		while (!stopped_)
			ended_.wait(lock);
		why = failed_;
		lock.unlock();
		join_workers();
	}

	void stop()
	{
		std::lock_guard<std::mutex> lock(mutex_);

		for (vigil *v : vigils_)
			v->stopped = true;
		end_work(problem());
	}

	/* Makes a request about an attempt's steps, and repeats it during an outage. Returns 0 or an error. */
	int surely(dtss_request &request, const std::function<void(const dtss_answer &)> &take)
	{
		std::unique_lock<std::mutex> lock(mutex_);
		stop_timer timer(stop_wait_);

		for (const clock::time_point until = clock::now() + std::chrono::milliseconds(DTSS_OUTAGE_MS_MAX);;) {
			problem why;
			call c = { &take, &why, false, {} };

			if (server_is_away())
				why.set(DTSS_E_NOT_LEADER);
			else
				exchange(lock, request, c, this, timer);
			const bool may_pass = dtss_error_is_outage(why.code) || why.code == DTSS_E_FULL;

			if (!may_pass || timer.has_expired(stopped_) || clock::now() >= until)
				return why.code;
			(void)stored_.wait_for(lock, std::chrono::milliseconds(100));
		}
	}

	std::string token(std::uint64_t fence)
	{
		std::lock_guard<std::mutex> lock(mutex_);

		return string_of(dtss_node_work_token(node_, fence));
	}

	bool stopping(std::uint64_t fence)
	{
		std::lock_guard<std::mutex> lock(mutex_);

		return dtss_node_stopping(node_, fence) != 0;
	}

	bool timed_out(std::uint64_t fence)
	{
		std::lock_guard<std::mutex> lock(mutex_);

		return dtss_private_timed_out(node_, fence) != 0;
	}

      private:
	typedef std::chrono::steady_clock clock;
	typedef std::map<std::uint64_t, std::uint64_t> wait_map;

	bool in_handler() const;
	static const core *calling_worker(const std::string &path);
	void interrupt_handler();
	void note_outage() const;
	std::uint64_t handler_task() const;
	void finish(attempt *a);
	bool store_result(attempt &a);
	bool store_end(attempt *a);
	void give_back();

	/* With the lock. The caller later removes the request's token from calls_. */
	void send(dtss_request &request, call &c)
	{
		request.size = sizeof request;
		request.token = ++token_;
		const int rc = dtss_node_request(node_, dtss_now(), &request);

		c.done = rc < 0;
		if (c.done)
			c.why->set(rc);
		calls_[request.token] = &c;
		settle();
	}

	/* With the lock. Whether the calling thread waits for a task, and stop() has been called during that wait. */
	bool in_stopped_wait() const
	{
		return stopped_ && std::any_of(vigils_.begin(), vigils_.end(), [](const vigil *v) {
			       return v->stopped && v->thread == std::this_thread::get_id();
		       });
	}

	/*
	 * Sends a request, and releases the lock until the response arrives. worker is the node whose stop the request would delay,
	 * or null. If the timer expires first, the request fails, although the scheduler may still execute it.
	 */
	void exchange(std::unique_lock<std::mutex> &lock, dtss_request &request, call &c, const core *worker,
		      stop_timer &timer)
	{
		send(request, c);
		while (!c.done) {
			const bool is_stopping = (worker != nullptr && worker->stopped_) || in_stopped_wait();

			if (timer.has_expired(is_stopping))
				break;
			if (worker != nullptr || is_stopping) /* The stop of another node does not wake this thread. */
				(void)answered_.wait_for(lock, std::chrono::milliseconds(100));
			else
				answered_.wait(lock);
		}
		calls_.erase(request.token);
		if (!c.done && in_stopped_wait()) {
			c.why->set(DTSS_E_CLOSED, "the node was stopped, and the scheduler is not responding");
			interrupt_handler();
		} else if (!c.done) {
			c.why->set(DTSS_E_UNKNOWN);
		}
	}

	/* worker is as for exchange(). */
	int open_node(const dtss_node_config &cfg, const core *worker)
	{
		if (worker == nullptr)
			return dtss_node_open(&node_, &cfg, dtss_now());
		stop_timer timer(worker->stop_wait_);
		std::function<bool()> is_cancelled = [&] { return timer.has_expired(worker->stopped_); };
		auto relay = [](void *ctx) -> int { return (*static_cast<std::function<bool()> *>(ctx))(); };
		const int rc = dtss_private_open(&node_, &cfg, dtss_now(), relay, &is_cancelled);

		if (rc < 0 && is_cancelled())
			worker->note_outage();
		return rc;
	}

	void store_ends()
	{
		if (ends_.empty())
			return;
		ends_.erase(std::remove_if(ends_.begin(), ends_.end(), [this](attempt *a) { return store_end(a); }),
			    ends_.end());
		if (ends_.empty())
			stored_.notify_all();
	}

	/* With the lock. If all worker threads wait and own is the newest wait, maps each waiting task to the task that it awaits. */
	wait_map handler_waits(const vigil &own)
	{
		const vigil *newest = nullptr;
		wait_map waits;

		for (const vigil *v : vigils_)
			if (v->waiter != 0) {
				waits[v->waiter] = v->task;
				newest = v;
			}
		return newest == &own && waits.size() >= working_ ? waits : wait_map();
	}

	/* Returns the result of test(response), which holds the lock, or false if the request fails. */
	template <class F> bool lookup(dtss_request_type type, std::uint64_t task, F test)
	{
		dtss_request request = dtss_request();
		bool result = false;
		auto take = [&](const dtss_answer &answer) { result = test(answer); };
		problem ignored;

		request.type = type;
		request.u.task.v = task;
		ask(request, take, ignored);
		return result;
	}

	static bool runs_handlers(const dtss_worker_view &w)
	{
		const std::set<std::string> tags(w.tags, w.tags + w.tag_count);

		return w.kind == DTSS_WORKER_AGENT && w.status != DTSS_WORKER_OFFLINE && !w.stopping &&
		       (!tags.count(DTSS_TAG_TAKES_COMMANDS) || tags.count(DTSS_TAG_TAKES_PAYLOADS) ||
			tags.count(DTSS_TAG_TAKES_TAGGED));
	}

	/* Whether the task, or the dependency that blocks it, needs a worker thread, given that no other worker is free. */
	bool needs_thread(std::uint64_t task, const wait_map &waits, const std::set<std::string> &peers,
			  std::size_t visible_workers)
	{
		dtss_explanation reason = dtss_explanation();
		auto is_blocked = [&reason](const dtss_answer &answer) {
			reason = *answer.u.explanation;
			return reason.why == DTSS_WHY_DEPENDENCY;
		};
		auto is_stuck = [&](const dtss_answer &answer) {
			const dtss_task_view &view = *answer.u.task;
			const dtss_task_spec &spec = *view.spec;
			const bool is_local = DTSS_TASK_CELL(task) == DTSS_TASK_CELL(waits.begin()->first);
			const bool is_on_peer = is_local && view.attempt_count > 0 &&
						peers.count(view.attempts[view.attempt_count - 1].worker) != 0;

			if (reason.why == DTSS_WHY_RUNNING)
				return (waits.count(task) != 0 || is_on_peer) && spec.timeout_ms == 0;
			return reason.why == DTSS_WHY_BUSY && reason.candidates <= visible_workers && spec.argc == 0 &&
			       spec.image == nullptr && spec.start_deadline_ms == 0 && is_local &&
			       (names_.count(string_of(spec.name)) != 0 || (any_name_ && !program_declines()));
		};

		for (int depth = 0; depth < 1000 && lookup(DTSS_REQUEST_EXPLAIN, task, is_blocked); depth++)
			task = reason.task.v;
		return lookup(DTSS_REQUEST_GET, task, is_stuck);
	}

	/* With the lock. A node whose threads all wait for tasks that need a thread has a tag, which other workers can see. */
	void set_stuck(bool stuck)
	{
		if (stuck == stuck_)
			return;
		stuck_ = stuck;
		(void)dtss_node_stuck(node_, dtss_now(), stuck);
		settle();
	}

	/* Whether the worker can run a task: it has slots, and not all of its handlers wait for other tasks. */
	static bool can_progress(const dtss_worker_view &w)
	{
		return runs_handlers(w) && w.max_tasks > 0 &&
		       std::count(w.tags, w.tags + w.tag_count, std::string(DTSS_TAG_STUCK)) == 0;
	}

	/* The state of other workers may be out of date, so three checks in a row must agree. strikes counts them. */
	bool is_deadlocked(const vigil &own, unsigned &strikes)
	{
		std::unique_lock<std::mutex> lock(mutex_);
		const wait_map waits = handler_waits(own);
		std::size_t visible = 0;     /* A token with the worker role does not see all workers. */
		std::set<std::string> peers; /* the workers that count as making progress unless they have that tag */
		bool alone = false, all_stuck = false;
		auto survey = [&](const dtss_answer &answer) {
			const dtss_worker_view *all = answer.u.workers.workers;

			visible = answer.u.workers.count;
			alone = std::count_if(all, all + visible, runs_handlers) == 1;
			all_stuck = std::none_of(all, all + visible, can_progress);
			for (const dtss_worker_view *w = all; !alone && w < all + visible; w++)
				if (runs_handlers(*w) && w->max_tasks > 0 &&
				    std::count(w->tags, w->tags + w->tag_count, std::string(DTSS_TAG_TAKES_PAYLOADS)) !=
					    0)
					peers.insert(w->name);
			/* A node that takes commands may not be the worker that is counted. */
			return std::count(options_.tags.begin(), options_.tags.end(), DTSS_TAG_TAKES_COMMANDS) == 0;
		};

		lock.unlock();
		bool stuck = !waits.empty() && lookup(DTSS_REQUEST_WORKERS, 0, survey);

		for (const auto &wait : waits)
			stuck = stuck && needs_thread(wait.second, waits, peers, visible);
		lock.lock();
		stuck = stuck && handler_waits(own) == waits;
		if (!waits.empty())
			set_stuck(stuck && !alone);
		strikes = stuck && all_stuck ? strikes + 1 : 0;
		return stuck && (alone || strikes >= 3);
	}

	static bool starts_with(const std::string &path, const char *scheme)
	{
		return path.compare(0, std::strlen(scheme), scheme) == 0;
	}

	static bool uses_tls(const std::string &path)
	{
		return starts_with(path, "dtsss://") || starts_with(path, "https://");
	}

	/* Replaces cfg.path with a TLS wire. Without options.tls, the library reports that libdtss-tls is needed. */
	static bool open_tls(dtss_node_config &cfg, const options &o, problem &why)
	{
		const dtss_tls_config files = { sizeof files, text(o.ca), text(o.client_cert), text(o.client_key) };
		const bool secure = uses_tls(string_of(cfg.path));
		int rc = 0;

		if (!secure && (files.ca != nullptr || files.cert != nullptr || files.key != nullptr)) {
			why.set(DTSS_E_INVALID, "ca, client_cert and client_key need a dtsss:// or https:// address");
			return false;
		}
		if (secure && o.tls != nullptr) {
			rc = o.tls(&cfg.wire, cfg.path, cfg.token, &files, nullptr);
			cfg.path = nullptr;
		}
		if (rc < 0)
			why.set(rc);
		return rc == 0;
	}

	static bool is_address(const std::string &path)
	{
		return starts_with(path, "dtss://") || starts_with(path, "http://") || uses_tls(path);
	}

	/* Returns false if the location is a mistake. Only a custom store needs none. */
	static bool check_location(const char *path, const options &o, problem &why)
	{
		const std::string location = string_of(path);

		if (location.empty() && o.store == nullptr)
			why.set(DTSS_E_INVALID,
				"the path is null or empty; expected a file, dtss://HOST:PORT, or \":memory:\" "
				"for a node that loses its tasks when it is closed");
		else if (lacks_scheme(location) && app_setting(location, options()).empty())
			why.set(DTSS_E_INVALID, "the path \"" + location + "\" has no scheme; write dtss://" +
							location + ", or ./" + location + " for a file");
		return !why;
	}

	/* Returns true for HOST:PORT, and for a list that ends with it. */
	static bool lacks_scheme(std::string location)
	{
		if (!location.empty() && location.back() == '/')
			location.pop_back();
		const std::size_t colon = location.find_last_not_of("0123456789");
		const bool has_port = colon != std::string::npos && location[colon] == ':' &&
				      colon + 1 < location.size();

		return has_port && location.find('/') == std::string::npos;
	}

	static void close_parts(const options *o)
	{
		if (o->store != nullptr)
			o->store->ops->close(o->store);
		if (o->transport != nullptr)
			o->transport->ops->close(o->transport);
	}

	/* Returns the name of a setting that needs libdtss-app, or "". It omits the location, which may contain a password. */
	static std::string app_setting(const std::string &path, const options &o)
	{
		const std::pair<const char *, bool> in_process_only[] = {
			{ "a postgres: location",
			  starts_with(path, "postgres:") || starts_with(path, "postgresql://") },
			{ "options.listen", !o.listen.empty() },
			{ "options.advertise", !o.advertise.empty() },
			{ "options.schema", !o.schema.empty() },
			{ "options.lead_ms", o.lead_ms != 0 },
			{ "options.store", o.store != nullptr },
			{ "options.transport", o.transport != nullptr },
			{ "options.retention", o.retention != nullptr },
			{ "options.scheduler", o.scheduler != nullptr },
			{ "options.store_bytes_max", o.store_bytes_max != 0 },
		};

		for (const auto &setting : in_process_only)
			if (setting.second)
				return setting.first;
		return "";
	}

	/* Starts a scheduler in this process, and replaces cfg.path with a wire to it. */
	static bool open_in_process(dtss_node_config &cfg, const options &o, problem &why)
	{
		dtss_app_options app = dtss_app_options();

		if (cfg.worker ==
		    nullptr) /* After a crash, the scheduler restarts the attempts of this name at once. */
			cfg.worker = "app";
		app.size = sizeof app;
		app.token = cfg.token;
		app.worker = cfg.worker;
		app.listen = text(o.listen);
		app.advertise = text(o.advertise);
		app.schema = text(o.schema);
		app.lead_ms = o.lead_ms;
		app.store = o.store;
		app.transport = o.transport;
		app.retention = o.retention;
		app.scheduler = o.scheduler;
		app.store_bytes_max = o.store_bytes_max;
		const int rc = o.app_connect(&cfg.wire, cfg.path, &app);

		cfg.path = nullptr;
		if (rc >= 0)
			return true;
		why.set(rc);
		why.text = o.app_error != nullptr ? o.app_error() : dtss_strerror(rc);
		if (o.app_reason != nullptr)
			why.reason = dtss_reason_code(o.app_reason());
		if (why.reason == dtss_reason_code(DTSS_REASON_STORE_OPEN))
			why.text += "; use the dtss::node that has it open, or destroy that node first";
		else if (rc == DTSS_E_BUSY)
			why.text +=
				"; if the file was shared until now, its dtssd exits 10 seconds after the last client and "
				"job; to use a file from several processes, open it as shared:PATH in all of them";
		return false;
	}

	/* A forked child may have changed its directory before it opens the store. */
	static std::string absolute(const std::string &path)
	{
		std::vector<char> directory(4096);

		if (path.empty() || path[0] == '/' || is_address(path) ||
		    getcwd(directory.data(), directory.size()) == nullptr)
			return path;
		return directory.data() + ("/" + path);
	}

	bool server_is_away()
	{
		struct dtss_node_info info = {};

		dtss_node_info(node_, &info);
		return info.state == DTSS_NODE_RECOVERING;
	}

	bool out_of_time() const
	{
		return stopped_ && clock::now() >= give_up_at_;
	}

	void ring()
	{
		ssize_t written = due_ != 0 ? write(bell_[1], "", 1) : 0; /* A full pipe wakes the keeper too. */

		due_ = 0;
		(void)written;
	}

	/* After each call on the node: what came with it is handed out, and the keeper wakes when it sleeps for too long. */
	void settle()
	{
		dtss_answer answer;
		dtss_task_id task;

		while (!vigils_.empty() && dtss_node_completion(node_, &task) == 1)
			tell(task.v);
		while (dtss_node_answer(node_, &answer) == 1)
			hand_out(answer);
		if (dtss_node_next_ns(node_) < due_ || dtss_node_fd_serial(node_) != fd_serial_)
			ring();
	}

	void tell(std::uint64_t task)
	{
		for (vigil *v : vigils_)
			v->news = v->news || v->task == task || task == 0;
		changed_.notify_all();
	}

	void hand_out(const dtss_answer &answer)
	{
		auto found = calls_.find(answer.token);

		if (found == calls_.end())
			return;
		call *c = found->second;
		if (answer.result < 0) {
			const bool has_text = answer.problem.expected != nullptr && answer.problem.expected[0] != '\0';
			const bool is_sentence = has_text && answer.result == DTSS_E_DENIED;
			const bool is_too_old = answer.result == DTSS_E_VERSION &&
						string_of(answer.problem.field).empty();

			c->why->set(answer.result,
				    answer.problem.field != nullptr && !is_sentence ? answer.problem.field : "");
			if (answer.result == DTSS_E_CONFLICT && answer.type == DTSS_REQUEST_SUBMIT)
				c->why->conflict = answer.u.submit.conflict.v;
			c->why->reason = dtss_reason_code(dtss_node_answer_reason(node_, &answer));
			/* The text about another cell is a sentence, which may lack the outcome. */
			if (has_text && answer.result == DTSS_E_UNKNOWN && lacks_cell(*c->why))
				c->why->text =
					answer.problem.expected + ("; " + string_of(dtss_strerror(answer.result)));
			else if (has_text && !is_sentence && string_of(answer.problem.field) == DTSS_CELL_FIELD)
				c->why->text = answer.problem.expected;
			else if (has_text && is_too_old)
				c->why->text = answer.problem.expected;
			else if (has_text && is_sentence)
				c->why->text += ": " + std::string(answer.problem.expected);
			else if (has_text && is_sentence_field(string_of(answer.problem.field)))
				c->why->text = answer.problem.expected;
			else if (has_text && answer.result == DTSS_E_CONFLICT &&
				 string_of(answer.problem.field) != "key")
				c->why->text =
					string_of(answer.problem.field) + ": expected " + answer.problem.expected;
			else if (has_text)
				c->why->text += ": expected " + std::string(answer.problem.expected);
		} else if (c->take != nullptr) {
			for (std::size_t i = 0; options_.on_warning && dtss_node_answer_warning(node_, i) != nullptr;
			     i++)
				c->warnings.push_back(*dtss_node_answer_warning(node_, i));
			(*c->take)(answer);
		}
		c->done = true;
		if (c->take == nullptr)
			ring();
		else
			answered_.notify_all();
	}

	static int wait_ms(std::uint64_t due)
	{
		std::uint64_t now = dtss_now().mono_ns, ms = due > now ? (due - now - 1) / 1000000 + 1 : 0;

		return ms < 60000 ? static_cast<int>(ms) : 60000;
	}

	/* A worker that waits for an upgrade of its scheduler gets no error from any call, so it would be silent. */
	void warn_of_release()
	{
		char text[1024];

		if (dtss_private_release_warning(node_, text, sizeof text) == 1)
			(void)std::fprintf(stderr, "dtss: %s\n", text);
	}

	void keep()
	{
		std::unique_lock<std::mutex> lock(mutex_);
		char rung[64];

		while (!closing_) {
			pollfd fds[2] = { { -1, POLLIN, 0 }, { bell_[0], POLLIN, 0 } };
			int rc = dtss_node_step(node_, dtss_now());

			due_ = 0;
			settle();
			warn_of_release();
			store_ends();
			work_came_.notify_one();
			/* one that has failed answers every request with its error */
			due_ = rc < 0 ? dtss_now().mono_ns + 100000000 : dtss_node_next_ns(node_);
			fd_serial_ = dtss_node_fd_serial(node_);
			fds[0].fd = dtss_node_fd(node_);
			const int ms = ends_.empty() ? wait_ms(due_) : std::min(wait_ms(due_), 100);

			lock.unlock();
			(void)poll(fds, 2, ms);
			while (read(bell_[0], rung, sizeof rung) > 0)
				;
			lock.lock();
		}
	}

	void end_work(const problem &why)
	{
		if (!stopped_) {
			failed_ = why;
			give_up_at_ = clock::now() + stop_wait_;
		}
		stopped_ = true;
		(void)dtss_node_slots(node_, dtss_now(), 0);
		settle();
		for (vigil *v : vigils_)
			v->news = true;
		changed_.notify_all();
		work_came_.notify_all();
		answered_.notify_all();
		ended_.notify_all();
	}

	void join_workers()
	{
		std::lock_guard<std::mutex> joining(join_mutex_);
		std::vector<std::thread> workers;

		{
			std::lock_guard<std::mutex> lock(mutex_);

			workers.swap(workers_);
		}
		if (workers.empty())
			return;
		for (std::thread &t : workers)
			t.join();
		give_back();
	}

	void work_on(const std::function<void(attempt &)> &handler, const sigset_t &mask);

	std::mutex mutex_; /* whoever calls the node holds it */
	std::condition_variable answered_, changed_, work_came_, stored_, ended_;
	dtss_node *node_;
	int bell_[2];
	std::uint64_t fd_serial_; /* the keeper sleeps on that descriptor, */
	std::uint64_t due_;       /* and until then */
	bool closing_;
	std::atomic<bool> stopped_;   /* It changes under the lock, but the other nodes of a handler read it too. */
	std::vector<attempt *> ends_; /* These are owned, and wait until their outcomes are stored. */
	unsigned working_;
	std::chrono::milliseconds stop_wait_{};
	clock::time_point give_up_at_; /* once it is stopped */
	std::uint64_t token_ = 0;
	std::map<std::uint64_t, call *> calls_; /* that are waited for, by token */
	std::vector<vigil *> vigils_;
	problem failed_;
	std::thread keeper_;
	std::vector<std::thread> workers_;
	std::mutex join_mutex_; /* Several threads may wait for the workers. It is taken before mutex_. */
	std::multiset<std::uint64_t> running_; /* the tasks of the running handlers */
	std::set<std::string> names_;          /* the task names that have a handler */
	bool any_name_ = false;                /* A single function handles all names. */
	bool stuck_ = false;                   /* See set_stuck(). */
	bool abandoned_ = false;               /* A handler has destroyed the node. */
	const pid_t pid_ = getpid();
	std::string path_; /* empty if it cannot be opened again: the scheduler is in this process */
	options options_;
	std::atomic<core *> child_{ nullptr }; /* in a forked child, the core that replaces this one */
};

} /* namespace detail */

/* What a handler works on. */
class attempt : public detail::declinable<attempt>
{
      public:
	std::uint64_t task() const
	{
		return task_;
	}
	std::uint32_t number() const /* from 1 */
	{
		return number_;
	}
	/* Grows with every attempt of every task: what is worked on can refuse one that comes too late. */
	std::uint64_t fence() const
	{
		return fence_;
	}
	const dtss_task_spec &spec() const
	{
		return *spec_;
	}
	std::string name() const
	{
		return spec_->name != nullptr ? spec_->name : "";
	}
	/* References to other tasks are replaced by their results; see task::input(). */
	std::string payload() const
	{
		return payload_;
	}
	/* The results that replaced the references, in the order of the payload. */
	const std::vector<std::string> &inputs() const
	{
		return inputs_;
	}
	/* The results of the task's dependencies, in the order of task::after. This also works after stop(). */
	std::vector<std::string> dependency_results(problem &why);
#ifdef DTSS_EXCEPTIONS
	std::vector<std::string> dependency_results();
#endif
	pairs headers() const
	{
		return detail::pairs_of(spec_->headers, spec_->header_count);
	}
	/* Reports how far the attempt is, without waiting and without a commit. total 0: unknown. A long message is cut off. */
	void progress(std::uint64_t done, std::uint64_t total, std::string message, problem &why)
	{
		std::size_t len = std::min<std::size_t>(message.size(), DTSS_PROGRESS_MESSAGE_LEN_MAX);

		while (len > 0 && (message[len] & 0xc0) == 0x80) /* Do not split a UTF-8 character. */
			len--;
		message.resize(len);
		int rc = core_.is_parents() ? DTSS_E_FORKED : core_.progress(fence_, { done, total, message.c_str() });

		why = problem();
		if (rc < 0 && rc != DTSS_E_NOT_FOUND) /* The attempt has lost its lease, which stopping() reports. */
			why.set(rc, "progress " + std::to_string(done) + " of " + std::to_string(total));
	}
#ifdef DTSS_EXCEPTIONS
	void progress(std::uint64_t done, std::uint64_t total = 0, const std::string &message = std::string())
	{
		problem why;

		progress(done, total, message, why);
		if (why)
			throw error(why);
	}
#endif
	/* Like dtss_job_warn(). Returns false if the reason is no warning, or if the attempt already has four others. */
	bool warn(std::uint32_t reason, const std::string &detail = std::string())
	{
		std::lock_guard<std::mutex> lock(steps_mutex_);

		if (dtss_warning_bit(reason) != 0 && warnings_.size() < DTSS_OUTCOME_WARNINGS_MAX)
			warnings_.emplace(reason, detail);
		return warnings_.count(reason) != 0;
	}
	/* As options.token of another node, it acts for the task's owner until this attempt ends; "": no tokens are in use. */
	std::string token() const
	{
		return core_.is_parents() ? std::string() : core_.token(fence_);
	}
	/* To be asked from time to time: true when the task was cancelled or has run into its timeout. */
	bool stopping() const
	{
		return core_.is_parents() || core_.stopping(fence_);
	}
	/* What f returns, a string: it is called unless an earlier attempt of this task has done a step of that name, and recorded
	 * before this returns. A step that f calls is stored as "name/inner". A repeated name fails the task without further
	 * attempts, unless the earlier call has failed. DTSS_E_FENCED: stopping() is true, so f was not called. See dtss_steps(7). */
	template <class F> std::string step(const std::string &name, F f, problem &why)
	{
		detail::step_scope scope(this, name);
		std::string value;
		int rc;

		why = problem();
		if (core_.is_parents()) {
			why.set(DTSS_E_FORKED, "step " + scope.name);
			return value;
		}
		if (!claim(scope.name, scope.parent)) {
			refuse_repeated(scope.name, why);
			return value;
		}
		name_guard guard = { *this, scope.name, false };

		rc = resume(scope.name, name, value);
		if (rc == 0 && stopping()) {
			why.set(DTSS_E_FENCED);
			why.text = "step \"" + scope.name +
				   "\" was not started: the task was cancelled, has timed out or has lost its lease";
			return value;
		}
		if (rc == 0) {
			value = f();
			rc = record(scope.name, value);
			if (rc == DTSS_E_TOO_BIG) {
				refuse_large(scope.name, value.size(), why);
				return value;
			}
		}
		if (dtss_error_is_outage(rc))
			outage_ = true;
		if (rc < 0)
			why.set(rc, "step " + scope.name);
		guard.has_succeeded = rc >= 0;
		return value;
	}
#ifdef DTSS_EXCEPTIONS
	template <class F> std::string step(const std::string &name, F f)
	{
		problem why;
		std::string value = step(name, f, why);

		if (why)
			throw error(why);
		return value;
	}
#endif
	/* What it leaves for others, at most DTSS_RESULT_LEN_MAX bytes; what a handler returns is the same. */
	void result(std::string bytes)
	{
		result_ = std::move(bytes);
		has_result_ = true;
	}
	/* It did not succeed, and is tried again if its task has attempts left; so it is when the handler throws. */
	void fail(std::string why, int exit_code = 1)
	{
		failure_ = std::move(why);
		exit_code_ = exit_code;
		control_ = DTSS_CONTROL_NONE;
		delay_ms_ = 0;
	}
	/* The task fails without further attempts. */
	void fatal(std::string why)
	{
		control(std::move(why), DTSS_CONTROL_FATAL, std::chrono::milliseconds(0));
	}
	/* The attempt fails. If the task has attempts left, the next one starts after this delay instead of the backoff. */
	void retry(std::chrono::milliseconds after, std::string why = "the task asked for a retry")
	{
		control(std::move(why), DTSS_CONTROL_RETRY, after);
	}
	/* The task runs again after this delay, and the attempt does not count. */
	void snooze(std::chrono::milliseconds after)
	{
		control("snoozed for " + std::to_string(after.count()) + " ms", DTSS_CONTROL_SNOOZE, after);
	}
	/* For middleware: whether the handler has called fail(), fatal() or retry(). */
	bool failed() const
	{
		return exit_code_ != 0 && control_ != DTSS_CONTROL_SNOOZE;
	}

      private:
	friend class detail::core;
	friend class node;

	attempt(detail::core &core, const dtss_work &work)
	    : core_(core), task_(work.task.v), fence_(work.fence), number_(work.attempt), spec_(nullptr),
	      has_result_(false), exit_code_(0)
	{
		bytes_.resize(dtss_spec_encode(work.spec, nullptr, 0));
		(void)dtss_spec_encode(work.spec, bytes_.data(), bytes_.size());
		if (dtss_spec_decode(bytes_.data(), bytes_.size(), dtss_mem_libc(), &spec_) < 0)
			std::terminate(); /* no memory, as for the line before */
		payload_.assign(static_cast<const char *>(spec_->payload), spec_->payload_len);
	}
	~attempt()
	{
		dtss_spec_free(spec_, dtss_mem_libc());
	}
	attempt(const attempt &) = delete;
	attempt &operator=(const attempt &) = delete;

	void control(std::string why, dtss_control decision, std::chrono::milliseconds after)
	{
		if (after.count() < 0 || static_cast<std::uint64_t>(after.count()) > DTSS_DURATION_MS_MAX)
			return fail("a delay of " + std::to_string(after.count()) + " ms: expected 0 to " +
				    std::to_string(DTSS_DURATION_MS_MAX));
		fail(std::move(why));
		control_ = decision;
		delay_ms_ = static_cast<std::uint64_t>(after.count());
	}

	void run(const std::function<void(attempt &)> &handler)
	{
#ifdef DTSS_EXCEPTIONS
		try {
			handler(*this);
		} catch (const dtss::fatal &e) {
			fatal(e.what());
		} catch (const dtss::retry &e) {
			retry(e.after, e.what());
		} catch (const dtss::snooze &e) {
			snooze(e.after);
		} catch (const error &e) {
			interrupted_ = interrupted_ ||
				       e.code() == DTSS_E_CLOSED; /* Another thread may have done the waiting. */
			fail(e.what());
		} catch (const std::exception &e) {
			fail(e.what());
		} catch (...) {
			fail("the handler threw an exception that is not a std::exception");
		}
#else
		handler(*this);
#endif
		if (!refusal_.empty())
			fatal(refusal_);
		if (has_unrecorded_step_ && failed() && control_ == DTSS_CONTROL_NONE)
			control_ = DTSS_CONTROL_FATAL; /* A retry would repeat the step's work. */
	}

	/* Spans one request for a step or an input. If it takes a second, an outage has used up part of the timeout. */
	class stall_watch
	{
	      public:
		explicit stall_watch(attempt &a)
		    : a_(a), stall_ns_(a.spec_->timeout_ms == 0 || a.core_.is_parents() || a.core_.timed_out(a.fence_) ?
					       DTSS_NEVER :
					       dtss_now().mono_ns + 1000000000)
		{
		}
		~stall_watch()
		{
			if (dtss_now().mono_ns >= stall_ns_)
				a_.stalled_ = true;
		}

	      private:
		attempt &a_;
		const std::uint64_t stall_ns_;
	};

	/* With book_mutex_. Reads the stored steps, unless they are known. */
	int read_book()
	{
		dtss_request request = dtss_request();
		auto take = [this](const dtss_answer &answer) {
			book_.assign(static_cast<const char *>(answer.u.log.data), answer.u.log.len);
			book_stored_ = answer.u.log.ended ? 0 : book_.size(); /* An earlier attempt has ended. */
			book_is_known_ = true;
		};

		request.type = DTSS_REQUEST_LOG_READ;
		request.u.log_read.task.v = task_;
		request.u.log_read.chunk.stream = DTSS_LOG_STEPS;
		request.u.log_read.chunk.len = DTSS_STEPS_BYTES_MAX;
		return book_is_known_ ? 0 : core_.surely(request, take);
	}

	/* With book_mutex_. Returns 1 and the value if the step is complete, 0 if it is not, or an error. */
	int find_step(const std::string &name, std::string &value)
	{
		int rc = read_book();
		dtss_step found;

		for (std::size_t at = 0, used = 0; rc >= 0 && at < book_.size(); at += used) {
			rc = dtss_step_decode(book_.data() + at, book_.size() - at, &found, &used);
			if (rc >= 0 && std::strcmp(found.name, name.c_str()) == 0) {
				value.assign(static_cast<const char *>(found.value), found.value_len);
				return 1;
			}
		}
		return rc;
	}

	/* Stores a step, unless it is complete already. dtss_node_record() would hold the core's lock while it waits. */
	int append_step(const std::string &name, const std::string &value)
	{
		const dtss_step added = { name.c_str(), value.data(), value.size() };
		std::lock_guard<std::mutex> lock(book_mutex_);
		std::string bytes;

		if (added.name[0] == '\0' || std::strlen(added.name) > DTSS_NAME_LEN_MAX)
			return DTSS_E_INVALID;
		if (value.size() > DTSS_STEP_VALUE_LEN_MAX)
			return DTSS_E_TOO_BIG;
		int rc = find_step(name, bytes);

		if (rc != 0)
			return std::min(rc, 0);
		bytes.resize(dtss_step_encode(&added, nullptr, 0));
		if (book_.size() + bytes.size() > DTSS_STEPS_BYTES_MAX)
			return DTSS_E_TOO_BIG;
		(void)dtss_step_encode(&added, &bytes[0], bytes.size());
		book_ += bytes;
		bytes = book_.substr(book_stored_);
		dtss_request request = append_request(DTSS_LOG_STEPS, book_stored_, bytes);

		rc = core_.surely(request, detail::ignore);
		book_stored_ = book_.size();
		book_is_known_ = rc == 0; /* A failed append may have been stored, so the steps are read again. */
		return rc;
	}

	int recall(const std::string &name, std::string &value)
	{
		const stall_watch watch(*this);
		std::lock_guard<std::mutex> lock(book_mutex_);

		return find_step(name, value);
	}

	/* This step is recorded first. data 0.2: it is missing, and the names of steps lack those of the enclosing steps. */
	static const char *scoped_mark()
	{
		return "dtss:scoped";
	}

	int record(const std::string &name, const std::string &value)
	{
		const stall_watch watch(*this);
		const int rc = name == scoped_mark() ? 0 : append_step(scoped_mark(), "");

		return rc < 0 ? rc : append_step(name, value);
	}

	/* Like recall(). data 0.2: a value that is stored under a nested step's own name goes to the first step that asks. */
	int resume(const std::string &full, const std::string &name, std::string &value)
	{
		int rc = recall(scoped_mark(), value);

		if (rc == 0)
			unscoped_ = true;
		if (rc >= 0)
			rc = recall(full, value);
		if (rc != 0 || full == name || !unscoped_)
			return rc;
		rc = recall(name, value);
		if (rc != 1)
			return rc;
		if (!claim(name, std::string()))
			return 0;
		rc = record(full, value);
		return rc < 0 ? rc : 1;
	}

	/* Marks the name of a step as used. Returns false if it is in use already. */
	bool claim(const std::string &name, const std::string &parent)
	{
		std::lock_guard<std::mutex> lock(steps_mutex_);

		return parents_.emplace(name, parent).second;
	}

	/* Lets the handler call a failed step again, and with it the steps that it has called. */
	void release(const std::string &name)
	{
		std::lock_guard<std::mutex> lock(steps_mutex_);
		std::vector<std::string> names = { name };

		for (std::size_t at = 0; at < names.size(); at++) {
			parents_.erase(names[at]);
			for (const auto &each : parents_)
				if (!each.second.empty() && each.second == names[at])
					names.push_back(each.first);
		}
	}

	/* Releases the name of a step that fails, also if it throws. */
	struct name_guard {
		attempt &owner;
		const std::string &name;
		bool has_succeeded;

		~name_guard()
		{
			if (!has_succeeded)
				owner.release(name);
		}
	};

	/* Sets the error of a repeated step name. It fails the task, even if the handler ignores it. */
	void refuse_repeated(const std::string &name, problem &why)
	{
		std::lock_guard<std::mutex> lock(steps_mutex_);

		why.set(DTSS_E_STATE);
		why.text = refusal_ = "step \"" + name +
				      "\" was already called in this attempt, and a name has only one stored result; "
				      "give each call its own name, for example by including its arguments";
	}

	/* Sets the error of a step that has done its work. A task's error is cut off, so the problem follows the fix. */
	void refuse_large(const std::string &name, std::size_t size, problem &why)
	{
		has_unrecorded_step_ = true;
		why.set(DTSS_E_TOO_BIG);
		why.text = "a step has run, and a retry runs it again; ";
		if (size > DTSS_STEP_VALUE_LEN_MAX)
			why.text += "return less, such as an ID: the limit is " +
				    std::to_string(DTSS_STEP_VALUE_LEN_MAX) + " bytes, but there are " +
				    std::to_string(size);
		else
			why.text += "return smaller values, or split the task: its steps exceed their total limit";
		why.text += " in step \"" + name + "\"";
	}

	dtss_request append_request(std::uint32_t stream, std::uint64_t offset, const std::string &data) const
	{
		dtss_request request = dtss_request();

		request.type = DTSS_REQUEST_LOG_APPEND;
		request.u.log_append.task.v = task_;
		request.u.log_append.chunk.fence = fence_;
		request.u.log_append.chunk.stream = stream;
		request.u.log_append.chunk.offset = offset;
		request.u.log_append.chunk.data = data.data();
		request.u.log_append.chunk.len = data.size();
		return request;
	}

	/* With the core's lock. Decides the outcome, once the result is stored or is not needed. cause is EXIT or RELEASED. */
	void conclude(dtss_node *node, dtss_cause cause)
	{
		const bool has_succeeded = cause == DTSS_CAUSE_EXIT && exit_code_ == 0 && !declined_ && !stalled_;
		dtss_attempt_facts facts = dtss_attempt_facts();
		dtss_typed_outcome outcome = dtss_typed_outcome();

		if (declined_)
			failure_ = "no handler for task name \"" + name() + "\"";
		failure_.resize(std::min<std::size_t>(failure_.size(), DTSS_DETAIL_LEN_MAX));
		facts.size = sizeof facts;
		facts.cause = cause;
		facts.exit_code = exit_code_;
		facts.message = detail::text(failure_);
		facts.delay_ms = delay_ms_;
		facts.control = control_;
		/* Only the node knows the real cause of a stop, and substitutes it. It also decides whether a success stands. */
		if (!has_succeeded && dtss_node_stopping(node, fence_) != 0)
			facts.stop = outage_ || stalled_ ? DTSS_CAUSE_TIMEOUT : DTSS_CAUSE_CANCEL;
		facts.outage = outage_ ? DTSS_CIRCUMSTANCE_TRANSIENT : DTSS_CIRCUMSTANCE_NONE;
		facts.has_stalled = stalled_;
		facts.is_declined = declined_;
		/* number() counts an interrupted attempt. */
		facts.is_interrupted = facts.is_aborted = facts.keeps_record = interrupted_;
		outcome.size = sizeof outcome;
		(void)dtss_attempt_classify(&facts, &outcome);
		for (const auto &warning : warnings_)
			outcome.warnings[outcome.warning_count++] = { warning.first, warning.second.c_str() };
		(void)dtss_outcome_pack(&outcome, &packed_, detail_);
	}

	detail::core &core_;
	std::uint64_t task_, fence_;
	std::uint32_t number_;
	std::vector<unsigned char> bytes_;
	dtss_task_spec *spec_;
	std::string payload_;
	std::vector<std::string> inputs_;
	std::string result_;
	bool has_result_;
	std::string failure_;
	int exit_code_;
	dtss_control control_ = DTSS_CONTROL_NONE;
	std::uint64_t delay_ms_ = 0;
	bool interrupted_ = false;                       /* stop() has ended one of the handler's waits. */
	std::atomic<bool> outage_{ false };              /* An outage has made one of the handler's calls fail. */
	std::atomic<bool> stalled_{ false };             /* An outage has delayed a step or an input. */
	std::atomic<bool> unscoped_{ false };            /* data 0.2: the recorded steps have no enclosing names. */
	std::atomic<bool> has_unrecorded_step_{ false }; /* A step has run, but its value is too large. */
	std::mutex steps_mutex_;                         /* protects the next three */
	std::map<std::uint32_t, std::string> warnings_;  /* the detail of each reason */
	std::map<std::string, std::string> parents_; /* the enclosing step of each step that runs or has succeeded */
	std::string refusal_;                        /* the error of a repeated step name */
	std::mutex book_mutex_;                      /* protects the next three, and is taken before the core's lock */
	std::string book_;                           /* the completed steps of this and earlier attempts, encoded */
	std::size_t book_stored_ = 0;                /* the bytes of those that this attempt has stored */
	bool book_is_known_ = false;
	/* The core uses the rest under its lock, after the handler has returned. */
	problem append_error_;
	detail::call append_ = { nullptr, &append_error_, false, {} };
	std::uint64_t append_token_ = 0, append_at_ns_ = 0, append_until_ns_ = 0;
	dtss_outcome packed_ = dtss_outcome(); /* It has no cause before conclude(). */
	char detail_[DTSS_DETAIL_LEN_MAX + 1];
};

namespace detail
{

inline bool core::in_handler() const
{
	return current_attempt() != nullptr && &current_attempt()->core_ == this;
}

/* Returns the node whose handler the calling thread runs, if that node uses the store at this path; or nullptr. */
inline const core *core::calling_worker(const std::string &path)
{
	const attempt *a = current_attempt();

	return a != nullptr && !path.empty() && path == a->core_.path() ? &a->core_ : nullptr;
}

inline std::uint64_t core::handler_task() const
{
	return in_handler() ? current_attempt()->task() : 0;
}

inline void core::interrupt_handler()
{
	if (in_handler())
		current_attempt()->interrupted_ = true;
}

/* An outage of another store is an ordinary failure of the task. */
inline void core::note_outage() const
{
	if (in_handler() || calling_worker(path_) != nullptr)
		current_attempt()->outage_ = true;
}

/* With the lock. Takes ownership of the attempt, and stores its outcome in the background, so that its thread can go on. */
inline void core::finish(attempt *a)
{
	(void)dtss_private_work_done(node_, a->fence_, 0);
	give_up_at_ = clock::now() + stop_wait_;
	a->append_until_ns_ = dtss_now().mono_ns + UINT64_C(1000000) * DTSS_OUTAGE_MS_MAX;
	a->interrupted_ = a->interrupted_ &&
			  stopped_; /* Even without a failure, the handler may have returned early. */
	a->stalled_ = a->stalled_ && dtss_private_timed_out(node_, a->fence_) != 0;
	if (!a->has_result_ || a->exit_code_ != 0 || a->declined_ || a->stalled_ || a->interrupted_)
		a->conclude(node_, DTSS_CAUSE_EXIT);
	if (!store_end(a))
		ends_.push_back(a);
}

/* Returns true once the result is stored or finally rejected. During an outage, it sends the result again every 250 ms. */
inline bool core::store_result(attempt &a)
{
	const std::uint64_t now = dtss_now().mono_ns;
	problem &why = a.append_error_;

	if (now >= a.append_at_ns_) {
		dtss_request request = a.append_request(DTSS_LOG_RESULT, 0, a.result_);

		why = problem();
		calls_.erase(a.append_token_);
		send(request, a.append_);
		a.append_token_ = request.token;
		a.append_at_ns_ = DTSS_NEVER;
	}
	if (!a.append_.done)
		return false;
	if (dtss_error_is_temporary(why.code) && now < a.append_until_ns_) {
		a.append_at_ns_ = std::min(a.append_at_ns_, now + 250000000);
		return false;
	}
	a.outage_ = why.code == DTSS_E_CONFLICT && why.reason == "store_full";
	if (why.code == DTSS_E_TOO_BIG && why.reason == "store_full")
		a.fatal("the result could not be stored: " + why.text);
	else if (why && why.code != DTSS_E_FENCED) /* If it is fenced, the outcome will be rejected too. */
		a.fail("the result could not be stored: " + why.text);
	return true;
}

/* Deletes the attempt and returns true once its outcome is stored or rejected, or a stop has run out of time. */
inline bool core::store_end(attempt *a)
{
	if (a->packed_.cause == DTSS_CAUSE_NONE) {
		const bool answered = store_result(*a);

		if (!answered && !out_of_time())
			return false;
		calls_.erase(a->append_token_);
		a->outage_ = a->outage_ && answered;
		a->conclude(node_, answered ? DTSS_CAUSE_EXIT : DTSS_CAUSE_RELEASED);
	}
	const int rc = dtss_node_end(node_, dtss_now(), a->fence_, &a->packed_);

	settle();
	if ((rc == DTSS_E_AGAIN || rc == DTSS_E_UNKNOWN || rc == DTSS_E_NOMEM) && !out_of_time())
		return false;
	running_.erase(running_.find(a->task_));
	delete a;
	return true;
}

/* Releases the attempts that have not started, so that nobody waits for their leases, and waits for all outcomes. */
inline void core::give_back()
{
	std::unique_lock<std::mutex> lock(mutex_);
	dtss_work work;

	for (;;) {
		while (dtss_node_take(node_, dtss_now(), &work) == 1) {
			if (!work.stop) {
				ends_.push_back(new attempt(*this, work));
				ends_.back()->conclude(node_, DTSS_CAUSE_RELEASED);
				running_.insert(work.task.v);
			}
			settle();
		}
		settle();
		store_ends();
		if (ends_.empty() || !stopped_)
			return;
		ring();
		stored_.wait(lock);
	}
}

/* The thread blocks all signals, but a handler gets the mask of work()'s caller, because its subprocesses inherit the mask. */
inline void core::work_on(const std::function<void(attempt &)> &handler, const sigset_t &mask)
{
	std::unique_lock<std::mutex> lock(mutex_);

	while (!stopped_ && !abandoned_) {
		dtss_work work;
		int rc = dtss_node_take(node_, dtss_now(), &work);

		if (rc == 1 && !work.stop) {                    /* who works on what is to be stopped asks by himself */
			attempt &a = *new attempt(*this, work); /* its specification is gone after the next call */

			settle();
			work_came_.notify_one(); /* there may be more */
			running_.insert(a.task());
			lock.unlock();
			{
				signal_mask callers(&mask);

				current_attempt() = &a;
				a.run(handler);
				if (is_parents()) /* The handler has forked, and has returned in the child too. */
					std::exit(a.exit_code_);
				current_attempt() = nullptr;
			}
			lock.lock();
			finish(&a);
			continue;
		}
		settle();
		store_ends(); /* Taking may have read the response to one. */
		if (rc < 0 && rc != DTSS_E_NOMEM) {
			problem why;

			why.set(rc);
			end_work(why);
		} else if (rc != 1) {
			work_came_.wait(lock);
		}
	}
	working_--;
}

inline void core::work(unsigned threads, const handlers *names, const std::function<void(attempt &)> &handler)
{
	std::lock_guard<std::mutex> lock(mutex_);
	signal_mask blocked;
	const sigset_t mask = blocked.before;

	if (working_ == 0)
		names_.clear();
	any_name_ = names == nullptr || (any_name_ && working_ > 0);
	if (names != nullptr)
		for (const auto &named : *names)
			names_.insert(named.first);
	stopped_ = false;
	set_stuck(false);
	(void)dtss_node_slots(node_, dtss_now(), working_ += threads);
	settle();
	for (unsigned i = 0; i < threads; i++)
		workers_.emplace_back([this, handler, mask] { work_on(handler, mask); });
}

inline void call_through(const chain<middleware> *link, attempt &a, const std::function<void(attempt &)> &handler)
{
	if (link == nullptr)
		handler(a);
	else
		link->value(a, [&] { call_through(link->next.load(), a, handler); });
}

/* Returns the W3C trace context of the running handler or, outside a handler, of the environment. */
inline pairs trace_context()
{
	const pairs all = current_attempt() != nullptr ? current_attempt()->headers() : pairs();
	auto get = [&all](const char *header, const char *variable) {
		if (current_attempt() == nullptr)
			return string_of(std::getenv(variable));
		return all.count(header) != 0 ? all.at(header) : std::string();
	};
	const std::string parent = get("traceparent", "TRACEPARENT");

	if (!is_traceparent(parent))
		return pairs();
	pairs context = { { "traceparent", parent }, { "tracestate", get("tracestate", "TRACESTATE") } };

	if (context["tracestate"].empty())
		context.erase("tracestate");
	return context;
}

/* A handler that returns something leaves it as the result. */
template <class F> void call_handler(F &f, attempt &a, std::true_type)
{
	f(a);
}
template <class F> void call_handler(F &f, attempt &a, std::false_type)
{
	a.result(f(a));
}

} /* namespace detail */

/* The attempt whose handler the calling thread is running, or nullptr. A logger can use it to add the task's ID. */
inline attempt *current()
{
	return detail::current_attempt();
}

#ifdef DTSS_EXCEPTIONS
namespace detail
{

template <class... None> typename std::enable_if<sizeof...(None) == 0, bool>::type is_one_of(const std::exception &)
{
	return false;
}
template <class E, class... Others> bool is_one_of(const std::exception &e)
{
	return dynamic_cast<const E *>(&e) != nullptr || is_one_of<Others...>(e);
}

} /* namespace detail */

/* Middleware that retries only these exception types. Any other exception fails the task without further attempts. */
template <class... E> middleware retry_on()
{
	return [](attempt &a, const std::function<void()> &proceed) {
		try {
			proceed();
		} catch (const std::exception &e) {
			if (detail::is_one_of<E..., retry, snooze>(e) ||
			    (detail::is_one_of<error>(e) &&
			     (static_cast<const error &>(e).code() == DTSS_E_CLOSED ||
			      dtss_error_is_outage(static_cast<const error &>(e).code()))))
				throw;
			a.fatal(e.what());
		} catch (...) {
			a.fatal("the handler threw an exception that is not a std::exception");
		}
	};
}
#endif

inline node open(const char *path, const options &o, problem &why);

/* Tasks, and workers for them. It is moved, not copied; its end waits for the handlers that run. */
class node
{
      public:
	node() = default;
	node(node &&other) noexcept
	{
		std::swap(core_, other.core_);
	}
	node &operator=(node &&other) noexcept
	{
		node old(std::move(other));

		std::swap(core_, old.core_);
		return *this;
	}
	~node()
	{
		detail::core::destroy(core_);
	}

	/* The id of the task, which is stored from here on. */
	std::uint64_t submit(const dtss_task_spec &spec, problem &why)
	{
		return submit_task(spec, false, why);
	}
	std::uint64_t submit(const task &t, problem &why)
	{
		const pairs trace = t.headers.count("traceparent") != 0 ? pairs() : detail::trace_context();

		if (own(why) == nullptr)
			return 0;
		if (trace.empty() && core_->on_submit.next.load() == nullptr)
			return submit_checked(t, why);
		task changed = t;

		changed.headers.insert(trace.begin(), trace.end());
		for (auto *hook = core_->on_submit.next.load(); hook != nullptr; hook = hook->next.load())
			hook->value(changed);
		return submit_checked(changed, why);
	}

	/* Calls hook(dtss::task &) before each dtss::task is submitted. The hook may change the task. */
	void on_submit(std::function<void(task &)> hook)
	{
		if (core_ != nullptr)
			core_->on_submit.append(std::move(hook));
	}
	/* Wraps every handler. The middleware that is added first is the outermost. */
	void around(middleware wrapper)
	{
		if (core_ != nullptr)
			core_->around.append(std::move(wrapper));
	}

	/* Waits until the task has ended. Here and below, the ID of a task that was retried by hand stands for the newest retry. */
	outcome wait(std::uint64_t id, problem &why)
	{
		return wait_for_latest(id, why);
	}

	/* Waits until it has succeeded, and gives what it left: "" when that is nothing. DTSS_E_STATE: it did not succeed. */
	std::string result(std::uint64_t id, problem &why)
	{
		task_info end = wait_for_latest(id, why);

		return why ? std::string() : result_of(end, why);
	}

	task_info info(std::uint64_t id, problem &why)
	{
		return latest(id, why);
	}

	/* Estimates when the task starts and finishes, like dtss eta. */
	eta_info eta(std::uint64_t id, problem &why)
	{
		dtss_request request = dtss_request();
		eta_info found = eta_info();
		auto take = [&found](const dtss_answer &answer) {
			static_cast<dtss_eta &>(found) = *answer.u.eta;
			found.note = found.text;
			found.text = nullptr;
		};

		(void)latest(id, why);
		request.type = DTSS_REQUEST_ETA;
		request.u.task.v = id;
		if (!why)
			ask(request, take, why);
		return found;
	}

	/* The newest tasks that match, newest first. If why.missing_cells is set, they are the tasks of the other cells. */
	std::vector<task_info> list(const filter &f, problem &why)
	{
		dtss_request request = dtss_request();
		dtss_task_query query = dtss_task_query();
		detail::core *c = own(why);
		std::vector<task_info> found;
		std::vector<int> missing;
		auto take = [&](const dtss_answer &answer) {
			for (std::size_t i = 0; i < answer.u.list.count; i++)
				found.push_back(c->info(*answer.u.list.tasks[i], i));
			c->add_missing(missing);
			query.after = answer.u.list.next;
		};
		auto read_all = [&] {
			found.clear();
			query.after = f.before;
			do {
				query.limit = static_cast<std::uint32_t>(
					std::min<std::size_t>(f.limit - found.size(), DTSS_LIST_MAX));
				ask(request, take, why);
			} while (!why && query.after != 0 && found.size() < f.limit);
		};

		query.size = sizeof query;
		query.order = DTSS_ORDER_NEWEST;
		for (dtss_task_state state : f.states)
			query.states |= UINT32_C(1) << state;
		query.queue = detail::text(f.queue);
		query.name = detail::text(f.name);
		query.label_name = detail::text(f.label_name);
		query.label_value = detail::text(f.label_value);
		request.type = DTSS_REQUEST_FIND;
		request.u.find = &query;
		if (f.cell != -1) {
			request.cell_flags = DTSS_CELLS_ONE;
			request.cell = static_cast<std::uint32_t>(f.cell);
		}
		read_all(); /* Only a request that needs all cells reports why one is missing. */
		if (why && f.cell == -1 && detail::lacks_cell(why)) {
			const problem cause = why;

			why = problem();
			request.cell_flags = DTSS_CELLS_PARTIAL;
			read_all();
			if (!why && !missing.empty()) {
				why = cause;
				why.missing_cells = missing;
			}
		}
		return found;
	}

	/* Submits a finished task again, like dtss retry, and returns the ID of the new task. */
	std::uint64_t retry(std::uint64_t id, problem &why)
	{
		dtss_request request = dtss_request();
		auto take = [&id](const dtss_answer &answer) { id = answer.u.retry.v; };

		const std::uint64_t given = id;
		const task_info end = latest(id, why);

		if (!why && id != given && end.ok() && end.retried_by == 0) {
			why.set(DTSS_E_STATE);
			why.reason = dtss_reason_code(DTSS_REASON_TASK_SUCCEEDED);
			why.text = "task " + std::to_string(given) +
				   " has already been retried, and has succeeded as task " + std::to_string(id) +
				   "; to run it once more, retry that task";
		}
		request.type = DTSS_REQUEST_RETRY;
		request.u.task.v = id;
		if (!why)
			ask(request, take, why);
		return id;
	}

	/* The settings are those of dtss/share.h. These two functions fill in size. */
	void set_queue(dtss_queue_settings settings, problem &why)
	{
		dtss_request request = dtss_request();

		settings.size = sizeof settings;
		request.type = DTSS_REQUEST_QUEUE_SET;
		request.u.queue_settings = &settings;
		ask(request, detail::ignore, why);
	}
	void set_limit(dtss_limit_settings settings, problem &why)
	{
		dtss_request request = dtss_request();

		settings.size = sizeof settings;
		request.type = DTSS_REQUEST_LIMIT_SET;
		request.u.limit_settings = &settings;
		ask(request, detail::ignore, why);
	}
	/* No task of a paused queue starts. Running tasks continue. */
	void pause(const std::string &queue, problem &why)
	{
		set_paused(queue, 1, why);
	}
	void resume(const std::string &queue, problem &why)
	{
		set_paused(queue, 0, why);
	}

	std::vector<queue_info> queues(problem &why)
	{
		dtss_request request = dtss_request();
		std::vector<queue_info> found;
		bool more = false;
		auto take = [&](const dtss_answer &answer) {
			for (std::size_t i = 0; i < answer.u.queues.count; i++) {
				found.emplace_back();
				static_cast<dtss_queue_view &>(found.back()) = *answer.u.queues.queues[i].view;
				found.back().name = answer.u.queues.queues[i].name;
				found.back().queue = nullptr;
				std::copy_n(answer.u.queues.queues[i].tasks, DTSS_TASK_STATES, found.back().by_state);
			}
			more = answer.u.queues.more != 0;
		};

		request.type = DTSS_REQUEST_QUEUES;
		request.u.queues.limit = DTSS_LIST_MAX;
		do {
			const std::string after = found.empty() ? "" : found.back().name;

			request.u.queues.after = detail::text(after);
			ask(request, take, why);
		} while (!why && more);
		return found;
	}

	/* One queue. All counts of an unused queue are 0. */
	queue_info queue(const std::string &name, problem &why)
	{
		queue_info unused = queue_info();

		for (const queue_info &found : queues(why))
			if (found.name == name)
				return found;
		unused.name = name;
		return unused;
	}

	std::vector<schedule_info> schedules(problem &why)
	{
		dtss_request request = dtss_request();
		dtss_schedule_request page = dtss_schedule_request();
		std::vector<schedule_info> found;
		bool more = false;
		auto take = [&](const dtss_answer &answer) {
			for (std::size_t i = 0; i < answer.u.schedules.count; i++) {
				const dtss_schedule &s = *answer.u.schedules.views[i].schedule;

				found.emplace_back();
				static_cast<dtss_schedule_view &>(found.back()) = answer.u.schedules.views[i];
				found.back().schedule = nullptr;
				found.back().name = s.name;
				found.back().cron = detail::string_of(s.when);
				found.back().zone = s.zone != nullptr ? s.zone : "UTC";
				if (s.task_count == 0 && s.task != nullptr)
					found.back().task_name = detail::string_of(s.task->name);
			}
			more = answer.u.schedules.more != 0;
		};

		page.size = sizeof page;
		page.what = DTSS_SCHEDULE_LIST;
		page.limit = DTSS_LIST_MAX;
		request.type = DTSS_REQUEST_SCHEDULE;
		request.u.schedule = &page;
		do {
			page.name = found.empty() ? nullptr : found.back().name.c_str();
			ask(request, take, why);
		} while (!why && more);
		return found;
	}

	/* Deletes a finished task, but not its retries. It fails with DTSS_E_CONFLICT while another task needs it. */
	void remove(std::uint64_t id, problem &why)
	{
		dtss_request request = dtss_request();

		request.type = DTSS_REQUEST_REMOVE;
		request.u.task.v = id;
		ask(request, detail::ignore, why);
	}

	/* The concurrency and rate keys that are in use or overridden. */
	std::vector<limit_info> limits(problem &why)
	{
		dtss_request request = dtss_request();
		dtss_limit_query query = dtss_limit_query();
		std::vector<limit_info> found;
		bool more = false;
		auto take = [&](const dtss_answer &answer) {
			for (std::size_t i = 0; i < answer.u.limits.count; i++) {
				const dtss_limit_view &view = *answer.u.limits.views[i];

				found.emplace_back();
				static_cast<dtss_limit_view &>(found.back()) = view;
				found.back().name = view.key;
				found.back().owner_name = detail::string_of(view.owner);
				found.back().key = found.back().owner = nullptr;
			}
			more = answer.u.limits.more != 0;
		};

		query.size = sizeof query;
		request.type = DTSS_REQUEST_LIMITS;
		request.u.limit_query = &query;
		do {
			const limit_info last = found.empty() ? limit_info() : found.back();

			query.after_key = detail::text(last.name);
			query.after_owner = detail::text(last.owner_name);
			ask(request, take, why);
		} while (!why && more);
		return found;
	}

	void cancel(std::uint64_t id, problem &why)
	{
		dtss_request request = dtss_request();

		(void)latest(id, why);
		request.type = DTSS_REQUEST_CANCEL;
		request.u.task.v = id;
		if (!why)
			ask(request, detail::ignore, why);
		detail::explain_finished(id, why);
	}

	/* Any request of dtss_node_request(3). take sees the answer, unless it is a refusal, and calls nothing on the node. */
	void ask(dtss_request &request, const std::function<void(const dtss_answer &)> &take, problem &why)
	{
		if (detail::core *c = own(why))
			c->ask(request, take, why);
	}

	/* Starts so many threads. Each calls handler(dtss::attempt &) for one attempt after the other, and what that returns, if
	 * anything, is the result of the task. */
	template <class F> void work(unsigned threads, F handler)
	{
		typedef decltype(handler(std::declval<attempt &>())) returned;

		start(threads, nullptr, [handler](attempt &a) mutable {
			detail::call_handler(handler, a, typename std::is_void<returned>::type());
		});
	}
	void work(unsigned threads, handlers by_name)
	{
		start(threads, std::make_shared<const handlers>(by_name),
		      [by_name](attempt &a) { a.result(by_name.at(a.name())(a)); });
	}

	/* Nothing new is begun. Waits for tasks that this node is not running fail with DTSS_E_CLOSED. */
	void stop()
	{
		problem why;

		if (detail::core *c = own(why))
			c->stop();
	}

	/* Waits until somebody calls stop() and no handler runs, or until nothing more can come: another program has taken its
	 * name, or the store has failed. */
	void join(problem &why)
	{
		if (detail::core *c = own(why))
			c->join(why);
	}

#ifdef DTSS_EXCEPTIONS
	std::uint64_t submit(const dtss_task_spec &spec)
	{
		return checked([&](problem &why) { return submit(spec, why); });
	}
	std::uint64_t submit(const task &t)
	{
		return checked([&](problem &why) { return submit(t, why); });
	}
	outcome wait(std::uint64_t id)
	{
		return checked([&](problem &why) { return wait(id, why); });
	}
	std::string result(std::uint64_t id)
	{
		return checked([&](problem &why) { return result(id, why); });
	}
	task_info info(std::uint64_t id)
	{
		return checked([&](problem &why) { return info(id, why); });
	}
	eta_info eta(std::uint64_t id)
	{
		return checked([&](problem &why) { return eta(id, why); });
	}
	std::vector<task_info> list(const filter &f = filter())
	{
		return checked([&](problem &why) {
			std::vector<task_info> found = list(f, why);

			if (!why.missing_cells.empty())
				throw incomplete(why, std::move(found));
			return found;
		});
	}
	std::uint64_t retry(std::uint64_t id)
	{
		return checked([&](problem &why) { return retry(id, why); });
	}
	void set_queue(const dtss_queue_settings &settings)
	{
		checked([&](problem &why) { return set_queue(settings, why), 0; });
	}
	void set_limit(const dtss_limit_settings &settings)
	{
		checked([&](problem &why) { return set_limit(settings, why), 0; });
	}
	void pause(const std::string &queue)
	{
		checked([&](problem &why) { return pause(queue, why), 0; });
	}
	void resume(const std::string &queue)
	{
		checked([&](problem &why) { return resume(queue, why), 0; });
	}
	std::vector<queue_info> queues()
	{
		return checked([&](problem &why) { return queues(why); });
	}
	queue_info queue(const std::string &name)
	{
		return checked([&](problem &why) { return queue(name, why); });
	}
	std::vector<schedule_info> schedules()
	{
		return checked([&](problem &why) { return schedules(why); });
	}
	void remove(std::uint64_t id)
	{
		checked([&](problem &why) { return remove(id, why), 0; });
	}
	std::vector<limit_info> limits()
	{
		return checked([&](problem &why) { return limits(why); });
	}
	void cancel(std::uint64_t id)
	{
		checked([&](problem &why) { return cancel(id, why), 0; });
	}
	void ask(dtss_request &request, const std::function<void(const dtss_answer &)> &take)
	{
		checked([&](problem &why) { return ask(request, take, why), 0; });
	}
	void join()
	{
		checked([&](problem &why) { return join(why), 0; });
	}
#endif

      private:
	friend class attempt;
	friend class events;
	friend node open(const char *path, const options &o, problem &why);

#ifdef DTSS_EXCEPTIONS
	template <class F> static auto checked(F f) -> decltype(f(std::declval<problem &>()))
	{
		problem why;
		auto value = f(why);

		if (why)
			throw error(why);
		return value;
	}
#endif

	detail::core *own(problem &why)
	{
		why = problem();
		if (core_ != nullptr)
			return core_->of_this_process(why);
		why.set(DTSS_E_CLOSED, "the node is not open");
		return nullptr;
	}

	/* Unless names is null, tasks with other names are declined. They pass through no middleware. */
	void start(unsigned threads, std::shared_ptr<const handlers> names, std::function<void(attempt &)> handler)
	{
		const detail::core *root = core_;
		problem why;

		if (detail::core *c = own(why))
			c->work(threads, names.get(), [root, names, handler](attempt &a) {
				if (names && names->count(a.name()) == 0)
					a.declined_ = true;
				else if (load_inputs(a))
					detail::call_through(root->around.next.load(), a, handler);
			});
#ifdef DTSS_EXCEPTIONS
		if (why) /* Without exceptions, join() reports this error. */
			throw error(why);
#endif
	}

	/* Returns a node that may read the attempt's inputs, which a worker's own token may not. */
	static std::shared_ptr<node> reader_of(attempt &a, problem &why)
	{
		const std::string token = a.core_.path().empty() ? std::string() : a.token();
		const attempt::stall_watch watch(a);

		if (!token.empty())
			return std::make_shared<node>(open(a.core_.path().c_str(), a.core_.options_with(token), why));
		std::shared_ptr<node> borrowed(new node, [](node *n) {
			n->core_ = nullptr;
			delete n;
		});

		borrowed->core_ = &a.core_;
		return borrowed;
	}

	/* Replaces the references in the payload. If that is impossible, it fails the attempt and returns false. */
	static bool load_inputs(attempt &a)
	{
		const char *const *tags = a.spec().tags, *const *end = tags + a.spec().tag_count;
		problem why;

		if (std::find(tags, end, std::string(detail::inputs_tag())) == end)
			return true;
		const std::shared_ptr<node> reader = reader_of(a, why);
		const std::size_t size_max = 64 << 20;
		std::size_t size = a.payload_.size();
		const bool is_down = why && why.code != DTSS_E_DENIED; /* open() reports that as DTSS_E_NOT_FOUND. */
		const bool is_json = detail::json_scanner::is_json(a.payload_);

		a.payload_ = detail::replace_references(a.payload_, [&](std::uint64_t id, bool whole) {
			if (size > size_max)
				return std::string();
			const attempt::stall_watch watch(a);
			const task_info input = why ? task_info() : reader->input_of(a.spec(), id, why);

			a.inputs_.push_back(why ? std::string() : reader->result_of(input, why));
			const std::string &result = a.inputs_.back();

			if (detail::packed::is_lost_result(result))
				why.set(DTSS_E_STATE, result.substr(1, result.find_first_of("\n\t") - 1));
			std::string text = detail::replacement(a.inputs_.back(), whole, is_json);

			size += text.size();
			if (why && a.failure_.empty())
				a.failure_ = "cannot read the result of task " + std::to_string(id) +
					     ", which is an input: " + why.text;
			return text;
		});
		if (size > size_max)
			a.fatal("the results that are inputs of this task exceed " + std::to_string(size_max) +
				" bytes in total");
		else if (!is_down &&
			 (why.code == DTSS_E_NOT_FOUND || why.code == DTSS_E_STATE || why.code == DTSS_E_DENIED))
			a.fatal(a.failure_);
		else if (why)
			a.fail(a.failure_);
		a.outage_ = static_cast<bool>(why);
		return !a.failed() && !(a.stalled_ && a.stopping());
	}

	/* Like latest(), but goes on to the newest successful try. */
	task_info newest_success(std::uint64_t id, problem &why)
	{
		task_info found = latest(id, why);

		for (task_info later = found; !why && later.retried_by != 0;) {
			later = get(later.retried_by, why);
			if (!why && later.ok())
				found = later;
			if (why.code == DTSS_E_NOT_FOUND) { /* The retry has been removed. */
				why = problem();
				break;
			}
		}
		return found;
	}

	/* If an input failed, was retried and was then removed, only the dependencies of spec lead to its retry. */
	task_info input_of(const dtss_task_spec &spec, std::uint64_t id, problem &why)
	{
		const task_info found = newest_success(id, why);

		for (std::size_t i = 0; why.code == DTSS_E_NOT_FOUND && i < spec.after_count; i++) {
			const std::uint64_t newest = spec.after[i].task.v;
			std::uint64_t earlier = newest;
			problem removed;

			while (earlier > id)
				earlier = get(earlier, removed).retry_of;
			if (dtss_error_is_outage(removed.code))
				why = removed;
			if (earlier == id && newest != id)
				return newest_success(newest, why);
		}
		return found;
	}

	std::string result_of(const task_info &end, problem &why)
	{
		dtss_request request = dtss_request();
		std::string bytes;
		auto take = [&bytes](const dtss_answer &answer) {
			bytes.assign(static_cast<const char *>(answer.u.log.data), answer.u.log.len);
		};

		if (!end.ok()) {
			why.set(DTSS_E_STATE);
			why.text = "task " + std::to_string(end.id) + ": " + dtss_task_state_name(end.state) +
				   (end.dependency != 0 ? ": " + failed_dependency(end.dependency) : reason_of(end));
			return bytes;
		}
		request.type = DTSS_REQUEST_LOG_READ;
		request.u.log_read.task.v = end.id;
		request.u.log_read.chunk.stream = DTSS_LOG_RESULT;
		request.u.log_read.chunk.len = DTSS_RESULT_LEN_MAX;
		ask(request, take, why);
		if (why.code == DTSS_E_NOT_FOUND)
			why = problem();
		return detail::without_zones(bytes);
	}

	/* The text after the state. */
	static std::string reason_of(const task_info &end)
	{
		const std::string detail = end.detail.empty() ? "" : ": " + end.detail;

		if (end.reason == DTSS_REASON_EXIT && end.detail.empty())
			return ": exit " + std::to_string(end.exit_code);
		if (end.reason == DTSS_REASON_EXIT || end.reason == DTSS_REASON_CANCEL ||
		    end.reason == DTSS_REASON_SUCCEEDED)
			return detail;
		return std::string(": ") + dtss_reason_text(end.reason) +
		       (end.state != DTSS_TASK_SKIPPED ? detail : "");
	}

	std::string failed_dependency(std::uint64_t id)
	{
		problem why;
		const task_info cause = get(id, why);
		const std::string start = "its dependency task " + std::to_string(id);

		if (why) /* It may have been removed. */
			return start + " did not succeed";
		return start + " (" + cause.name + ") " + dtss_task_state_name(cause.state) + reason_of(cause);
	}

	/* Returns the attempt whose handler the calling thread runs, if its task is in the store of c; otherwise nullptr. */
	static const attempt *calling_attempt(const detail::core &c)
	{
		const attempt *a = current();

		if (a == nullptr || a->core_.is_parents())
			return nullptr;
		return &a->core_ == &c || (!c.path().empty() && c.path() == a->core_.path()) ? a : nullptr;
	}

	/* Fails if the calling handler holds a limit that the awaited task or one of its dependencies needs. */
	void check_wait(detail::core &c, std::uint64_t awaited, problem &why)
	{
		const attempt *a = calling_attempt(c);
		dtss_request request = dtss_request();
		problem ignored; /* The wait itself reports errors. */
		auto take = [&why](const dtss_answer &answer) {
			if (answer.u.wait_check.conflict != nullptr) {
				why.set(DTSS_E_STATE);
				why.text = answer.u.wait_check.conflict;
			}
		};

		if (a == nullptr)
			return;
		request.type = DTSS_REQUEST_WAIT_CHECK;
		request.u.wait_check.task.v = awaited;
		request.u.wait_check.waiter.v = a->task();
		request.u.wait_check.fence = a->fence();
		ask(request, take, ignored);
	}

	void set_paused(const std::string &queue, std::uint64_t paused, problem &why)
	{
		dtss_queue_settings settings = dtss_queue_settings();

		settings.queue = queue.c_str();
		settings.fields = DTSS_SHARE_PAUSED;
		settings.paused = paused;
		set_queue(settings, why);
	}

	std::uint64_t submit_checked(const task &t, problem &why)
	{
		std::set<std::uint64_t> referred;

		if (!t.inputs.empty())
			(void)detail::replace_references(t.payload, [&referred](std::uint64_t id, bool) {
				referred.insert(id);
				return "";
			});
		if (t.delay_ms > DTSS_DURATION_MS_MAX)
			why.set(DTSS_E_TOO_BIG, "delay_ms: expected at most " + std::to_string(DTSS_DURATION_MS_MAX));
		else if (referred != t.inputs)
			why.set(DTSS_E_INVALID,
				"payload: expected each reference that input() returned, and no others");
		else
			return submit_task(detail::spec_of(t).spec, t.detach, why);
		return 0;
	}

	std::uint64_t submit_once(const dtss_task_spec &spec, bool detach, problem &why)
	{
		dtss_request request = dtss_request();
		std::uint64_t id = 0;
		auto take = [&id](const dtss_answer &answer) { id = answer.u.submit.ids[0].v; };

		request.type = DTSS_REQUEST_SUBMIT;
		request.u.submit.specs = &spec;
		request.u.submit.count = 1;
		request.submitter.detach = detach;
		if (const attempt *a = core_ ? calling_attempt(*core_) : nullptr) {
			request.submitter.task.v = a->task();
			request.submitter.fence = a->fence();
		}
		ask(request, take, why);
		if (why && why.reason == dtss_reason_code(DTSS_REASON_SUBMITS_ITSELF))
			why.text += "; to run it again, throw dtss::snooze or call attempt::snooze()";
		return id;
	}

	/* A conflict names the task that has the key, and the field that differs. */
	std::uint64_t submit_task(const dtss_task_spec &spec, bool detach, problem &why)
	{
		const std::uint64_t id = submit_once(spec, detach, why);
		dtss_request request = dtss_request();
		std::string field;
		problem unknown;
		auto take = [&](const dtss_answer &answer) { field = detail::differing(spec, *answer.u.task); };

		if (why.code != DTSS_E_CONFLICT || why.conflict == 0)
			return id;
		request.type = DTSS_REQUEST_GET;
		request.u.task.v = why.conflict;
		ask(request, take, unknown);
		why.set(DTSS_E_CONFLICT, "key \"" + detail::string_of(spec.key) + "\" belongs to task " +
						 std::to_string(why.conflict) +
						 (field.empty() ? "" : ", which differs in " + field));
		return 0;
	}

	task_info get(std::uint64_t id, problem &why)
	{
		dtss_request request = dtss_request();
		detail::core *c = own(why);
		task_info found;
		auto take = [&](const dtss_answer &answer) { found = c->info(*answer.u.task, 0); };

		request.type = DTSS_REQUEST_GET;
		request.u.task.v = id;
		if (c != nullptr)
			c->ask(request, take, why);
		return found;
	}

	bool was_retried(std::uint64_t id)
	{
		problem why;

		return get(id, why).retried_by != 0;
	}

	/* Follows a task that did not succeed to its newest retry, and changes id to that task. */
	task_info latest(std::uint64_t &id, problem &why)
	{
		task_info end = get(id, why);

		for (int polls = 0; !why && !end.ok() && dtss_task_state_terminal(end.state);) {
			std::uint64_t next = end.retried_by;

			if (next == 0) {
				if (end.state != DTSS_TASK_SKIPPED || polls++ == 100 || !was_retried(end.dependency))
					break;
				(void)poll(nullptr, 0,
					   10); /* A skipped task is retried shortly after its failed dependency. */
				next = id;
			}
			task_info later = get(next, why);

			if (why.code == DTSS_E_NOT_FOUND) { /* The retry has been removed. */
				why = problem();
				break;
			}
			id = next;
			end = later;
		}
		return end;
	}

	/* Like latest(), but the task of an unreachable cell counts as unfinished until 60 s after heard_ns. */
	task_info latest_patiently(std::uint64_t &id, std::uint64_t &heard_ns, problem &why)
	{
		const task_info end = latest(id, why);
		const std::uint64_t now_ns = dtss_now().mono_ns;

		if (why.code != DTSS_E_NOT_LEADER || !detail::lacks_cell(why)) {
			heard_ns = now_ns;
		} else if ((now_ns - heard_ns) / 1000000 < DTSS_LINK_PATIENCE_MS) {
			why = problem();
			return task_info();
		}
		return end;
	}

	task_info wait_for_latest(std::uint64_t &id, problem &why)
	{
		detail::core *c = own(why);
		std::uint64_t heard_ns = dtss_now().mono_ns;
		task_info end;

		if (c == nullptr)
			return end;
		check_wait(*c, id, why);
		while (!why && !dtss_task_state_terminal(end.state)) {
			const std::uint64_t watched = id;
			const std::string store = c->store_identity();

			c->wait(
				watched,
				[&] {
					end = latest_patiently(id, heard_ns, why);
					if (c->store_identity() != store) /* A new in-memory store reuses task IDs. */
						why.set(DTSS_E_REPLACED);
					return why || id != watched || dtss_task_state_terminal(end.state);
				},
				why);
		}
		return end;
	}

	detail::core *core_ =
		nullptr; /* The destructor leaves it valid for the threads that run during a handler's exit(). */
};

inline std::vector<std::string> attempt::dependency_results(problem &why)
{
	const std::shared_ptr<node> reader = node::reader_of(*this, why = problem());
	std::vector<std::string> results;

	if (why && why.code != DTSS_E_DENIED)
		why.set(DTSS_E_NOT_LEADER, why.text);
	for (std::size_t i = 0; !why && i < spec_->after_count; i++) {
		const stall_watch watch(*this);
		const task_info input = reader->newest_success(spec_->after[i].task.v, why);

		results.push_back(why ? std::string() : reader->result_of(input, why));
	}
	if (dtss_error_is_outage(why.code))
		outage_ = true;
	return results;
}

#ifdef DTSS_EXCEPTIONS
inline std::vector<std::string> attempt::dependency_results()
{
	return node::checked([this](problem &why) { return dependency_results(why); });
}
#endif

/* The completion of a non-blocking call, or the progress of a watched task. */
struct event {
	dtss_app_event_type type; /* DTSS_APP_PROGRESS, DTSS_APP_FINISHED or DTSS_APP_CANCELLED */
	std::uint64_t id;
	problem why;        /* as node::result() or node::cancel() would have set it */
	task_info info;     /* of a watched task */
	std::string result; /* of a watched task that has succeeded */
};

/* Non-blocking calls for an event loop. The node must outlive this object, whose destructor completes its cancellations. */
class events
{
      public:
	explicit events(node &jobs) : jobs_(jobs)
	{
		const detail::signal_mask blocked;

		if (detail::open_pipe(pipe_))
			thread_ = std::thread(&events::run, this);
	}
	~events()
	{
		std::unique_lock<std::mutex> lock(mutex_);

		closing_ = true;
		lock.unlock();
		if (!thread_.joinable())
			return;
		wake_.notify_one();
		thread_.join();
		for (int end : pipe_)
			(void)close(end);
	}

	/* It is readable while next() has an event. It is -1 if the process has no descriptor left; every call fails then. */
	int fd() const
	{
		return pipe_[0];
	}
	/* Both return false if DTSS_APP_PENDING_MAX calls are pending. Otherwise exactly one last event follows. */
	bool cancel(std::uint64_t id)
	{
		return begin(cancels_, DTSS_APP_CANCELLED, id);
	}
	bool watch(std::uint64_t id)
	{
		return begin(due_, DTSS_APP_PROGRESS, id);
	}
	/* Returns true and the oldest unread event, or false if there is none. */
	bool next(event &e)
	{
		std::lock_guard<std::mutex> lock(mutex_);
		char byte;

		if (unread_.empty())
			return false;
		e = std::move(unread_.front());
		unread_.pop_front();
		if (e.type ==
		    DTSS_APP_PROGRESS) /* A watch rests while its report is unread, so reports cannot pile up. */
			resting_.push_back(e);
		else
			pending_--;
		if (unread_.empty())
			(void)!read(pipe_[0], &byte, 1);
		return true;
	}

      private:
	bool begin(std::deque<event> &list, dtss_app_event_type type, std::uint64_t id)
	{
		std::lock_guard<std::mutex> lock(mutex_);

		if (pipe_[0] < 0 || pending_ == DTSS_APP_PENDING_MAX)
			return false;
		list.push_back(event{ type, id, problem(), task_info(), std::string() });
		pause_ms_ = static_cast<int>(std::min<std::size_t>(++pending_, 250)); /* Most tasks are brief. */
		wake_.notify_one();
		return true;
	}

	/* Reads a watched task, and returns whether that has made an event. A watch lasts through an outage. */
	bool look(event &e)
	{
		const task_info last = e.info;

		e.info = jobs_.info(e.id, e.why);
		if (!e.why && !dtss_task_state_terminal(e.info.state))
			return e.info.has_progress && (e.info.done != last.done || e.info.total != last.total ||
						       e.info.message != last.message);
		if (!e.why)
			e.result = jobs_.result_of(e.info, e.why);
		if (e.why.code != DTSS_E_NOT_LEADER && e.why.code != DTSS_E_UNKNOWN)
			e.type = DTSS_APP_FINISHED;
		return e.type == DTSS_APP_FINISHED;
	}

	void run()
	{
		std::unique_lock<std::mutex> lock(mutex_);
		auto round_at = std::chrono::steady_clock::now(); /* when the last round of reads began */

		while (!closing_ || !cancels_.empty()) {
			std::deque<event> &list = cancels_.empty() ? due_ : cancels_;

			if (list.empty()) {
				if (wake_.wait_until(lock, round_at + std::chrono::milliseconds(pause_ms_)) ==
				    std::cv_status::no_timeout)
					continue;
				round_at = std::chrono::steady_clock::now();
				pause_ms_ = std::min(2 * pause_ms_, 250);
				for (; due_.size() < 200 && !resting_.empty(); resting_.pop_front())
					due_.push_back(std::move(resting_.front()));
				continue;
			}
			event e = std::move(list.front());

			list.pop_front();
			lock.unlock();
			if (e.type == DTSS_APP_CANCELLED)
				jobs_.cancel(e.id, e.why);
			const bool is_ready = e.type == DTSS_APP_CANCELLED || look(e);

			lock.lock();
			if (is_ready && unread_.empty())
				(void)!write(pipe_[1], "", 1);
			(is_ready ? unread_ : resting_).push_back(std::move(e));
		}
	}

	node &jobs_;
	int pipe_[2] = { -1, -1 };
	std::thread thread_;
	std::mutex mutex_; /* protects the rest */
	std::condition_variable wake_;
	std::deque<event> cancels_, due_, resting_, unread_;
	std::size_t pending_ = 0;
	int pause_ms_ = 250;
	bool closing_ = false;
};

/* path: a file that programs share, "dtss://HOST:PORT", a cluster as in "dtss://a:8080,b:8080", or ":memory:", for this
 * process alone. See dtss_sharing(7). With dtss::in_process(), a file belongs to this process, and "postgres:CONNINFO" makes the
 * process a member of a cluster. A path that is null or empty, as from a missing setting, is an error. */
inline node open(const char *path, const options &o, problem &why)
{
	node n;

	why = problem();
	n.core_ = new detail::core;
	n.core_->open(path, o, why);
	if (why)
		n = node();
	return n;
}

/* The literal nullptr cannot come from a setting. It selects options.store, or else memory. */
inline node open(std::nullptr_t, const options &o, problem &why)
{
	return open(o.store != nullptr ? nullptr : detail::memory_location(), o, why);
}

#ifdef DTSS_EXCEPTIONS
inline node open(const char *path, const options &o = options())
{
	problem why;
	node n = open(path, o, why);

	if (why)
		throw error(why);
	return n;
}
inline node open(std::nullptr_t = nullptr, const options &o = options())
{
	return open(o.store != nullptr ? nullptr : detail::memory_location(), o);
}
inline node open(const std::string &path, const options &o = options())
{
	return open(path.c_str(), o);
}
#endif

} /* namespace dtss */

#endif
