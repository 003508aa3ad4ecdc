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
#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <cstring>
#include <exception>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <stdexcept>
#include <string>
#include <thread>
#include <type_traits>
#include <utility>
#include <vector>
#include <fcntl.h>
#include <poll.h>
#include <unistd.h>
#include <dtss.h>

#if defined(__cpp_exceptions) || defined(__EXCEPTIONS)
#define DTSS_EXCEPTIONS 1
#endif

namespace dtss
{

class attempt;

/* Why something was refused. */
struct problem {
	int code; /* DTSS_E_*; 0: nothing is wrong */
	std::string text;

	problem() : code(0)
	{
	}
	explicit operator bool() const
	{
		return code < 0;
	}
	void set(int error, const std::string &about = std::string())
	{
		code = error;
		text = about.empty() ? dtss_strerror(error) : about + ": " + dtss_strerror(error);
	}
};

#ifdef DTSS_EXCEPTIONS
class error : public std::runtime_error
{
      public:
	explicit error(const problem &why) : std::runtime_error(why.text), code_(why.code)
	{
	}
	int code() const noexcept /* DTSS_E_* */
	{
		return code_;
	}

      private:
	int code_;
};
#endif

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
	std::uint32_t attempts;   /* 0: 1 */
	std::uint64_t backoff_ms; /* before the second; 0: 1000 */
	std::uint64_t timeout_ms; /* of one; 0: none */

	task(std::string its_name = std::string(), std::string its_payload = std::string())
	    : name(std::move(its_name)), payload(std::move(its_payload)), priority(0), attempts(0), backoff_ms(0),
	      timeout_ms(0)
	{
	}
};

/* What became of a task. */
struct outcome {
	std::uint32_t state; /* enum dtss_task_state */
	std::uint32_t cause; /* enum dtss_cause */
	std::int32_t exit_code;
	std::string detail; /* a sentence about its last attempt; "": none */

	outcome() : state(DTSS_TASK_NEW), cause(DTSS_CAUSE_NONE), exit_code(0)
	{
	}
	bool ok() const
	{
		return state == DTSS_TASK_SUCCEEDED;
	}
};

struct options {
	std::string worker; /* its name; "": one is found */
	std::vector<std::string> tags;
	std::string token; /* that a dtss://HOST:PORT wants; "": none */
	/* After stop(), and after each handler that returns then, the server has so long to store the ends. */
	std::uint32_t stop_wait_ms = 5000;
};

