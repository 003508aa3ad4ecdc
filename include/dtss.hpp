/* SPDX-License-Identifier: MIT */
#ifndef DTSS_HPP
#define DTSS_HPP

/*
 * libdtss for C++11 and later, on POSIX systems; see dtss_cpp(7). This header has the types and the ownership. The library runs
 * the threads, waits, steps and outcomes, behind the functions of <dtss/cpp.h>.
 *
 *      dtss::node jobs = dtss::open("jobs.db");
 *      jobs.work(4, [](dtss::attempt &a) { return "hello, " + a.payload(); });
 *      std::cout << jobs.result(jobs.submit({ "greet", "world" })) << "\n";
 *
 * Errors     Functions throw dtss::error. With a dtss::problem as the last argument, they fill that in instead, and their
 *            return value is unspecified. Without exceptions in the compiler, only those variants exist.
 * Threads    Any thread may call a node. Its background thread renews the leases of the running handlers.
 * Ownership  The caller owns everything that is returned.
 */
/* Programs may rely on these includes, also on those that this header does not need. */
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
#if defined(__GXX_RTTI) && defined(__has_include)
#if __has_include(<cxxabi.h>)
#define DTSS_DEMANGLES 1
#include <cxxabi.h>
#include <typeinfo>
#endif
#endif
#include <dtss.h>
#ifndef DTSS_CPP_H /* The dtss.h of the amalgamation contains it. */
#include <dtss/cpp.h>
#endif

#if defined(__cpp_exceptions) || defined(__EXCEPTIONS)
#define DTSS_EXCEPTIONS 1
#endif

namespace dtss
{

class attempt;
class node;
namespace detail
{
template <class... E> struct retried;
}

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

/*
 * Ends the run of a durable handler that has to wait; see dtss_durable(7). It is no std::exception, so that the usual catch
 * clauses let it pass. The task is suspended even if the handler catches it.
 */
class suspended
{
};

/* attempt::receive() and node::stream() throw this after their timeout. Its code is DTSS_E_AGAIN. */
class timed_out : public error
{
      public:
	using error::error;
};

/* The final error of a step that has retries or belongs to a durable handler. Its code is DTSS_E_FAILED. */
class step_failed : public error
{
      public:
	step_failed(const problem &why, const dtss_cpp_step &failed, std::exception_ptr cause)
	    : error(why), step(failed.name), type(failed.error_type), message(failed.error_message),
	      cause_(std::move(cause))
	{
	}

	std::string step;
	std::string type; /* the class of the step's exception; "": unknown */
	std::string message;

      private:
	/* A handler cannot see the original exception, because a replay does not have it. */
	template <class... E> friend struct detail::retried;
	std::exception_ptr cause_;
};
#endif

typedef std::map<std::string, std::string> pairs;

/* How attempt::step() repeats a step that fails. */
struct step_options {
	std::uint32_t retries;
	std::chrono::milliseconds backoff; /* before the first retry; it doubles up to 5 minutes */

	explicit step_options(std::uint32_t further_tries = 0, std::chrono::milliseconds delay = std::chrono::seconds(1))
	    : retries(further_tries), backoff(delay)
	{
	}
};

/* The task that gets a message: one with this ID, or with this idempotency key in this queue. */
struct recipient {
	std::uint64_t id = 0;
	std::string key, queue; /* queue "": "default" */

	recipient(std::uint64_t task_id) : id(task_id)
	{
	}
	static recipient with_key(std::string task_key, std::string task_queue = std::string())
	{
		recipient to(0);

		to.key = std::move(task_key);
		to.queue = std::move(task_queue);
		return to;
	}
};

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
	bool detach = false; /* It is not cancelled with its submitter, which may even be cancelled already. */

	task(std::string its_name = std::string(), std::string its_payload = std::string())
	    : name(std::move(its_name)), payload(std::move(its_payload)), priority(0), attempts(0), backoff_ms(0),
	      timeout_ms(0), delay_ms(0)
	{
	}

