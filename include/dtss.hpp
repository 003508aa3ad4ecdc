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
#include <cstdlib>
#include <cstring>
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

namespace dtss
{

class attempt;

/* Why something was refused. */
struct problem {
	int code; /* DTSS_E_*; 0: nothing is wrong */
	std::string text;
	std::uint64_t conflict; /* with DTSS_E_CONFLICT from submit(), the task that has the key */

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
	std::uint64_t delay_ms;   /* from submission to the earliest start; 0: none */
	/* An agent runs the task in a container of this image; without argv, the image's own command runs. "": none */
	std::string image;
	dtss_pull pull = DTSS_PULL_MISSING;
	dtss_network network = DTSS_NETWORK_DEFAULT;
	std::vector<std::string> volumes; /* each is "SOURCE:TARGET" or "SOURCE:TARGET:ro" */
	std::string entrypoint;           /* the program that replaces the image's ENTRYPOINT and CMD; "": none */
	bool clear_entrypoint = false;    /* ignore the image's ENTRYPOINT even if entrypoint is "" */

	task(std::string its_name = std::string(), std::string its_payload = std::string())
	    : name(std::move(its_name)), payload(std::move(its_payload)), priority(0), attempts(0), backoff_ms(0),
	      timeout_ms(0), delay_ms(0)
	{
	}
};

/* What became of a task. */
struct outcome {
	std::uint32_t state; /* enum dtss_task_state */
	std::uint32_t cause; /* enum dtss_cause */
	std::int32_t exit_code;
	std::string detail;       /* a sentence about its last attempt; "": none */
	std::string image_digest; /* of the container image that its last attempt used; "": none */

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
	std::string token; /* the bearer token; "": that of DTSS_TOKEN */
	/* After stop(), and after each handler that returns then, the server has so long to store the ends. */
	std::uint32_t stop_wait_ms = 5000;
	/* If true, a step fails when its attempt has already used its name. By default, it warns in the task's stderr. */
	bool strict_steps = false;
	std::vector<std::string> queues; /* The worker runs only tasks of these queues; empty: all queues. */
	/* For dtsss:// and https://, set this to dtss_tls_open and link libdtss-tls. */
	decltype(&dtss_tls_open) tls = nullptr;
	/* PEM files; "": those of DTSS_CA, DTSS_CLIENT_CERT and DTSS_CLIENT_KEY. */
	std::string ca, client_cert, client_key;
};

/* Handlers by task name. A worker declines tasks with other names. */
typedef std::map<std::string, std::function<std::string(attempt &)>> handlers;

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
	explicit spec_of(const task &t)
	    : argv_(pointers(t.argv)), tags_(pointers(t.tags)), volumes_(pointers(t.volumes))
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
		spec.delay_ms = t.delay_ms;
		spec.image = text(t.image);
		spec.entrypoint = t.clear_entrypoint ? t.entrypoint.c_str() : text(t.entrypoint);
		spec.pull = t.pull;
		spec.network = t.network;
		spec.volumes = volumes_.data();
		spec.volume_count = volumes_.size();
	}
	spec_of(const spec_of &) = delete;
	spec_of &operator=(const spec_of &) = delete;

	dtss_task_spec spec;

      private:
	std::vector<const char *> argv_, tags_, volumes_;
	std::vector<dtss_after> after_;
};

inline std::string string_of(const char *s)
{
	return s != nullptr ? s : "";
}