namespace detail
{

inline void ignore(const dtss_answer &)
{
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

/* A specification for as long as its task stays. */
class spec_of
{
      public:
	explicit spec_of(const task &t) : argv_(pointers(t.argv)), tags_(pointers(t.tags))
	{
		std::memset(&spec, 0, sizeof spec);
		for (std::uint64_t id : t.after) {
			dtss_after after = dtss_after();

			after.task.v = id;
			after_.push_back(after);
		}
		spec.size = sizeof spec;
		spec.name = text(t.name);
		spec.queue = text(t.queue);
		spec.key = text(t.key);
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
		spec.retry.backoff_ms_min = t.backoff_ms;
		spec.timeout_ms = t.timeout_ms;
	}
	spec_of(const spec_of &) = delete;
	spec_of &operator=(const spec_of &) = delete;

	dtss_task_spec spec;

      private:
	std::vector<const char *> argv_, tags_;
	std::vector<dtss_after> after_;
};

/* A request on its way; its asker waits. */
struct call {
	const std::function<void(const dtss_answer &)> *take;
	problem *why;
	bool done;
};

/* Somebody waits for the end of a task. */
struct vigil {
	std::uint64_t task;
	bool news;
};

/*
 * A node, its lock, and the thread that keeps it going:
 *
 *      any thread ── lock, a function on the node, settle() ──► node ◄── step, answers ── keeper, or it sleeps until due_
 */
class core
{
      public:
	core() : node_(nullptr), fd_serial_(0), due_(0), closing_(false), stopped_(false), ending_(0), working_(0)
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

	void open(const char *path, const options &o, problem &why)
	{
		std::vector<const char *> tags = pointers(o.tags);
		dtss_node_config cfg;
		char message[512] = "";
		int rc;

		std::memset(&cfg, 0, sizeof cfg);
		cfg.size = sizeof cfg;
		cfg.path = path;
		cfg.token = text(o.token);
		cfg.worker = text(o.worker);
		cfg.tags = tags.data();
		cfg.tag_count = tags.size();
		cfg.message = message;
		cfg.message_cap = sizeof message;
		if (pipe(bell_) < 0) {
			why.set(DTSS_E_IO, "pipe");
			return;
		}
		for (int fd : bell_) {
			(void)fcntl(fd, F_SETFD, FD_CLOEXEC);
			(void)fcntl(fd, F_SETFL, O_NONBLOCK);
		}
		rc = dtss_node_open(&node_, &cfg, dtss_now());
		if (rc < 0) {
			node_ = nullptr;
			why.set(rc);
			if (message[0] != '\0')
				why.text = message;
			return;
		}
		stop_wait_ = std::chrono::milliseconds(o.stop_wait_ms);
		keeper_ = std::thread(&core::keep, this);
	}

	/* A request for_work is given up with the work, and its outcome is then unknown. */
	void ask(dtss_request &request, const std::function<void(const dtss_answer &)> &take, problem &why,
		 bool for_work = false)
	{
		std::unique_lock<std::mutex> lock(mutex_);
		call c = { &take, &why, false };
		int rc;

		request.size = sizeof request;
		request.token = ++token_;
		rc = dtss_node_request(node_, dtss_now(), &request);
		if (rc < 0) {
			why.set(rc);
			return;
		}
		calls_[request.token] = &c;
		settle();
		while (!c.done && !(for_work && out_of_time())) {
			if (for_work && stopped_)
				(void)answered_.wait_until(lock, clock::time_point(give_up_at_));
			else
				answered_.wait(lock);
		}
		calls_.erase(request.token);
		if (!c.done)
			why.set(DTSS_E_UNKNOWN);
	}

	/* Looks at a task until it has ended. */
	template <class F> void wait(std::uint64_t task, F ended)
	{
		std::unique_lock<std::mutex> lock(mutex_);
		vigil v = { task, false };
		int ms = 1;

		vigils_.push_back(&v);
		for (;;) {
			v.news = false;
			lock.unlock();
			if (ended())
				break;
			lock.lock();
			/* what happens is heard of from the first time on that anybody waits, but not yet then */
			ms = ms < 500 ? ms * 2 : 1000;
			(void)changed_.wait_for(lock, std::chrono::milliseconds(ms), [&v] { return v.news; });
		}
		lock.lock();
		vigils_.erase(std::find(vigils_.begin(), vigils_.end(), &v));
	}

	void work(unsigned threads, const std::function<void(attempt &)> &handler);

	/* Until stop(), or until the node can be given nothing any more. */
	void join(problem &why)
	{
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

		end_work(problem());
	}

	/* Calls f on the node, again while nobody answers. f holds the lock while it waits, so it is not begun without a server. */
	template <class F> int surely(F f)
	{
		std::unique_lock<std::mutex> lock(mutex_);

		give_up_at_ = clock::now() + stop_wait_;
		for (;;) {
			int rc = server_is_away() ? DTSS_E_NOT_LEADER : f(node_);

			settle();
			if ((rc != DTSS_E_UNKNOWN && rc != DTSS_E_NOT_LEADER) || out_of_time())
				return rc;
			(void)stepped_.wait_for(lock, std::chrono::milliseconds(100));
		}
	}

	void handler_returned()
	{
		std::lock_guard<std::mutex> lock(mutex_);

		give_up_at_ = clock::now() + stop_wait_;
	}

	bool given_up()
	{
		std::lock_guard<std::mutex> lock(mutex_);

		return out_of_time();
	}

	bool stopping(std::uint64_t fence)
	{
		std::lock_guard<std::mutex> lock(mutex_);

		return dtss_node_stopping(node_, fence) != 0;
	}

	/* Returns when the end of that attempt is stored, or somebody else has its task; or after a while without an answer when
	 * the work is to stop. */
	void finish(std::uint64_t fence, const dtss_outcome &outcome)
	{
		std::unique_lock<std::mutex> lock(mutex_);
		int rc;

		ending_++;
		for (;;) {
			rc = dtss_node_end(node_, dtss_now(), fence, &outcome);
			settle();
			if ((rc != DTSS_E_AGAIN && rc != DTSS_E_UNKNOWN && rc != DTSS_E_NOMEM) || out_of_time())
				break;
			(void)stepped_.wait_for(lock, std::chrono::milliseconds(100));
		}
		ending_--;
	}

      private:
	typedef std::chrono::steady_clock clock;

	bool server_is_away()
	{
		struct dtss_node_info info = {};

		(void)dtss_node_step(node_, dtss_now());
		settle();
		ring(); /* The keeper tells the workers what that step has brought. */
		dtss_node_info(node_, &info);
		return info.state == DTSS_NODE_RECOVERING;
	}

	bool out_of_time() const
	{
		return stopped_ && clock::now() >= give_up_at_;
	}

	void ring()
	{
		ssize_t written = write(bell_[1], "", 1); /* when it is full, it rings already */

		(void)written;
	}

	/* After each call on the node: what came with it is handed out, and the keeper wakes when it sleeps for too long. */
	void settle()
	{
		dtss_answer answer;
		dtss_event event;

		while (!vigils_.empty() && dtss_node_event(node_, &event) == 1)
			tell(event);
		while (dtss_node_answer(node_, &answer) == 1)
			hand_out(answer);
		if (dtss_node_next_ns(node_) < due_ || dtss_node_fd_serial(node_) != fd_serial_)
			ring();
	}

	void tell(const dtss_event &event)
	{
		if (event.type != DTSS_EVENT_TASK || !dtss_task_state_terminal(event.to))
			return;
		for (vigil *v : vigils_)
			v->news = v->news || v->task == event.task;
		changed_.notify_all();
	}

	void hand_out(const dtss_answer &answer)
	{
		auto found = calls_.find(answer.token);

		if (found == calls_.end())
			return;
		call *c = found->second;
		if (answer.result < 0) {
			c->why->set(answer.result, answer.problem.field != nullptr ? answer.problem.field : "");
			if (answer.problem.expected != nullptr && answer.problem.expected[0] != '\0')
				c->why->text += std::string(": ") + answer.problem.expected;
		} else {
			(*c->take)(answer);
		}
		c->done = true;
		answered_.notify_all();
	}

	static int wait_ms(std::uint64_t due)
	{
		std::uint64_t now = dtss_now().mono_ns, ms = due > now ? (due - now - 1) / 1000000 + 1 : 0;

		return ms < 60000 ? static_cast<int>(ms) : 60000;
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
			work_came_.notify_one();
			if (ending_ > 0)
				stepped_.notify_all();
			/* one that has failed answers every request with its error */
			due_ = rc < 0 ? dtss_now().mono_ns + 100000000 : dtss_node_next_ns(node_);
			fd_serial_ = dtss_node_fd_serial(node_);
			fds[0].fd = dtss_node_fd(node_);
			lock.unlock();
			(void)poll(fds, 2, wait_ms(due_));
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
		work_came_.notify_all();
		answered_.notify_all();
		ended_.notify_all();
	}

	void join_workers()
	{
		if (workers_.empty())
			return;
		for (std::thread &t : workers_)
			if (t.joinable())
				t.join();
		workers_.clear();
		give_back();
	}

	/* What has come and was not begun: nobody waits for its lease, and it does not count as tried. */
	void give_back()
	{
		dtss_outcome released = dtss_outcome();
		dtss_work work;
		int rc;

		released.cause = DTSS_CAUSE_RELEASED;
		do {
			{
				std::lock_guard<std::mutex> lock(mutex_);

				rc = dtss_node_take(node_, dtss_now(), &work);
				settle();
			}
			if (rc == 1 && !work.stop)
				finish(work.fence, released);
		} while (rc == 1);
	}

	void work_on(const std::function<void(attempt &)> &handler);

	std::mutex mutex_; /* whoever calls the node holds it */
	std::condition_variable answered_, changed_, work_came_, stepped_, ended_;
	dtss_node *node_;
	int bell_[2];
	std::uint64_t fd_serial_; /* the keeper sleeps on that descriptor, */
	std::uint64_t due_;       /* and until then */
	bool closing_, stopped_;
	int ending_; /* threads that report an end */
	unsigned working_;
	std::chrono::milliseconds stop_wait_{};
	clock::time_point give_up_at_; /* once it is stopped */
	std::uint64_t token_ = 0;
	std::map<std::uint64_t, call *> calls_; /* that are waited for, by token */
	std::vector<vigil *> vigils_;
	problem failed_;
	std::thread keeper_;
	std::vector<std::thread> workers_;
};

} /* namespace detail */

/* What a handler works on. */
class attempt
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
	std::string payload() const
	{
		return std::string(static_cast<const char *>(spec_->payload), spec_->payload_len);
	}
	/* To be asked from time to time: true when the task was cancelled or has run into its timeout. */
	bool stopping() const
	{
		return core_.stopping(fence_);
	}
	/* What f returns, a string: it is called unless an earlier attempt of this task has done a step of that name, and recorded
	 * before this returns. See dtss_steps(7). */
	template <class F> std::string step(const std::string &name, F f, problem &why)
	{
		std::string value;
		int rc = recall(name, value);

		if (rc == 0) {
			value = f();
			rc = core_.surely([&](dtss_node *node) {
				return dtss_node_record(node, dtss_now(), fence_, name.c_str(), value.data(),
							value.size());
			});
		}
		why = problem();
		if (rc < 0 && rc != DTSS_E_STATE) /* that is: it was recorded before its answer was lost */
			why.set(rc, "step " + name);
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
	}