	/*
	 * Makes another task a dependency. Put the returned reference into the payload: the handler gets the result there.
	 * It is a template so that it does not match a list in braces.
	 */
	template <class T, class = typename std::enable_if<std::is_convertible<const T &, std::uint64_t>::value>::type>
	std::string input(const T &task_id)
	{
		const std::uint64_t id = static_cast<std::uint64_t>(task_id);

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
	/* The same for a list in braces. One ID in braces could mean either the result or an array, so it is refused. */
	template <std::size_t N> std::string input(const std::uint64_t (&ids)[N])
	{
		static_assert(N > 1, "omit the braces to get one result, or pass a std::vector to get an array");
		return input(std::vector<std::uint64_t>(ids, ids + N));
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

/* An event of node::stream(). */
struct stream_event {
	bool is_restart;    /* The values so far were those of a failed attempt, and another attempt starts over. */
	std::string value;  /* JSON; "" for a restart */
	std::string cursor; /* Pass it to node::stream() to get the events after this one. */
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
	bool logs = true; /* false: attempt::log() does nothing */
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
			tags_.push_back(DTSS_CPP_INPUTS_TAG);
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

/* Converts the task with this index in the response that the node has just handed out. */
inline task_info info_of(const dtss_task_view &view, dtss_node *from, std::size_t index)
{
	const dtss_task_spec &spec = *view.spec;
	dtss_task_links links = dtss_task_links();
	dtss_warning warnings[DTSS_WARNINGS_MAX];
	task_info info;

	links.size = sizeof links;
	(void)dtss_node_answer_links(from, index, &links); /* If that fails, the task has none. */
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

/* Adds the cells that the node's current response lacks, and keeps the list sorted. */
inline void add_missing(dtss_node *from, std::vector<int> &missing)
{
	dtss_answer_cells cells = dtss_answer_cells();

	cells.size = sizeof cells;
	dtss_node_answer_cells(from, &cells);
	missing.insert(missing.end(), cells.missing, cells.missing + cells.missing_count);
	std::sort(missing.begin(), missing.end());
	missing.erase(std::unique(missing.begin(), missing.end()), missing.end());
}

/* One call of the library. It passes the callbacks on, and carries their exception around the library's stack frames. */
class call : public dtss_cpp_call
{
      public:
	call() : dtss_cpp_call()
	{
		size = sizeof(dtss_cpp_call);
		ctx = this;
	}
	call(const call &) = delete;
	call &operator=(const call &) = delete;

	/* Each of these three borrows its function until check(). */
	template <class F> void answers_to(F &f)
	{
		answers_ = std::ref(f);
		on_answer = [](void *self, const dtss_answer *answer, dtss_node *from) {
			of(self).guard([=] { of(self).answers_(*answer, from); });
		};
	}
	template <class F> void warnings_to(F &f)
	{
		warnings_ = std::ref(f);
		on_warning = [](void *self, const dtss_warning *warning) {
			of(self).guard([=] { of(self).warnings_(*warning); });
		};
	}
	template <class F> void values_to(F &f)
	{
		values_ = std::ref(f);
		on_value = [](void *self, const char *value, std::size_t len) {
			of(self).guard([=] { of(self).values_(std::string(value, len)); });
		};
	}

	/* Takes the result of the library's function. It throws what a callback has thrown, or else sets why. */
	void check(int rc, problem &why) const
	{
#ifdef DTSS_EXCEPTIONS
		if (thrown_)
			std::rethrow_exception(thrown_);
#endif
		why = problem();
		if (rc >= 0)
			return;
		why.code = rc;
		why.text = message;
		why.reason = dtss_reason_code(static_cast<std::uint32_t>(reason));
		why.conflict = conflict;
	}

      private:
	static call &of(void *self)
	{
		return *static_cast<call *>(self);
	}

	template <class F> void guard(F f)
	{
#ifdef DTSS_EXCEPTIONS
		try {
			f();
		} catch (...) {
			thrown_ = std::current_exception();
		}
#else
		f();
#endif
	}

	std::function<void(const dtss_answer &, dtss_node *)> answers_;
	std::function<void(const dtss_warning &)> warnings_;
	std::function<void(std::string)> values_;
	std::exception_ptr thrown_;
};

#ifdef DTSS_EXCEPTIONS
inline bool is_unwinding()
{
#if defined(__cpp_lib_uncaught_exceptions) && __cplusplus >= 201703L
	return std::uncaught_exceptions() > 0;
#else
	return std::uncaught_exception();
#endif
}

/* A destructor that runs during a suspension gets a dtss::error, which it has to catch anyway. */
[[noreturn]] inline void throw_problem(const problem &why)
{
	if (why.code == DTSS_E_SUSPENDED && !is_unwinding())
		throw suspended();
	throw error(why);
}

/* Calls f(problem &), and throws that problem if there is one. */
template <class F> auto checked(F f) -> decltype(f(std::declval<problem &>()))
{
	problem why;
	auto value = f(why);

	if (why)
		throw_problem(why);
	return value;
}

inline std::string class_of(const std::exception &e)
{
#ifdef DTSS_DEMANGLES
	const std::unique_ptr<char, void (*)(void *)> name(
		abi::__cxa_demangle(typeid(e).name(), nullptr, nullptr, nullptr), std::free);

	return string_of(name.get());
#else
	return (void)e, std::string();
#endif
}
#endif

/* The type of the error of a step that has thrown dtss::fatal or called attempt::fatal(). */
inline const char *fatal_type()
{
	return "dtss::fatal";
}

/* Rounds up, so that no wait ends early. A duration in the past becomes 0, and one that is too long stays too long. */
template <class Rep, class Period> std::int64_t ms_of(std::chrono::duration<Rep, Period> time)
{
	const double ms = std::chrono::duration<double, std::milli>(time).count();
	const std::int64_t whole = ms > 0 ? static_cast<std::int64_t>(std::min(ms, DTSS_WAIT_MS_MAX + 1.0)) : 0;

	return static_cast<double>(whole) < ms ? whole + 1 : whole;
}

/* One call of attempt::step(). */
struct step_call : dtss_cpp_step {
	step_call(const attempt &a, const std::string &step_name, const step_options &o, bool is_durable)
	    : dtss_cpp_step(), owner(&a), outer(current()), records_errors(is_durable || o.retries > 0)
	{
		size = sizeof(dtss_cpp_step);
		name = step_name.c_str();
		retries = o.retries;
		backoff_ms = o.backoff.count() == 0 ? 1 : static_cast<std::uint64_t>(o.backoff.count());
		ctx = this;
		run = [](void *self, dtss_cpp_step *) { return static_cast<step_call *>(self)->try_once(); };
	}

	/* The step whose function the calling thread is running, or nullptr. */
	static step_call *&current()
	{
		static thread_local step_call *running = nullptr;

		return running;
	}
	int try_once()
	{
		status = 0;
		thrown = nullptr;
		current() = this;
		work();
		current() = outer;
		value = bytes.data();
		value_len = bytes.size();
		return status;
	}
	/* Ends the current try with DTSS_E_FAILED, or with another error if that is no failure of the step. */
	void end(int error, const std::string &type, const std::string &message)
	{
		status = error;
		is_fatal = type == fatal_type();
		(void)std::snprintf(error_type, sizeof error_type, "%s", type.c_str());
		(void)std::snprintf(error_message, sizeof error_message, "%s", message.c_str());
	}

	const attempt *const owner;
	step_call *const outer;
	const bool records_errors;
	std::function<void()> work; /* It sets bytes or calls end(), and does not throw. */
	std::string bytes;
	int status = 0;
	std::exception_ptr thrown; /* by the last try */
};

/* A step that returns nothing has an empty value. */
template <class F> std::string call_step(F &f, std::true_type)
{
	return f(), std::string();
}
template <class F> std::string call_step(F &f, std::false_type)
{
	return f();
}

/* The attempt whose handler the calling thread is running, or nullptr. */
inline attempt *&current_attempt()
{
	static thread_local attempt *current = nullptr;

	return current;
}

/* True if the program calls attempt::decline() anywhere. Otherwise, a single handler function accepts every task. */
inline std::atomic<bool> &program_declines() noexcept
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

/* The library's node, and all that it borrows. */
class state
{
      public:
	explicit state(options o)
	    : settings(std::move(o)), tags_(pointers(settings.tags)), queues_(pointers(settings.queues))
	{
	}
	state(const state &) = delete;
	state &operator=(const state &) = delete;

	void open(const char *path, problem &why)
	{
		const options &o = settings;
		const dtss_tls_config files = { sizeof files, text(o.ca), text(o.client_cert), text(o.client_key) };
		const dtss_app_options app = app_options();
		const dtss_cpp_config config = { sizeof config, path,          &app,        &files,      o.stop_wait_ms,
						 o.tls,         o.app_connect, o.app_error, o.app_reason };
		call c;

		c.check(dtss_private_cpp_open(&handle, &config, &c), why);
	}

	const options settings;
	dtss_cpp_node *handle = nullptr;
	chain<middleware> around;
	chain<std::function<void(task &)>> on_submit;

      private:
	dtss_app_options app_options() const
	{
		dtss_app_options app = dtss_app_options();

		app.size = sizeof app;
		app.token = text(settings.token);
		app.listen = text(settings.listen);
		app.advertise = text(settings.advertise);
		app.schema = text(settings.schema);
		app.worker = text(settings.worker);
		app.tags = tags_.data();
		app.tag_count = tags_.size();
		app.queues = queues_.data();
		app.queue_count = queues_.size();
		app.store = settings.store;
		app.transport = settings.transport;
		app.retention = settings.retention;
		app.scheduler = settings.scheduler;
		app.lead_ms = settings.lead_ms;
		app.store_bytes_max = settings.store_bytes_max;
		app.prefetch = settings.prefetch;
		app.no_logs = !settings.logs;
		return app;
	}

	const std::vector<const char *> tags_, queues_;
};

struct worker;
template <class F> struct durable_handler;

} /* namespace detail */

/* One attempt to run a task. It is the argument of a handler. */
class attempt : public detail::declinable<attempt>
{
      public:
	std::uint64_t task() const
	{
		return own_->task;
	}
	std::uint32_t number() const /* from 1 */
	{
		return static_cast<std::uint32_t>(own_->number);
	}
	/* The fencing token. It grows with every attempt of every task, so a resource can refuse an outdated attempt. */
	std::uint64_t fence() const
	{
		return own_->fence;
	}
	const dtss_task_spec &spec() const
	{
		return *own_->spec;
	}
	std::string name() const
	{
		return detail::string_of(spec().name);
	}
	/* References to other tasks are replaced by their results; see task::input(). */
	std::string payload() const
	{
		return std::string(own_->payload, own_->payload_len);
	}
	/* The results that replaced the references, in the order of the payload. */
	const std::vector<std::string> &inputs() const
	{
		return inputs_;
	}
	/* The results of the task's dependencies, in the order of task::after. This also works after stop(). */
	std::vector<std::string> dependency_results(problem &why)
	{
		std::vector<std::string> results;
		auto take = [&results](std::string result) { results.push_back(std::move(result)); };
		detail::call c;

		c.values_to(take);
		c.check(dtss_private_cpp_dependency_results(own_, &c), why);
		return results;
	}
#ifdef DTSS_EXCEPTIONS
	std::vector<std::string> dependency_results()
	{
		return detail::checked([this](problem &why) { return dependency_results(why); });
	}
#endif
	pairs headers() const
	{
		return detail::pairs_of(spec().headers, spec().header_count);
	}
	/* Reports how far the attempt is, without waiting and without a commit. total 0: unknown. A long message is cut off. */
	void progress(std::uint64_t done, std::uint64_t total, const std::string &message, problem &why)
	{
		detail::call c;

		c.check(dtss_private_cpp_progress(own_, done, total, message.c_str(), &c), why);
	}
#ifdef DTSS_EXCEPTIONS
	void progress(std::uint64_t done, std::uint64_t total = 0, const std::string &message = std::string())
	{
		detail::checked([&](problem &why) { return progress(done, total, message, why), 0; });
	}
#endif
	/* Adds a line to the task's log. It never waits or fails. */
	void log(const std::string &line)
	{
		dtss_private_cpp_log(own_, line.data(), line.size());
	}
	/* Passes one JSON value of at most 64 KiB to node::stream(), without waiting. Qt has taken the name emit. */
	void emit_value(const std::string &json, problem &why)
	{
		detail::call c;

		c.check(dtss_private_cpp_emit(own_, json.data(), json.size(), &c), why);
	}
#ifdef DTSS_EXCEPTIONS
	void emit_value(const std::string &json)
	{
		detail::checked([&](problem &why) { return emit_value(json, why), 0; });
	}
#endif
	/* Like dtss_job_warn(). Returns false if the reason is no warning, or if the attempt already has four others. */
	bool warn(std::uint32_t reason, const std::string &detail = std::string())
	{
		return dtss_private_cpp_warn(own_, reason, detail.c_str()) == 0;
	}
	/* As options.token of another node, it acts for the task's owner until this attempt ends; "": no tokens are in use. */
	std::string token() const
	{
		return own_->token;
	}
	/* True if the task was cancelled, has timed out or has lost its lease. A long handler should poll it. */
	bool stopping() const
	{
		return dtss_private_cpp_stopping(own_) != 0;
	}
	/*
	 * Calls f, and records the string that it returns, if any, unless an earlier attempt has completed this step; see
	 * dtss_steps(7). A step that f calls is stored as "name/inner". DTSS_E_FENCED: stopping() is true, so f was not called.
	 * In a durable handler, or with retries, the final error is DTSS_E_FAILED, and later runs get it too. Otherwise the
	 * exception of f passes through, and only then may the name be used again.
	 */
	template <class F> std::string step(const std::string &name, F f, const step_options &o, problem &why)
	{
		detail::step_call s(*this, name, o, durable_);

		return run_step(s, f, why);
	}
	template <class F> std::string step(const std::string &name, F f, problem &why)
	{
		return step(name, std::ref(f), step_options(), why);
	}
	/* In a durable handler: suspends the task for this time. A name identifies the sleep if the code changes. */
	template <class Rep, class Period>
	void sleep(std::chrono::duration<Rep, Period> time, const std::string &name, problem &why)
	{
		const std::uint64_t ms = static_cast<std::uint64_t>(detail::ms_of(time));
		detail::call c;

		c.check(dtss_private_cpp_sleep(own_, ms, detail::text(name), &c), why);
	}
	template <class Rep, class Period> void sleep(std::chrono::duration<Rep, Period> time, problem &why)
	{
		sleep(time, std::string(), why);
	}
	/* In a durable handler: returns the task's next message with this name. DTSS_E_AGAIN: the timeout has passed. */
	template <class Rep, class Period>
	std::string receive(const std::string &name, std::chrono::duration<Rep, Period> timeout, problem &why)
	{
		return receive_within(name, detail::ms_of(timeout), why);
	}
	std::string receive(const std::string &name, problem &why)
	{
		return receive_within(name, -1, why);
	}
#ifdef DTSS_EXCEPTIONS
	template <class F> std::string step(const std::string &name, F f, const step_options &o = step_options())
	{
		detail::step_call s(*this, name, o, durable_);

		return detail::checked([&](problem &why) {
			std::string value = run_step(s, f, why);

			if (why.code == DTSS_E_FAILED)
				throw step_failed(why, s, s.thrown);
			return value;
		});
	}
	template <class Rep, class Period>
	void sleep(std::chrono::duration<Rep, Period> time, const std::string &name = std::string())
	{
		detail::checked([&](problem &why) { return sleep(time, name, why), 0; });
	}
	template <class Rep, class Period>
	std::string receive(const std::string &name, std::chrono::duration<Rep, Period> timeout)
	{
		return detail::checked([&](problem &why) {
			std::string value = receive(name, timeout, why);

			if (why.code == DTSS_E_AGAIN)
				throw timed_out(why);
			return value;
		});
	}
	std::string receive(const std::string &name)
	{
		return detail::checked([&](problem &why) { return receive(name, why); });
	}
#endif
	/* Sets the task's result, of at most DTSS_RESULT_LEN_MAX bytes, as returning it from the handler does. */
	void result(std::string bytes)
	{
		result_ = std::move(bytes);
		has_result_ = true;
	}
	/* The attempt fails, as it does if the handler throws. The task is retried if it has attempts left. */
	void fail(std::string why, int exit_code = 1)
	{
		decide(std::move(why), exit_code, DTSS_CONTROL_NONE, 0);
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
	friend struct detail::worker;
	template <class F> friend struct detail::durable_handler;

	explicit attempt(dtss_cpp_attempt *own) : own_(own)
	{
		for (std::size_t i = 0; i < own->input_count; i++)
			inputs_.emplace_back(own->inputs[i], own->input_lens[i]);
	}
	attempt(const attempt &) = delete;
	attempt &operator=(const attempt &) = delete;

	void control(std::string why, dtss_control decision, std::chrono::milliseconds after)
	{
		if (after.count() < 0 || static_cast<std::uint64_t>(after.count()) > DTSS_DURATION_MS_MAX)
			return fail("a delay of " + std::to_string(after.count()) + " ms: expected 0 to " +
				    std::to_string(DTSS_DURATION_MS_MAX));
		decide(std::move(why), 1, decision, static_cast<std::uint64_t>(after.count()));
	}
	/* In a step whose errors are recorded, a failure concerns only that step. */
	void decide(std::string why, int exit_code, dtss_control decision, std::uint64_t delay_ms)
	{
		detail::step_call *s = detail::step_call::current();

		if (s != nullptr && s->owner == this && s->records_errors) {
			if (decision == DTSS_CONTROL_NONE || decision == DTSS_CONTROL_FATAL)
				return s->end(DTSS_E_FAILED, decision == DTSS_CONTROL_FATAL ? detail::fatal_type() : "", why);
			s->end(DTSS_E_SUSPENDED, "", why);
		}
		failure_ = std::move(why);
		exit_code_ = exit_code;
		control_ = decision;
		delay_ms_ = delay_ms;
	}

	std::string receive_within(const std::string &name, std::int64_t timeout_ms, problem &why)
	{
		std::string value;
		auto take = [&value](std::string message) { value = std::move(message); };
		detail::call c;

		c.values_to(take);
		c.check(dtss_private_cpp_receive(own_, name.c_str(), timeout_ms, &c), why);
		return value;
	}

	template <class F> std::string run_step(detail::step_call &s, F &f, problem &why)
	{
		std::string value;
		auto take = [&value](std::string stored) { value = std::move(stored); };
		detail::call c;

		s.work = [&] { try_step(s, f); };
		c.values_to(take);
		c.check(dtss_private_cpp_step(own_, &s, &c), why);
#ifdef DTSS_EXCEPTIONS
		if (s.thrown && (!s.records_errors || s.status != DTSS_E_FAILED))
			std::rethrow_exception(s.thrown);
#endif
		return value;
	}

	template <class F> void try_step(detail::step_call &s, F &f)
	{
#ifdef DTSS_EXCEPTIONS
		try {
			s.bytes = detail::call_step(f, typename std::is_void<decltype(f())>::type());
		} catch (...) {
			s.thrown = std::current_exception();
			end_try(s);
		}
#else
		s.bytes = detail::call_step(f, typename std::is_void<decltype(f())>::type());
#endif
	}

#ifdef DTSS_EXCEPTIONS
	/* Ends a try with its exception. In a durable handler, a snooze or a retry holds even if the handler catches it. */
	void end_try(detail::step_call &s)
	{
		try {
			std::rethrow_exception(s.thrown);
		} catch (const suspended &) {
			s.end(DTSS_E_SUSPENDED, "", dtss_strerror(DTSS_E_SUSPENDED));
		} catch (const dtss::retry &e) {
			s.end(DTSS_E_SUSPENDED, "", e.what());
			if (durable_)
				retry(e.after, e.what());
		} catch (const dtss::snooze &e) {
			s.end(DTSS_E_SUSPENDED, "", e.what());
			if (durable_)
				snooze(e.after);
		} catch (const dtss::fatal &e) {
			s.end(DTSS_E_FAILED, detail::fatal_type(), e.what());
		} catch (const step_failed &e) {
			s.end(DTSS_E_FAILED, e.type, e.what());
		} catch (const error &e) {
			s.end(e.code() == DTSS_E_CLOSED ? DTSS_E_CLOSED : DTSS_E_FAILED, detail::class_of(e), e.what());
		} catch (const std::exception &e) {
			s.end(DTSS_E_FAILED, detail::class_of(e), e.what());
		} catch (...) {
			s.end(DTSS_E_FAILED, "", "the step threw an exception that is not a std::exception");
		}
	}
#endif

	/* Calls the handler, and turns its exception into a decision. */
	template <class F> void run(F handler)
	{
#ifdef DTSS_EXCEPTIONS
		try {
			handler();
		} catch (const suspended &) {
			if (exit_code_ == 0) /* Unless a step has snoozed, the library replaces this outcome. */
				fail("the handler threw dtss::suspended");
		} catch (const step_failed &e) {
			decide(e.what(), 1, e.type == detail::fatal_type() ? DTSS_CONTROL_FATAL : DTSS_CONTROL_NONE, 0);
		} catch (const dtss::fatal &e) {
			fatal(e.what());
		} catch (const dtss::retry &e) {
			retry(e.after, e.what());
		} catch (const dtss::snooze &e) {
			snooze(e.after);
		} catch (const error &e) {
			interrupted_ = e.code() == DTSS_E_CLOSED; /* Another thread may have done the waiting. */
			fail(e.what());
		} catch (const std::exception &e) {
			fail(e.what());
		} catch (...) {
			fail("the handler threw an exception that is not a std::exception");
		}
#else
		handler();
#endif
	}

	void finish()
	{
		dtss_attempt_facts facts = dtss_attempt_facts();

		facts.size = sizeof facts;
		facts.exit_code = exit_code_;
		facts.message = failure_.c_str();
		facts.delay_ms = delay_ms_;
		facts.control = control_;
		facts.is_declined = declined_;
		facts.is_interrupted = interrupted_;
		dtss_private_cpp_finish(own_, &facts, has_result_ ? result_.data() : nullptr, result_.size());
	}

	dtss_cpp_attempt *own_;
	std::vector<std::string> inputs_;
	std::string result_;
	bool has_result_ = false;
	bool durable_ = false;
	std::string failure_;
	int exit_code_ = 0;
	dtss_control control_ = DTSS_CONTROL_NONE;
	std::uint64_t delay_ms_ = 0;
	bool interrupted_ = false; /* The handler has thrown the error of a wait that stop() has ended. */
};

namespace detail
{

/* The context of one worker thread, which owns it. So each thread has its own copy of the handler. */
struct worker {
	const chain<middleware> *around;
	std::shared_ptr<const handlers> names; /* null: the handler gets all tasks */
	std::function<void(attempt &)> handler;

	void call_through(const chain<middleware> *link, attempt &a) const
	{
		if (link == nullptr)
			handler(a);
		else
			link->value(a, [&] { call_through(link->next.load(), a); });
	}

	/* The callbacks of struct dtss_cpp_workers. */
	static void run(void *ctx, dtss_cpp_attempt *own) noexcept
	{
		const worker &w = *static_cast<worker *>(ctx);
		attempt a(own);

		current_attempt() = &a;
		a.run([&] { w.call_through(w.around->next.load(), a); });
		current_attempt() = nullptr;
		a.finish();
	}
	static int has_handler(void *ctx, const char *name) noexcept
	{
		return static_cast<worker *>(ctx)->names->count(name) != 0;
	}
	static void release(void *ctx) noexcept
	{
		delete static_cast<worker *>(ctx);
	}
};

/* A handler that returns something leaves it as the result. */
template <class F> void call_handler(F &f, attempt &a, std::true_type)
{
	f(a);
}
template <class F> void call_handler(F &f, attempt &a, std::false_type)
{
	a.result(f(a));
}

template <class F> struct durable_handler {
	F handler;

	auto operator()(attempt &a) -> decltype(handler(a))
	{
		a.durable_ = true;
		dtss_private_cpp_set_durable(a.own_);
		return handler(a);
	}
};

} /* namespace detail */

/* Wraps a handler for node::work() or dtss::handlers, so that it can wait without holding a thread; see dtss_durable(7). */
template <class F> detail::durable_handler<F> durable(F handler)
{
	return detail::durable_handler<F>{ std::move(handler) };
}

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

/* Decides whether retry_on<E...>() retries an exception. For a step, its original exception counts. */
template <class... E> struct retried {
	static bool includes(const std::exception &e)
	{
		const error *own = dynamic_cast<const error *>(&e);
		const step_failed *step = dynamic_cast<const step_failed *>(&e);

		if (is_one_of<E..., retry, snooze>(e))
			return true;
		if (step != nullptr && step->cause_)
			return includes(step->cause_);
		return own != nullptr && (own->code() == DTSS_E_CLOSED || dtss_error_is_outage(own->code()));
	}
	static bool includes(const std::exception_ptr &thrown)
	{
		try {
			std::rethrow_exception(thrown);
		} catch (const std::exception &e) {
			return includes(e);
		} catch (...) {
			return false;
		}
	}
};

} /* namespace detail */

/* Middleware that retries only these exception types. Any other exception fails the task without further attempts. */
template <class... E> middleware retry_on()
{
	return [](attempt &a, const std::function<void()> &proceed) {
		try {
			proceed();
		} catch (const suspended &) {
			throw;
		} catch (const std::exception &e) {
			if (detail::retried<E...>::includes(e))
				throw;
			a.fatal(e.what());
		} catch (...) {
			a.fatal("the handler threw an exception that is not a std::exception");
		}
	};
}
#endif

inline node open(const char *path, const options &o, problem &why);

/* Submits and runs tasks. It can be moved but not copied, and its destructor waits for the running handlers. */
class node
{
      public:
	node() = default;
	node(node &&other) noexcept
	{
		std::swap(state_, other.state_);
	}
	node &operator=(node &&other) noexcept
	{
		node old(std::move(other));

		std::swap(state_, old.state_);
		return *this;
	}
	~node()
	{
		if (state_ != nullptr && dtss_private_cpp_close(state_->handle) == 0)
			delete state_;
	}

	/* Returns the ID of the task once it is stored. */
	std::uint64_t submit(const dtss_task_spec &spec, problem &why)
	{
		return submit_spec(spec, std::vector<std::uint64_t>(), false, why);
	}
	std::uint64_t submit(const task &t, problem &why)
	{
		const char *parent = nullptr, *trace_state = nullptr;
		const bool inherits = t.headers.count("traceparent") == 0 &&
				      dtss_private_cpp_trace_context(&parent, &trace_state) == 1;

		if (state_ == nullptr || (!inherits && state_->on_submit.next.load() == nullptr))
			return submit_task(t, why);
		task changed = t;

		if (inherits)
			changed.headers.emplace("traceparent", parent);
		if (inherits && trace_state[0] != '\0')
			changed.headers.emplace("tracestate", trace_state);
		for (auto *hook = state_->on_submit.next.load(); hook != nullptr; hook = hook->next.load())
			hook->value(changed);
		return submit_task(changed, why);
	}

	/* Calls hook(dtss::task &) before each dtss::task is submitted. The hook may change the task. */
	void on_submit(std::function<void(task &)> hook)
	{
		if (state_ != nullptr)
			state_->on_submit.append(std::move(hook));
	}
	/* Wraps every handler. The middleware that is added first is the outermost. */
	void around(middleware wrapper)
	{
		if (state_ != nullptr)
			state_->around.append(std::move(wrapper));
	}

	/* Waits until the task has ended. Here and below, the ID of a task that was retried by hand stands for the newest retry. */
	outcome wait(std::uint64_t id, problem &why)
	{
		task_info found;
		auto take = [&found](const dtss_answer &answer, dtss_node *from) {
			found = detail::info_of(*answer.u.task, from, 0);
		};
		auto take_error = [&found](std::string text) { found.detail = std::move(text); };
		detail::call c;

		c.answers_to(take);
		c.values_to(take_error);
		const int recorded_state = invoke(c, why, dtss_private_cpp_wait, id);

		if (recorded_state > 0) /* A durable handler learns only what its replays will learn too. */
			found.state = static_cast<std::uint32_t>(recorded_state);
		return std::move(static_cast<outcome &>(found));
	}

	/* Waits until the task has ended, and returns its result, or "" if it has none. DTSS_E_STATE: it did not succeed. */
	std::string result(std::uint64_t id, problem &why)
	{
		std::vector<std::string> found = results(std::vector<std::uint64_t>(1, id), why);

		return found.empty() ? std::string() : std::move(found.front());
	}
	/* The same for several tasks. It waits until all have ended, so a durable handler resumes only once. */
	std::vector<std::string> results(const std::vector<std::uint64_t> &ids, problem &why)
	{
		std::vector<std::string> found;
		auto take = [&found](std::string value) { found.push_back(std::move(value)); };
		detail::call c;

		c.values_to(take);
		invoke(c, why, dtss_private_cpp_results, ids.data(), ids.size());
		return found;
	}

	/*
	 * Sends a message to an unfinished task, and returns once it is stored; see attempt::receive(). Returns false if
	 * the task already had a message with this key, which may be "".
	 */
	bool send(const recipient &to, const std::string &name, const std::string &value, const std::string &key,
		  problem &why)
	{
		dtss_send message = dtss_send();
		detail::call c;

		message.size = sizeof message;
		message.task.v = to.id;
		message.task_key = detail::text(to.key);
		message.queue = detail::text(to.queue);
		message.name = name.c_str();
		message.value = value.data();
		message.value_len = value.size();
		message.key = detail::text(key);
		return invoke(c, why, dtss_private_cpp_send, &message) == 0;
	}
	bool send(const recipient &to, const std::string &name, const std::string &value, problem &why)
	{
		return send(to, name, value, std::string(), why);
	}

	/* Returns the log of the task's latest attempt. */
	std::string logs(std::uint64_t id, problem &why)
	{
		std::string text;
		auto take = [&text](std::string all) { text = std::move(all); };
		detail::call c;

		c.values_to(take);
		invoke(c, why, dtss_private_cpp_logs, id);
		return text;
	}
	/*
	 * Waits until the task has emitted values after the cursor, which is "" at first. Returns no event only once the task has
	 * finished. DTSS_E_AGAIN: the timeout has passed.
	 */
	template <class Rep, class Period>
	std::vector<stream_event> stream(std::uint64_t id, const std::string &cursor,
					 std::chrono::duration<Rep, Period> timeout, problem &why)
	{
		return stream_within(id, cursor, detail::ms_of(timeout), why);
	}
	std::vector<stream_event> stream(std::uint64_t id, const std::string &cursor, problem &why)
	{
		return stream_within(id, cursor, -1, why);
	}

	task_info info(std::uint64_t id, problem &why)
	{
		task_info found;
		auto take = [&found](const dtss_answer &answer, dtss_node *from) {
			found = detail::info_of(*answer.u.task, from, 0);
		};
		detail::call c;

		c.answers_to(take);
		invoke(c, why, dtss_private_cpp_read, id);
		return found;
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

		request.type = DTSS_REQUEST_ETA;
		request.u.task.v = info(id, why).id;
		if (!why)
			ask(request, take, why);
		return found;
	}

	/* The newest tasks that match, newest first. If why.missing_cells is set, they are the tasks of the other cells. */
	std::vector<task_info> list(const filter &f, problem &why)
	{
		dtss_request request = dtss_request();
		dtss_task_query query = dtss_task_query();
		std::vector<task_info> found;
		std::vector<int> missing;
		auto take = [&](const dtss_answer &answer, dtss_node *from) {
			for (std::size_t i = 0; i < answer.u.list.count; i++)
				found.push_back(detail::info_of(*answer.u.list.tasks[i], from, i));
			detail::add_missing(from, missing);
			query.after = answer.u.list.next;
		};
		auto read_all = [&] {
			found.clear();
			query.after = f.before;
			do {
				query.limit = static_cast<std::uint32_t>(
					std::min<std::size_t>(f.limit - found.size(), DTSS_LIST_MAX));
				send_request(request, take, why);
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
		if (why && f.cell == -1 && why.reason == dtss_reason_code(DTSS_REASON_CELL_UNAVAILABLE)) {
			const problem cause = why;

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
		auto take = [&id](const dtss_answer &answer, dtss_node *) {
			if (answer.type == DTSS_REQUEST_RETRY)
				id = answer.u.retry.v;
		};
		detail::call c;

		c.answers_to(take);
		invoke(c, why, dtss_private_cpp_retry, id);
		return id;
	}

	/* The settings are those of dtss/share.h. These two functions fill in size. */
	void set_queue(dtss_queue_settings settings, problem &why)
	{
		dtss_request request = dtss_request();

		settings.size = sizeof settings;
		request.type = DTSS_REQUEST_QUEUE_SET;
		request.u.queue_settings = &settings;
		ask(request, nullptr, why);
	}
	void set_limit(dtss_limit_settings settings, problem &why)
	{
		dtss_request request = dtss_request();

		settings.size = sizeof settings;
		request.type = DTSS_REQUEST_LIMIT_SET;
		request.u.limit_settings = &settings;
		ask(request, nullptr, why);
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
		ask(request, nullptr, why);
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
		detail::call c;

		invoke(c, why, dtss_private_cpp_cancel, id);
	}

	/* Sends any request of dtss_node_request(3). take gets the response unless it is a refusal, and must not call the node. */
	void ask(dtss_request &request, const std::function<void(const dtss_answer &)> &take, problem &why)
	{
		auto pass = [&take](const dtss_answer &answer, dtss_node *) {
			if (take)
				take(answer);
		};

		send_request(request, pass, why);
	}

	/* Starts threads that call handler(dtss::attempt &) for one attempt at a time. Its return value is the task's result. */
	template <class F> void work(unsigned threads, F handler)
	{
		typedef decltype(handler(std::declval<attempt &>())) returned;

		start(threads, nullptr, [handler](attempt &a) mutable {
			detail::call_handler(handler, a, typename std::is_void<returned>::type());
		});
	}
	void work(unsigned threads, handlers by_name)
	{
		const auto names = std::make_shared<const handlers>(by_name);

		start(threads, names, [by_name](attempt &a) { a.result(by_name.at(a.name())(a)); });
	}

	/* Starts no further attempt. Waits for tasks that this node is not running fail with DTSS_E_CLOSED. */
	void stop()
	{
		if (state_ != nullptr)
			dtss_private_cpp_stop(state_->handle);
	}

	/* Waits for stop() and the running handlers. It fails if another program takes the worker's name, or the store fails. */
	void join(problem &why)
	{
		detail::call c;

		invoke(c, why, dtss_private_cpp_join);
	}

#ifdef DTSS_EXCEPTIONS
	std::uint64_t submit(const dtss_task_spec &spec)
	{
		return detail::checked([&](problem &why) { return submit(spec, why); });
	}
	std::uint64_t submit(const task &t)
	{
		return detail::checked([&](problem &why) { return submit(t, why); });
	}
	outcome wait(std::uint64_t id)
	{
		return detail::checked([&](problem &why) { return wait(id, why); });
	}
	std::string result(std::uint64_t id)
	{
		return detail::checked([&](problem &why) { return result(id, why); });
	}
	std::vector<std::string> results(const std::vector<std::uint64_t> &ids)
	{
		return detail::checked([&](problem &why) { return results(ids, why); });
	}
	bool send(const recipient &to, const std::string &name, const std::string &value = std::string(),
		  const std::string &key = std::string())
	{
		return detail::checked([&](problem &why) { return send(to, name, value, key, why); });
	}
	std::string logs(std::uint64_t id)
	{
		return detail::checked([&](problem &why) { return logs(id, why); });
	}
	template <class Rep, class Period>
	std::vector<stream_event> stream(std::uint64_t id, const std::string &cursor,
					 std::chrono::duration<Rep, Period> timeout)
	{
		return detail::checked([&](problem &why) {
			std::vector<stream_event> events = stream(id, cursor, timeout, why);

			if (why.code == DTSS_E_AGAIN)
				throw timed_out(why);
			return events;
		});
	}
	std::vector<stream_event> stream(std::uint64_t id, const std::string &cursor = std::string())
	{
		return detail::checked([&](problem &why) { return stream(id, cursor, why); });
	}
	task_info info(std::uint64_t id)
	{
		return detail::checked([&](problem &why) { return info(id, why); });
	}
	eta_info eta(std::uint64_t id)
	{
		return detail::checked([&](problem &why) { return eta(id, why); });
	}
	std::vector<task_info> list(const filter &f = filter())
	{
		return detail::checked([&](problem &why) {
			std::vector<task_info> found = list(f, why);

			if (!why.missing_cells.empty())
				throw incomplete(why, std::move(found));
			return found;
		});
	}
	std::uint64_t retry(std::uint64_t id)
	{
		return detail::checked([&](problem &why) { return retry(id, why); });
	}
	void set_queue(const dtss_queue_settings &settings)
	{
		detail::checked([&](problem &why) { return set_queue(settings, why), 0; });
	}
	void set_limit(const dtss_limit_settings &settings)
	{
		detail::checked([&](problem &why) { return set_limit(settings, why), 0; });
	}
	void pause(const std::string &queue)
	{
		detail::checked([&](problem &why) { return pause(queue, why), 0; });
	}
	void resume(const std::string &queue)
	{
		detail::checked([&](problem &why) { return resume(queue, why), 0; });
	}
	std::vector<queue_info> queues()
	{
		return detail::checked([&](problem &why) { return queues(why); });
	}
	queue_info queue(const std::string &name)
	{
		return detail::checked([&](problem &why) { return queue(name, why); });
	}
	std::vector<schedule_info> schedules()
	{
		return detail::checked([&](problem &why) { return schedules(why); });
	}
	void remove(std::uint64_t id)
	{
		detail::checked([&](problem &why) { return remove(id, why), 0; });
	}
	std::vector<limit_info> limits()
	{
		return detail::checked([&](problem &why) { return limits(why); });
	}
	void cancel(std::uint64_t id)
	{
		detail::checked([&](problem &why) { return cancel(id, why), 0; });
	}
	void ask(dtss_request &request, const std::function<void(const dtss_answer &)> &take)
	{
		detail::checked([&](problem &why) { return ask(request, take, why), 0; });
	}
	void join()
	{
		detail::checked([&](problem &why) { return join(why), 0; });
	}
#endif

      private:
	friend class events;
	friend node open(const char *path, const options &o, problem &why);

	/* Calls function(the library's node, arguments..., &c), sets why, and returns the result. */
	template <class F, class... Arguments>
	int invoke(detail::call &c, problem &why, F function, Arguments... arguments)
	{
		if (state_ == nullptr) {
			why = problem();
			why.set(DTSS_E_CLOSED, "the node is not open");
			return why.code;
		}
		if (state_->settings.on_warning)
			c.warnings_to(state_->settings.on_warning);
		const int rc = function(state_->handle, arguments..., &c);

		c.check(rc, why);
		return rc;
	}

	std::vector<stream_event> stream_within(std::uint64_t id, const std::string &cursor, std::int64_t timeout_ms,
						problem &why)
	{
		std::vector<stream_event> events;
		dtss_stream_event *list = nullptr;
		detail::call c;

		invoke(c, why, dtss_private_cpp_stream, id, cursor.c_str(), timeout_ms, &list);
		const std::unique_ptr<dtss_stream_event, void (*)(void *)> owner(list, std::free);

		for (; list != nullptr; list = list->next)
			events.push_back(stream_event{ list->type == DTSS_STREAM_RESTART, list->value, list->cursor });
		return events;
	}

	template <class F> void send_request(dtss_request &request, F &take, problem &why)
	{
		detail::call c;

		request.size = sizeof request;
		c.answers_to(take);
		invoke(c, why, dtss_private_cpp_ask, &request);
	}

	std::uint64_t submit_spec(const dtss_task_spec &spec, const std::vector<std::uint64_t> &inputs, bool detach,
				  problem &why)
	{
		std::uint64_t id = 0;
		detail::call c;

		invoke(c, why, dtss_private_cpp_submit, &spec, inputs.data(), inputs.size(), detach, &id);
		return id;
	}
	std::uint64_t submit_task(const task &t, problem &why)
	{
		const std::vector<std::uint64_t> inputs(t.inputs.begin(), t.inputs.end());

		return submit_spec(detail::spec_of(t).spec, inputs, t.detach, why);
	}

	void set_paused(const std::string &queue, std::uint64_t paused, problem &why)
	{
		dtss_queue_settings settings = dtss_queue_settings();

		settings.queue = queue.c_str();
		settings.fields = DTSS_SHARE_PAUSED;
		settings.paused = paused;
		set_queue(settings, why);
	}

	/* Unless names is null, tasks with other names are declined. They pass through no middleware. */
	void start(unsigned threads, const std::shared_ptr<const handlers> &names,
		   const std::function<void(attempt &)> &handler)
	{
		dtss_cpp_workers workers = dtss_cpp_workers();
		std::vector<void *> contexts;
		detail::call c;
		problem why;

		for (unsigned i = 0; state_ != nullptr && i < threads; i++)
			contexts.push_back(new detail::worker{ &state_->around, names, handler });
		workers.size = sizeof workers;
		workers.contexts = contexts.data();
		workers.count = contexts.size();
		workers.run = detail::worker::run;
		workers.has_handler = names ? detail::worker::has_handler : nullptr;
		workers.release = detail::worker::release;
		workers.may_decline = detail::program_declines();
		invoke(c, why, dtss_private_cpp_work, &workers);
#ifdef DTSS_EXCEPTIONS
		if (why) /* Without exceptions, join() reports this error. */
			throw error(why);
#endif
	}

	/* The destructor leaves it valid for the threads that run during a handler's exit(). */
	detail::state *state_ = nullptr;
};

/* The completion of a non-blocking call, or the progress of a watched task. */
struct event {
	dtss_app_event_type type; /* DTSS_APP_PROGRESS, DTSS_APP_FINISHED or DTSS_APP_CANCELLED */
	std::uint64_t id;
	problem why;        /* as node::result() or node::cancel() would have set it */
	task_info info;     /* of a watched task */
	std::string result; /* of a watched task that has succeeded */
};

namespace detail
{

/* Collects what the library's thread reads about one task after another, and makes events of it. */
class event_maker : public call
{
      public:
	event_maker()
	{
		answers_to(take_task_);
		values_to(take_result_);
	}

	/* The callbacks of struct dtss_cpp_event_maker. */
	static void *make(void *ctx, std::uint32_t type, std::uint64_t task, int error, int has_task) noexcept
	{
		event_maker &maker = static_cast<event_maker &>(*static_cast<call *>(ctx));
		/* NOLINTNEXTLINE(bugprone-unhandled-exception-at-new): no caller could catch it, so the program ends. */
		std::unique_ptr<event> e(new event());

		e->type = static_cast<dtss_app_event_type>(type);
		e->id = task;
		maker.check(error, e->why);
		if (has_task)
			e->info = maker.task_;
		e->result.swap(maker.result_);
		return e.release();
	}
	static void release(void *unread) noexcept
	{
		delete static_cast<event *>(unread);
	}

      private:
	task_info task_;
	std::string result_;
	const std::function<void(const dtss_answer &, dtss_node *)> take_task_ = [this](const dtss_answer &answer,
											dtss_node *from) {
		if (answer.type == DTSS_REQUEST_GET)
			task_ = info_of(*answer.u.task, from, 0);
	};
	const std::function<void(std::string)> take_result_ = [this](std::string value) { result_ = std::move(value); };
};

} /* namespace detail */

/* Non-blocking calls for an event loop. The node must outlive this object, whose destructor completes its cancellations. */
class events
{
      public:
	explicit events(node &jobs) : jobs_(jobs)
	{
		const dtss_cpp_event_maker maker = { sizeof maker, &maker_, detail::event_maker::make,
						     detail::event_maker::release };

		fd_ = std::max(dtss_private_cpp_events_open(&own_, &maker), -1);
	}
	~events()
	{
		if (own_ != nullptr)
			dtss_private_cpp_events_close(own_);
	}
	events(const events &) = delete;
	events &operator=(const events &) = delete;

	/* It is readable while next() has an event. It is -1 if the process has no descriptor left; every call fails then. */
	int fd() const
	{
		return fd_;
	}
	/* Both return false if DTSS_APP_PENDING_MAX calls are pending. Otherwise exactly one last event follows. */
	bool cancel(std::uint64_t id)
	{
		return begin(DTSS_APP_CANCELLED, id);
	}
	bool watch(std::uint64_t id)
	{
		return begin(DTSS_APP_PROGRESS, id);
	}
	/* Returns true and the oldest unread event, or false if there is none. */
	bool next(event &e)
	{
		const std::unique_ptr<event> oldest(
			own_ != nullptr ? static_cast<event *>(dtss_private_cpp_events_next(own_)) : nullptr);

		if (oldest)
			e = std::move(*oldest);
		return oldest != nullptr;
	}

      private:
	bool begin(dtss_app_event_type type, std::uint64_t id)
	{
		dtss_cpp_node *handle = jobs_.state_ != nullptr ? jobs_.state_->handle : nullptr;

		return own_ != nullptr && dtss_private_cpp_events_begin(own_, handle, type, id) == 0;
	}

	node &jobs_;
	detail::event_maker maker_;
	dtss_cpp_events *own_ = nullptr;
	int fd_ = -1;
};

/* path: a file that programs share, "dtss://HOST:PORT", a cluster as in "dtss://a:8080,b:8080", or ":memory:", for this
 * process alone. See dtss_sharing(7). With dtss::in_process(), a file belongs to this process, and "postgres:CONNINFO" makes the
 * process a member of a cluster. A path that is null or empty, as from a missing setting, is an error. */
inline node open(const char *path, const options &o, problem &why)
{
	std::unique_ptr<detail::state> opened(new detail::state(o));
	node n;

	opened->open(path, why);
	if (!why)
		n.state_ = opened.release();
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