/* Returns the first field in which a specification differs from a stored one, which has its defaults filled in. */
inline const char *differing(const dtss_task_spec &given, const dtss_task_spec &stored)
{
	typedef std::vector<std::string> list;
	typedef std::set<std::string> set;
	auto after = [](const dtss_task_spec &spec) {
		std::set<std::uint64_t> ids;

		for (std::size_t i = 0; i < spec.after_count; i++)
			ids.insert(spec.after[i].task.v);
		return ids;
	};
	const std::uint64_t backoff_ms = given.retry.backoff_ms_min;
	const std::pair<const char *, bool> same[] = {
		{ "name", string_of(given.name) == string_of(stored.name) },
		{ "payload", given.payload_len == stored.payload_len &&
				     (given.payload_len == 0 ||
				      std::memcmp(given.payload, stored.payload, given.payload_len) == 0) },
		{ "argv", list(given.argv, given.argv + given.argc) == list(stored.argv, stored.argv + stored.argc) },
		{ "image", string_of(given.image) == string_of(stored.image) },
		{ "entrypoint", !given.entrypoint == !stored.entrypoint &&
					string_of(given.entrypoint) == string_of(stored.entrypoint) },
		{ "pull", given.pull == stored.pull },
		{ "network", given.network == stored.network },
		{ "volumes", set(given.volumes, given.volumes + given.volume_count) ==
				     set(stored.volumes, stored.volumes + stored.volume_count) },
		{ "tags",
		  set(given.tags, given.tags + given.tag_count) == set(stored.tags, stored.tags + stored.tag_count) },
		{ "after", after(given) == after(stored) },
		{ "priority", given.priority == stored.priority },
		{ "attempts", std::max<std::uint32_t>(given.retry.attempts_max, 1) == stored.retry.attempts_max },
		{ "backoff_ms",
		  (backoff_ms != 0 ? backoff_ms : DTSS_BACKOFF_MS_MIN_DEFAULT) == stored.retry.backoff_ms_min },
		{ "timeout_ms", given.timeout_ms == stored.timeout_ms },
		{ "delay_ms or not_before_ns", given.not_before_ns == stored.not_before_ns },
	};

	for (const auto &field : same)
		if (!field.second)
			return field.first;
	return "a field that dtss::task does not have";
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
			name = shortened(outer_->name + "/" + own_name);
		innermost() = this;
	}
	~step_scope()
	{
		innermost() = outer_;
	}
	step_scope(const step_scope &) = delete;
	step_scope &operator=(const step_scope &) = delete;

	std::string name; /* including the names of the enclosing steps */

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
	bool stopped; /* stop() was called during the wait. */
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
			why.set(DTSS_E_FORKED, "in-memory node");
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
		std::lock_guard<std::mutex> lock(c->mutex_);

		c->abandoned_ = true;
		(void)dtss_node_slots(c->node_, dtss_now(), 0);
		c->settle();
	}

	bool strict_steps() const
	{
		return options_.strict_steps;
	}

	bool stopped()
	{
		std::lock_guard<std::mutex> lock(mutex_);

		return stopped_;
	}

	std::string store_identity()
	{
		std::lock_guard<std::mutex> lock(mutex_);
		struct dtss_node_info info = {};

		dtss_node_info(node_, &info);
		return std::string(info.identity, info.identity + sizeof info.identity);
	}

	int links(dtss_task_links &ret_links) /* This is for the take function of ask(), which holds the lock. */
	{
		return dtss_node_answer_links(node_, 0, &ret_links);
	}

	void open(const char *path, const options &o, problem &why)
	{
		std::vector<const char *> tags = pointers(o.tags), queues = pointers(o.queues);
		std::unique_ptr<dtss_queue_tags> queue_tags(new dtss_queue_tags());
		dtss_node_config cfg;
		char message[512] = "";
		int rc;

		rc = dtss_queue_tags_make(queue_tags.get(), queues.data(), queues.size());
		if (rc < 0) {
			why.set(rc, "options.queues: expected at most 32 names of 1 to 255 bytes");
			return;
		}
		tags.insert(tags.end(), queue_tags->tags, queue_tags->tags + queue_tags->count);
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
			why.set(DTSS_E_IO, "cannot create a pipe");
			return;
		}
		for (int fd : bell_) {
			(void)fcntl(fd, F_SETFD, FD_CLOEXEC);
			(void)fcntl(fd, F_SETFL, O_NONBLOCK);
		}
		if (!open_tls(cfg, o, why))
			return;
		rc = dtss_node_open(&node_, &cfg, dtss_now());
		if (rc < 0) {
			node_ = nullptr;
			why.set(rc);
			if (message[0] != '\0')
				why.text = message;
			return;
		}
		stop_wait_ = std::chrono::milliseconds(o.stop_wait_ms);
		options_ = o;
		for (std::string *file : { &options_.ca, &options_.client_cert, &options_.client_key })
			*file = absolute(*file);
		path_ = absolute(string_of(path));
		signal_mask blocked;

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

	/*
	 * Looks at a task until it has ended. After stop(), the task may never start, so the wait fails unless a handler of this
	 * node is running the task. A wait that begins after the last handler has returned is an ordinary client's.
	 */
	template <class F> void wait(std::uint64_t task, F ended, problem &why)
	{
		std::unique_lock<std::mutex> lock(mutex_);
		vigil v = { task, false, false };
		int ms = 1;

		vigils_.push_back(&v);
		for (;;) {
			v.stopped = v.stopped || (stopped_ && !running_.empty());
			bool give_up = v.stopped && running_.count(task) == 0;

			v.news = false;
			lock.unlock();
			if (ended())
				break;
			if (give_up) {
				why.code = DTSS_E_CLOSED;
				why.text = "stopped waiting for task " + std::to_string(task) +
					   " because the node was stopped";
				interrupt_handler();
				break;
			}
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

	bool in_handler() const;
	void interrupt_handler();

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

	/* A forked child may have changed its directory before it opens the store. */
	static std::string absolute(const std::string &path)
	{
		std::vector<char> directory(4096);

		if (path.empty() || path[0] == '/' || starts_with(path, "dtss://") || starts_with(path, "http://") ||
		    uses_tls(path) || getcwd(directory.data(), directory.size()) == nullptr)
			return path;
		return directory.data() + ("/" + path);
	}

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
			const bool has_text = answer.problem.expected != nullptr && answer.problem.expected[0] != '\0';
			const bool is_sentence = has_text && answer.result == DTSS_E_DENIED;

			c->why->set(answer.result,
				    answer.problem.field != nullptr && !is_sentence ? answer.problem.field : "");
			if (answer.result == DTSS_E_CONFLICT && answer.type == DTSS_REQUEST_SUBMIT)
				c->why->conflict = answer.u.submit.conflict.v;
			if (has_text)
				c->why->text += ": " + std::string(answer.problem.expected);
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

	void work_on(const std::function<void(attempt &)> &handler, const sigset_t &mask);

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
	std::mutex join_mutex_; /* Several threads may wait for the workers. It is taken before mutex_. */
	std::multiset<std::uint64_t> running_; /* the tasks of the running handlers */
	bool abandoned_ = false;               /* A handler has destroyed the node. */
	const pid_t pid_ = getpid();
	std::string path_; /* empty for an in-memory node */
	options options_;
	std::atomic<core *> child_{ nullptr }; /* in a forked child, the core that replaces this one */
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
	 * before this returns. A step that f calls is stored as "name/inner". See dtss_steps(7). */
	template <class F> std::string step(const std::string &name, F f, problem &why)
	{
		detail::step_scope scope(this, name);
		std::string value;
		int rc;

		why = problem();
		rc = core_.is_parents() ? DTSS_E_FORKED : resume(scope.name, name, value);
		if (rc >= 0 && is_repeated(scope.name, why))
			return std::string();
		if (rc == 0) {
			value = f();
			rc = record(scope.name, value);
		}
		if (rc < 0)
			why.set(rc, "step " + scope.name);
		else
			(void)use(scope.name, 1);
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
	/* This program has no handler for the task. The attempt does not count as failed, and other workers get the task first. */
	void decline()
	{
		declined_ = true;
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

	/* This step is recorded first. It tells the steps of this release from those of 0.2, which had no enclosing names. */
	static const char *scoped_mark()
	{
		return "dtss:scoped";
	}

	int record(const std::string &name, const std::string &value)
	{
		std::string ignored;
		int rc = name == scoped_mark() ? 1 : recall(scoped_mark(), ignored);

		if (rc == 0)
			rc = record(scoped_mark(), "");
		if (rc >= 0)
			rc = core_.surely([&](dtss_node *node) {
				return dtss_node_record(node, dtss_now(), fence_, name.c_str(), value.data(),
							value.size());
			});
		return rc == DTSS_E_STATE ? 0 : rc; /* It was recorded, but the response was lost. */
	}

	/* Like recall(), but a value that release 0.2 stored under a nested step's own name goes to the first step that asks. */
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
		if (use(name, 1) > 1)
			return 0;
		rc = record(full, value);
		return rc < 0 ? rc : 1;
	}

	/* Adds to the number of completed calls of a step, and returns that number. */
	unsigned use(const std::string &name, unsigned count)
	{
		std::lock_guard<std::mutex> lock(steps_mutex_);

		return uses_[name] += count;
	}

	/* Reports a step name that this attempt has used before. Returns true if that is an error. */
	bool is_repeated(const std::string &name, problem &why)
	{
		unsigned uses = use(name, 0);
		std::string text = "step \"" + name +
				   "\" was already called in this attempt, and all calls share one stored result; "
				   "give each call its own name, for example by including its arguments";

		if (uses > 0 && core_.strict_steps()) {
			why.code = DTSS_E_STATE;
			why.text = text;
		} else if (uses == 1) {
			log("dtss: warning: " + text + "\n");
		}
		return static_cast<bool>(why);
	}

	void log(const std::string &text)
	{
		std::lock_guard<std::mutex> lock(steps_mutex_);
		dtss_request request = dtss_request();
		problem why;

		request.type = DTSS_REQUEST_LOG_APPEND;
		request.u.log_append.task.v = task_;
		request.u.log_append.chunk.fence = fence_;
		request.u.log_append.chunk.stream = DTSS_LOG_STDERR;
		request.u.log_append.chunk.offset = logged_;
		request.u.log_append.chunk.data = text.data();
		request.u.log_append.chunk.len = text.size();
		core_.ask(request, detail::ignore, why, true);
		if (!why)
			logged_ += text.size();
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
			fail("the result could not be stored: " + why.text);
		return !unanswered;
	}

	void end()
	{
		dtss_outcome outcome = dtss_outcome();

		core_.handler_returned();
		if (declined_) {
			outcome.cause = DTSS_CAUSE_RELEASED;
			outcome.err = 65537; /* The scheduler recognizes a declined attempt by this value. */
			failure_ = "no handler for task name \"" + name() + "\"";
		} else if (exit_code_ != 0 ? interrupted_ && core_.stopped() : has_result_ && !leave_result()) {
			outcome.cause = DTSS_CAUSE_RELEASED;
		} else {
			outcome.cause = stopping() ? DTSS_CAUSE_CANCEL : DTSS_CAUSE_EXIT;
		}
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
	bool declined_ = false;
	bool interrupted_ = false;            /* stop() has ended one of the handler's waits. */
	std::atomic<bool> unscoped_{ false }; /* Steps that earlier attempts recorded are those of release 0.2. */
	std::mutex steps_mutex_;              /* protects the next two */
	std::map<std::string, unsigned> uses_;
	std::uint64_t logged_ = 0;
};

namespace detail
{

inline bool core::in_handler() const
{
	return current_attempt() != nullptr && &current_attempt()->core_ == this;
}

inline void core::interrupt_handler()
{
	if (in_handler())
		current_attempt()->interrupted_ = true;
}

/* The thread blocks all signals, but a handler gets the mask of work()'s caller, because its subprocesses inherit the mask. */
inline void core::work_on(const std::function<void(attempt &)> &handler, const sigset_t &mask)
{
	std::unique_lock<std::mutex> lock(mutex_);

	while (!stopped_ && !abandoned_) {
		dtss_work work;
		int rc = dtss_node_take(node_, dtss_now(), &work);

		if (ending_ > 0)
			stepped_.notify_all();  /* Taking may have read the answer to an end. */
		if (rc == 1 && !work.stop) {    /* who works on what is to be stopped asks by himself */
			attempt a(*this, work); /* its specification is gone after the next call */

			settle();
			work_came_.notify_one(); /* there may be more */
			auto running = running_.insert(a.task());

			lock.unlock();
			{
				signal_mask callers(&mask);

				current_attempt() = &a;
				a.run(handler);
				if (is_parents()) /* The handler has forked, and has returned in the child too. */
					std::exit(a.exit_code_);
				current_attempt() = nullptr;
			}
			a.end();
			lock.lock();
			running_.erase(running);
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
	signal_mask blocked;
	const sigset_t mask = blocked.before;

	stopped_ = false;
	(void)dtss_node_slots(node_, dtss_now(), working_ += threads);
	settle();
	for (unsigned i = 0; i < threads; i++)
		workers_.emplace_back([this, handler, mask] { work_on(handler, mask); });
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
		return submit_delayed(spec, 0, why);
	}
	std::uint64_t submit(const task &t, problem &why)
	{
		if (t.delay_ms <= DTSS_DURATION_MS_MAX)
			return submit_task(detail::spec_of(t).spec, why);
		why.set(DTSS_E_TOO_BIG, "delay_ms: expected at most " + std::to_string(DTSS_DURATION_MS_MAX));
		return 0;
	}

	/* Waits until the task has ended. Here and below, the ID of a task that was retried by hand stands for the newest retry. */
	outcome wait(std::uint64_t id, problem &why)
	{
		return wait_for_latest(id, why);
	}

	/* Waits until it has succeeded, and gives what it left: "" when that is nothing. DTSS_E_STATE: it did not succeed. */
	std::string result(std::uint64_t id, problem &why)
	{
		dtss_request request = dtss_request();
		outcome end = wait_for_latest(id, why);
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

		(void)latest(id, why);
		request.type = DTSS_REQUEST_CANCEL;
		request.u.task.v = id;
		if (!why)
			ask(request, detail::ignore, why);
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
		problem why;

		if (detail::core *c = own(why))
			c->work(threads, [handler](attempt &a) mutable {
				detail::call_handler(handler, a, typename std::is_void<returned>::type());
			});
#ifdef DTSS_EXCEPTIONS
		if (why) /* Without exceptions, join() reports this error. */
			throw error(why);
#endif
	}
	void work(unsigned threads, handlers by_name)
	{
		work(threads, [by_name](attempt &a) {
			auto found = by_name.find(a.name());

			if (found == by_name.end())
				a.decline();
			else
				a.result(found->second(a));
		});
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

	detail::core *own(problem &why)
	{
		why = problem();
		if (core_ != nullptr)
			return core_->of_this_process(why);
		why.set(DTSS_E_CLOSED, "the node is not open");
		return nullptr;
	}

	std::uint64_t submit_once(const dtss_task_spec &spec, problem &why)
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

	/* Only a key needs the delay itself. Otherwise, and for a scheduler of release 0.2, it becomes a start time. */
	std::uint64_t submit_task(dtss_task_spec spec, problem &why)
	{
		const std::uint64_t delay_ms = spec.delay_ms;

		if (delay_ms == 0 || spec.key != nullptr) {
			std::uint64_t id = submit_delayed(spec, 0, why);

			if (delay_ms == 0 || why.code != DTSS_E_VERSION)
				return id;
		}
		spec.not_before_ns = dtss_now().wall_ns + static_cast<std::int64_t>(delay_ms) * 1000000;
		spec.delay_ms = 0;
		return submit_delayed(spec, delay_ms, why);
	}

	/*
	 * delay_ms is the delay from which the start time was computed, or 0. If the task that has the key was delayed by as much,
	 * to within a minute, its start time is submitted instead. A real conflict names that task and the field that differs.
	 */
	std::uint64_t submit_delayed(const dtss_task_spec &spec, std::uint64_t delay_ms, problem &why)
	{
		std::uint64_t id = submit_once(spec, why);
		dtss_request request = dtss_request();
		std::int64_t start_ns = 0;
		std::string field;
		problem unknown;
		auto take = [&](const dtss_answer &answer) {
			const dtss_task_view &known = *answer.u.task;
			std::int64_t known_ms = (known.spec->not_before_ns - known.created_ns) / 1000000;
			dtss_task_spec given = spec;

			if (spec.delay_ms > 0)
				given.not_before_ns =
					known.created_ns + static_cast<std::int64_t>(spec.delay_ms) * 1000000;
			field = detail::differing(given, *known.spec);
			if (delay_ms > 0 && std::llabs(known_ms - static_cast<std::int64_t>(delay_ms)) <= 60000)
				start_ns = known.spec->not_before_ns;
		};

		if (why.code != DTSS_E_CONFLICT || why.conflict == 0)
			return id;
		request.type = DTSS_REQUEST_GET;
		request.u.task.v = why.conflict;
		ask(request, take, unknown);
		if (start_ns != 0) {
			dtss_task_spec again = spec;

			again.not_before_ns = start_ns;
			return submit_delayed(again, 0, why);
		}
		why.set(DTSS_E_CONFLICT, "key \"" + detail::string_of(spec.key) + "\" belongs to task " +
						 std::to_string(why.conflict) +
						 (field.empty() ? "" : ", which differs in " + field));
		return 0;
	}

	outcome get(std::uint64_t id, dtss_task_links &links, problem &why)
	{
		dtss_request request = dtss_request();
		detail::core *c = own(why);
		outcome end;
		auto take = [&](const dtss_answer &answer) {
			const dtss_task_view *view = answer.u.task;

			end.state = view->state;
			end.cause = view->cause;
			if (view->attempt_count > 0) {
				const dtss_outcome &last = view->attempts[view->attempt_count - 1].outcome;
				char digest[DTSS_IMAGE_DIGEST_LEN_MAX + 1];

				end.exit_code = last.exit_code;
				end.detail = detail::string_of(dtss_outcome_image(&last, digest));
				end.image_digest = digest;
			}
			(void)c->links(links);
		};

		links = dtss_task_links();
		links.size = sizeof links;
		request.type = DTSS_REQUEST_GET;
		request.u.task.v = id;
		if (c != nullptr)
			c->ask(request, take, why);
		return end;
	}

	bool was_retried(std::uint64_t id)
	{
		dtss_task_links links;
		problem why;

		(void)get(id, links, why);
		return links.retried_by.v != 0;
	}

	/* Follows a task that did not succeed to its newest retry, and changes id to that task. */
	outcome latest(std::uint64_t &id, problem &why)
	{
		dtss_task_links links;
		outcome end = get(id, links, why);

		for (int polls = 0; !why && !end.ok() && dtss_task_state_terminal(end.state);) {
			std::uint64_t next = links.retried_by.v;

			if (next == 0) {
				if (end.state != DTSS_TASK_SKIPPED || polls++ == 100 || !was_retried(links.culprit.v))
					break;
				(void)poll(nullptr, 0,
					   10); /* A skipped task is retried shortly after its failed dependency. */
				next = id;
			}
			outcome later = get(next, links, why);

			if (why.code == DTSS_E_NOT_FOUND) { /* The retry has been removed. */
				why = problem();
				break;
			}
			id = next;
			end = later;
		}
		return end;
	}

	outcome wait_for_latest(std::uint64_t &id, problem &why)
	{
		detail::core *c = own(why);
		outcome end;

		while (!why && !dtss_task_state_terminal(end.state)) {
			const std::uint64_t watched = id;
			const std::string store = c->store_identity();

			c->wait(
				watched,
				[&] {
					end = latest(id, why);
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

/* path: a file that programs share, "dtss://HOST:PORT", a cluster as in "dtss://a:8080,b:8080", or NULL: in memory, for this
 * process alone. See dtss_sharing(7). */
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