      private:
	friend class detail::core;

	attempt(detail::core &core, const dtss_work &work)
	    : core_(core), task_(work.task.v), fence_(work.fence), number_(work.attempt), spec_(nullptr),
	      has_result_(false), exit_code_(0)
	{
		bytes_.resize(dtss_spec_encode(work.spec, nullptr, 0));
		(void)dtss_spec_encode(work.spec, bytes_.data(), bytes_.size());
		if (dtss_spec_decode(bytes_.data(), bytes_.size(), dtss_mem_libc(), &spec_) < 0)
			std::terminate(); /* no memory, as for the line before */
	}
	~attempt()
	{
		dtss_spec_free(spec_, dtss_mem_libc());
	}
	attempt(const attempt &) = delete;
	attempt &operator=(const attempt &) = delete;

	void run(const std::function<void(attempt &)> &handler)
	{
#ifdef DTSS_EXCEPTIONS
		try {
			handler(*this);
		} catch (const std::exception &e) {
			fail(e.what());
		} catch (...) {
			fail("it threw something that is no std::exception");
		}
#else
		handler(*this);
#endif
	}

	int recall(const std::string &name, std::string &value)
	{
		return core_.surely([&](dtss_node *node) {
			const void *bytes;
			size_t len;
			int rc = dtss_node_recall(node, dtss_now(), fence_, name.c_str(), &bytes, &len);

			if (rc == 1)
				value.assign(static_cast<const char *>(bytes), len);
			return rc;
		});
	}

	/* Its result is stored before its end is told. False: the server did not answer in time. */
	bool leave_result()
	{
		dtss_request request = dtss_request();
		problem why;
		bool unanswered;

		request.type = DTSS_REQUEST_LOG_APPEND;
		request.u.log_append.task.v = task_;
		request.u.log_append.chunk.fence = fence_;
		request.u.log_append.chunk.stream = DTSS_LOG_RESULT;
		request.u.log_append.chunk.data = result_.data();
		request.u.log_append.chunk.len = result_.size();
		do {
			why = problem();
			core_.ask(request, detail::ignore, why, true);
			unanswered = why.code == DTSS_E_UNKNOWN || why.code == DTSS_E_NOT_LEADER;
		} while (unanswered && !core_.given_up());           /* each took a while */
		if (why && !unanswered && why.code != DTSS_E_FENCED) /* else the end will be refused, too */
			fail("its result was refused: " + why.text);
		return !unanswered;
	}

	void end()
	{
		dtss_outcome outcome = dtss_outcome();

		core_.handler_returned();
		if (exit_code_ == 0 && has_result_ && !leave_result())
			outcome.cause = DTSS_CAUSE_RELEASED;
		else
			outcome.cause = stopping() ? DTSS_CAUSE_CANCEL : DTSS_CAUSE_EXIT;
		outcome.exit_code = exit_code_;
		failure_.resize(std::min<std::size_t>(failure_.size(), DTSS_DETAIL_LEN_MAX));
		outcome.detail = detail::text(failure_);
		core_.finish(fence_, outcome);
	}

	detail::core &core_;
	std::uint64_t task_, fence_;
	std::uint32_t number_;
	std::vector<unsigned char> bytes_;
	dtss_task_spec *spec_;
	std::string result_;
	bool has_result_;
	std::string failure_;
	int exit_code_;
};

namespace detail
{

inline void core::work_on(const std::function<void(attempt &)> &handler)
{
	std::unique_lock<std::mutex> lock(mutex_);

	while (!stopped_) {
		dtss_work work;
		int rc = dtss_node_take(node_, dtss_now(), &work);

		if (ending_ > 0)
			stepped_.notify_all();  /* Taking may have read the answer to an end. */
		if (rc == 1 && !work.stop) {    /* who works on what is to be stopped asks by himself */
			attempt a(*this, work); /* its specification is gone after the next call */

			settle();
			work_came_.notify_one(); /* there may be more */
			lock.unlock();
			a.run(handler);
			a.end();
			lock.lock();
			continue;
		}
		settle();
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

inline void core::work(unsigned threads, const std::function<void(attempt &)> &handler)
{
	std::lock_guard<std::mutex> lock(mutex_);

	stopped_ = false;
	(void)dtss_node_slots(node_, dtss_now(), working_ += threads);
	settle();
	for (unsigned i = 0; i < threads; i++)
		workers_.emplace_back([this, handler] { work_on(handler); });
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

/* Tasks, and workers for them. It is moved, not copied; its end waits for the handlers that run. */
class node
{
      public:
	node() = default;

	/* The id of the task, which is stored from here on. */
	std::uint64_t submit(const dtss_task_spec &spec, problem &why)
	{
		dtss_request request = dtss_request();
		std::uint64_t id = 0;
		auto take = [&id](const dtss_answer &answer) { id = answer.u.submit.ids[0].v; };

		request.type = DTSS_REQUEST_SUBMIT;
		request.u.submit.specs = &spec;
		request.u.submit.count = 1;
		ask(request, take, why);
		return id;
	}
	std::uint64_t submit(const task &t, problem &why)
	{
		return submit(detail::spec_of(t).spec, why);
	}

	/* Waits until the task has ended. */
	outcome wait(std::uint64_t id, problem &why)
	{
		outcome end;

		core_->wait(id, [&] {
			get(id, end, why);
			return why || dtss_task_state_terminal(end.state);
		});
		return end;
	}

	/* Waits until it has succeeded, and gives what it left: "" when that is nothing. DTSS_E_STATE: it did not succeed. */
	std::string result(std::uint64_t id, problem &why)
	{
		dtss_request request = dtss_request();
		outcome end = wait(id, why);
		std::string bytes;
		auto take = [&bytes](const dtss_answer &answer) {
			bytes.assign(static_cast<const char *>(answer.u.log.data), answer.u.log.len);
		};

		if (!why && !end.ok()) {
			why.code = DTSS_E_STATE;
			why.text = "task " + std::to_string(id) + ": " + dtss_task_state_name(end.state) +
				   (end.detail.empty() ? "" : ": " + end.detail);
		}
		if (why)
			return bytes;
		request.type = DTSS_REQUEST_LOG_READ;
		request.u.log_read.task.v = id;
		request.u.log_read.chunk.stream = DTSS_LOG_RESULT;
		request.u.log_read.chunk.len = DTSS_RESULT_LEN_MAX;
		ask(request, take, why);
		if (why.code == DTSS_E_NOT_FOUND)
			why = problem();
		return bytes;
	}

	void cancel(std::uint64_t id, problem &why)
	{
		dtss_request request = dtss_request();

		request.type = DTSS_REQUEST_CANCEL;
		request.u.task.v = id;
		ask(request, detail::ignore, why);
	}

	/* Any request of dtss_node_request(3). take sees the answer, unless it is a refusal, and calls nothing on the node. */
	void ask(dtss_request &request, const std::function<void(const dtss_answer &)> &take, problem &why)
	{
		why = problem();
		core_->ask(request, take, why);
	}

	/* Starts so many threads. Each calls handler(dtss::attempt &) for one attempt after the other, and what that returns, if
	 * anything, is the result of the task. */
	template <class F> void work(unsigned threads, F handler)
	{
		typedef decltype(handler(std::declval<attempt &>())) returned;

		core_->work(threads, [handler](attempt &a) mutable {
			detail::call_handler(handler, a, typename std::is_void<returned>::type());
		});
	}

	/* Nothing new is begun. */
	void stop()
	{
		core_->stop();
	}

	/* Waits until somebody calls stop() and no handler runs, or until nothing more can come: another program has taken its
	 * name, or the store has failed. */
	void join(problem &why)
	{
		core_->join(why);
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

	void get(std::uint64_t id, outcome &end, problem &why)
	{
		dtss_request request = dtss_request();
		auto take = [&end](const dtss_answer &answer) {
			const dtss_task_view *view = answer.u.task;

			end.state = view->state;
			end.cause = view->cause;
			if (view->attempt_count == 0)
				return;
			const dtss_outcome &last = view->attempts[view->attempt_count - 1].outcome;
			end.exit_code = last.exit_code;
			end.detail = last.detail != nullptr ? last.detail : "";
		};

		request.type = DTSS_REQUEST_GET;
		request.u.task.v = id;
		ask(request, take, why);
	}

	std::unique_ptr<detail::core> core_;
};

/* path: a file that programs share, "dtss://HOST:PORT", or NULL: in memory, for this process alone. See dtss_sharing(7). */
inline node open(const char *path, const options &o, problem &why)
{
	node n;

	why = problem();
	n.core_.reset(new detail::core);
	n.core_->open(path, o, why);
	if (why)
		n.core_.reset();
	return n;
}

#ifdef DTSS_EXCEPTIONS
inline node open(const char *path = nullptr, const options &o = options())
{
	problem why;
	node n = open(path, o, why);

	if (why)
		throw error(why);
	return n;
}
inline node open(const std::string &path, const options &o = options())
{
	return open(path.c_str(), o);
}
#endif

} /* namespace dtss */

#endif
