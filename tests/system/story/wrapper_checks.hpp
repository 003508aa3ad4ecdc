/* SPDX-License-Identifier: MIT */
/* Scenarios for the C++ header alone. wrappers.c has the output that each must print. */
#ifndef TESTS_WRAPPER_CHECKS_HPP
#define TESTS_WRAPPER_CHECKS_HPP

#include <dtss.hpp>
#include <future>
#include <iostream>
#include <sys/wait.h>
#include "wrapper_handlers.hpp"

namespace checks
{

inline dtss::task with_attempts(std::uint32_t attempts)
{
	dtss::task task;

	task.attempts = attempts;
	task.backoff_ms = 1;
	return task;
}

inline std::string pay(dtss::attempt &a, const std::string &who)
{
	return a.step("pay", [&] { return "paid " + who; });
}

inline std::string pay_within(dtss::attempt &a, const std::string &parent, const std::string &who)
{
	return a.step(parent, [&] { return pay(a, who); });
}

inline void nested_steps(dtss::node &jobs, const std::string &)
{
	jobs.work(1, [](dtss::attempt &a) {
		std::string seller = pay_within(a, "seller", "seller"), bank;

		if (a.number() == 1)
			throw std::runtime_error("again");
		if (a.number() == 3) /* The top-level step is stored, but this attempt has not reached it yet. */
			bank = pay_within(a, std::string(255, 'b'), "bank");
		std::string courier = pay(a, "courier");

		if (a.number() == 2)
			throw std::runtime_error("again");
		return seller + ", " + courier + ", " + bank;
	});
	std::cout << jobs.result(jobs.submit(with_attempts(3))) << "\n";
}

inline void steps_of_0_2(dtss::node &jobs, const std::string &)
{
	jobs.work(1, [&jobs](dtss::attempt &a) {
		static const char stored[] = "\1\13\0pay\0paid by 0.2";
		dtss_request request = dtss_request();

		if (a.number() > 1) {
			std::string seller = pay_within(a, "seller", "seller");

			return seller + ", " + pay_within(a, "bank", "bank");
		}
		request.type = DTSS_REQUEST_LOG_APPEND;
		request.u.log_append.task.v = a.task();
		request.u.log_append.chunk = { a.fence(), DTSS_LOG_STEPS, 0, 0, stored, sizeof stored - 1 };
		jobs.ask(request, [](const dtss_answer &) {});
		throw std::runtime_error("again");
	});
	std::cout << jobs.result(jobs.submit(with_attempts(2))) << "\n";
}

/* The handler ignores the error of the repeated name. Before that, it repeats a failed step, which is correct. */
inline void repeated_step(dtss::node &jobs, const std::string &)
{
	jobs.work(1, [](dtss::attempt &a) {
		for (const std::string who : { "fails", "a", "b" }) {
			const auto order = [&] {
				const std::string receipt = pay(a, "once");

				if (who == "fails")
					throw std::runtime_error("no stock");
				return receipt + " for " + who;
			};

			try {
				std::cout << a.step("order", order) << "\n";
			} catch (const std::exception &e) {
				std::cout << std::string(e.what()).substr(0, 24) << "\n";
			}
		}
	});
	std::cout << dtss_task_state_name(jobs.wait(jobs.submit(with_attempts(3))).state) << "\n";
}

inline void step_after_cancel(dtss::node &jobs, const std::string &)
{
	std::promise<std::string> seen;

	jobs.work(1, [&](dtss::attempt &a) {
		const auto charge = [] { return "charged"; };
		dtss::problem why;

		jobs.cancel(a.task());
		while (!a.stopping())
			std::this_thread::sleep_for(std::chrono::milliseconds(1));
		const std::string value = a.step("charge", charge, why);

		seen.set_value(value + (why ? dtss_errname(why.code) : ""));
	});
	jobs.wait(jobs.submit(dtss::task()));
	std::cout << seen.get_future().get() << "\n";
}

inline void large_step(dtss::node &jobs, const std::string &)
{
	jobs.work(1, [](dtss::attempt &a) {
		a.step(std::string(240, 'n'), [] {
			std::cout << "charged\n";
			return std::string(DTSS_JOB_STEP_LEN_MAX + 1, 'x');
		});
	});
	const std::string error = jobs.wait(jobs.submit(with_attempts(3))).detail;

	std::cout << error.substr(0, error.find(':')) << "\n";
}

inline void warnings(dtss::node &, const std::string &path)
{
	dtss::options options;
	dtss::problem why;
	dtss::task task;

	options.on_warning = [](const dtss_warning &w) { std::cout << dtss_reason_code(w.reason) << "\n"; };
	dtss::node jobs = dtss::open(path, options);

	for (std::uint64_t limit : { 1, 2 }) {
		task.concurrency["db"] = limit;
		jobs.submit(task);
	}
	task.strict = true;
	jobs.submit(task, why);
	std::cout << "refused: " << why.reason << "\n";
	task.allow = DTSS_WARNING_BIT(DTSS_WARNING_LOWER_LIMIT);
	jobs.submit(task);
	jobs.work(1, [](dtss::attempt &a) { a.warn(DTSS_WARNING_IGNORED_FIELD, "dry_run"); });
	for (std::uint64_t id : { 1, 3 }) {
		const dtss::outcome end = jobs.wait(id);

		std::cout << dtss_reason_code(end.reason) << " " << dtss_reason_code(end.warnings.at(0).reason) << "\n";
	}
}

inline void own_warning(dtss::node &jobs, const std::string &)
{
	jobs.work(1, [](dtss::attempt &a) {
		return a.warn(DTSS_WARNING_IGNORED_FIELD, "dry_run") && !a.warn(DTSS_REASON_EXIT) ? "stored" : "wrong";
	});
	const std::uint64_t id = jobs.submit(dtss::task());

	std::cout << jobs.result(id) << ": " << std::string(jobs.wait(id).warnings.at(0).message, 26) << "\n";
}

inline void different_handlers(dtss::node &jobs, const std::string &path)
{
	dtss::node other = dtss::open(path);
	int right = 0;

	jobs.work(8, dtss::handlers{ { "odd", [](dtss::attempt &) { return "odd"; } } });
	other.work(8, dtss::handlers{ { "even", [](dtss::attempt &) { return "even"; } } });
	for (int id = 1; id <= 40; id++)
		jobs.submit({ id % 2 ? "odd" : "even" });
	for (int id = 1; id <= 40; id++)
		right += jobs.result(id) == (id % 2 ? "odd" : "even");
	std::cout << right << "\n";
}

inline void retried_task(dtss::node &jobs, const std::string &)
{
	dtss::task second("second");

	jobs.work(1, [](dtss::attempt &a) { return a.task() == 1 ? throw std::runtime_error("once") : a.name(); });
	second.after = { jobs.submit({ "first" }) };
	if (jobs.wait(jobs.submit(second)).state != DTSS_TASK_SKIPPED ||
	    std::system("$DTSS_BUILD/dtss --path jobs.db retry 1 >said 2>&1") != 0)
		std::exit(1);
	std::cout << jobs.result(1) << " " << jobs.result(2) << "\n";
	if (std::system("$DTSS_BUILD/dtss --path jobs.db rm 4 3 >said 2>&1") != 0)
		std::exit(1);
	std::cout << dtss_task_state_name(jobs.wait(1).state) << "\n";
}

inline void key_with_delay(dtss::node &jobs, const std::string &)
{
	dtss::task task("a");

	task.key = "k";
	task.delay_ms = 3600000;
	std::cout << jobs.submit(task) << " " << jobs.submit(task) << " " << std::flush;
	if (std::system("$DTSS_BUILD/dtss --path jobs.db ls --columns state") != 0)
		std::exit(1);
	dtss::task later = task, other = task;

	later.delay_ms += 1;
	other.payload = "other";
	for (const dtss::task &different : { later, other }) {
		dtss::problem why;

		jobs.submit(different, why);
		std::size_t from = why.text.find("task 1");

		std::cout << why.text.substr(from, std::min(why.text.find(" or "), why.text.find(':')) - from) << "\n";
	}
}

inline void container_fields(dtss::node &jobs, const std::string &)
{
	dtss::task task;
	dtss::problem why;

	task.key = "k";
	task.image = "debian:12";
	task.pull = DTSS_PULL_NEVER;
	task.network = DTSS_NETWORK_NONE;
	task.entrypoint = "tini";
	task.volumes = { "/a:/a:ro" };
	std::cout << jobs.submit(task) << " " << jobs.submit(task) << std::endl;
	if (std::system(
		    "$DTSS_BUILD/dtss --path jobs.db show 1 | grep -E '^(image|entrypoint|pull|network|volumes) ' | xargs") !=
	    0)
		std::exit(1);
	task.volumes = { "/a:/a" };
	jobs.submit(task, why);
	std::cout << (why.text.find("differs in volumes") != std::string::npos ? "conflict" : why.text) << "\n";
}

inline int status_of(pid_t child)
{
	int status = -1;

	return waitpid(child, &status, 0) == child ? status : -1;
}

/* Both children return from main(), so the nodes are destroyed there. */
inline void forking(dtss::node &jobs, const std::string &)
{
	dtss::node memory = dtss::open();
	dtss::problem why;
	pid_t parent = getpid(), idle, active;

	jobs.work(2, [parent](dtss::attempt &) { return getpid() == parent ? "ran in the parent" : "ran elsewhere"; });
	if ((idle = fork()) == 0)
		return;
	if ((active = fork()) == 0) {
		if (chdir("/") != 0)
			std::exit(1);
		std::cout << "child: " << jobs.result(jobs.submit(dtss::task())) << "\n";
		memory.submit(dtss::task(), why);
		std::cout << "in memory: " << (why.code == DTSS_E_FORKED ? "forked" : why.text) << "\n";
		return;
	}
	int first = status_of(idle), second = status_of(active);

	std::cout << first << " " << second << "\n" << jobs.result(jobs.submit(dtss::task())) << "\n";
}

inline void signal_masks(dtss::node &jobs, const std::string &)
{
	sigset_t term;
	int signal = 0;

	jobs.work(2, [](dtss::attempt &) {
		sigset_t mask;

		pthread_sigmask(SIG_BLOCK, nullptr, &mask);
		return sigismember(&mask, SIGTERM) ? "blocked" : "unblocked";
	});
	std::cout << "handler: " << jobs.result(jobs.submit(dtss::task())) << "\n";
	sigemptyset(&term);
	sigaddset(&term, SIGTERM);
	pthread_sigmask(SIG_BLOCK, &term, nullptr);
	kill(getpid(), SIGTERM);
	sigwait(&term, &signal);
	std::cout << "sigwait: " << (signal == SIGTERM ? "SIGTERM" : "another") << "\n";
}

/* The task has one attempt, so it can run a second time only if the interrupted attempt does not count. */
inline void stop_ends_waits(dtss::node &jobs, const std::string &)
{
	std::promise<void> submitted;
	dtss::task child("child");

	child.tags = { "nobody" };
	jobs.work(1, [&](dtss::attempt &a) {
		std::uint64_t id = jobs.submit(child);
		dtss::problem why;

		submitted.set_value();
		jobs.wait(id, why);
		std::cout << (why.code == DTSS_E_CLOSED ? "closed" : why.text) << "\n";
		a.fail(why.text);
	});
	std::uint64_t parent = jobs.submit({ "parent" });

	submitted.get_future().wait();
	jobs.stop();
	jobs.join();
	jobs.work(1, [](dtss::attempt &) { return "second run"; });
	std::cout << jobs.result(parent) << "\n";
}

/* Both threads wait, one for a child and one for a task that depends on the child. Only one of the waits may fail. */
inline void deadlock(dtss::node &jobs, const std::string &)
{
	dtss::task child("child"), next("next");
	std::multiset<std::string> outcomes;

	jobs.submit({ "parent", "3" });
	jobs.submit({ "parent", "4" });
	child.priority = -1;
	next.after = { jobs.submit(child) };
	jobs.submit(next);
	jobs.work(2, [&](dtss::attempt &a) { return a.name() == "parent" ? jobs.result(std::stoi(a.payload())) : ""; });
	for (int id : { 1, 2 }) {
		const dtss::outcome end = jobs.wait(id);
		const std::string start = "waiting for task " + std::to_string(id + 2) + " ";

		outcomes.insert(end.detail.find(start) == 0 ? end.detail.substr(start.size()) :
							      dtss_task_state_name(end.state));
	}
	for (const std::string &outcome : outcomes)
		std::cout << outcome << "\n";
}

/*
 * Each node's only thread waits for a child that another worker can run later: a busy one, one with another handler, or one
 * with a tag. The in-memory node is really deadlocked. It fails twice, which takes longer than the others' first checks.
 */
inline void no_deadlock(dtss::node &jobs, const std::string &path)
{
	dtss::node memory = dtss::open(), busy = dtss::open(path), named = dtss::open("named.db"),
		   plain = dtss::open("tag.db");
	auto waits_for = [](dtss::node &node, const dtss::task &child) {
		return [&node, child](dtss::attempt &) { return node.result(node.submit(child)); };
	};
	auto run = [](dtss::attempt &) { return "done"; };
	std::promise<void> started, release;
	dtss::task tagged("child");
	dtss::options options;

	busy.work(1, [&](dtss::attempt &a) {
		if (a.name() == "block") {
			started.set_value();
			release.get_future().wait();
		}
		return "done";
	});
	jobs.submit({ "block" });
	started.get_future().wait();
	tagged.tags = options.tags = { "gpu" };
	jobs.work(1, waits_for(jobs, { "child" }));
	named.work(1, dtss::handlers{ { "parent", waits_for(named, { "child" }) } });
	plain.work(1, waits_for(plain, tagged));
	memory.work(1, dtss::handlers{ { "parent", waits_for(memory, { "child" }) }, { "child", run } });
	for (dtss::node *node : { &jobs, &named, &plain })
		node->submit({ "parent" });
	for (int i = 0; i < 2; i++)
		std::cout << dtss_task_state_name(memory.wait(memory.submit({ "parent" })).state) << " ";
	dtss::node late = dtss::open("named.db"), gpu = dtss::open("tag.db", options);

	release.set_value();
	late.work(1, run);
	gpu.work(1, run);
	std::cout << jobs.result(2) << " " << named.result(1) << " " << plain.result(1) << "\n";
}

/* A free thread does not help a handler that waits for its own task or for a dependent. */
inline void cycle(dtss::node &jobs, const std::string &)
{
	jobs.work(2, [&](dtss::attempt &a) {
		dtss::task next("next");
		dtss::problem own, dependent;

		if (a.name() == "next")
			return std::string();
		next.after = { a.task() };
		jobs.wait(a.task(), own);
		jobs.wait(jobs.submit(next), dependent);
		return dtss_errname(own.code) + std::string(" ") + dtss_errname(dependent.code);
	});
	std::cout << jobs.result(jobs.submit({ "first" })) << "\n";
}

inline void exit_in_handler(dtss::node &jobs, const std::string &)
{
	static dtss::node global = std::move(jobs);

	global.work(2, [](dtss::attempt &) { std::exit(7); });
	global.wait(global.submit(dtss::task()));
}

inline int run(const std::string &path, const std::string &name)
{
	const std::map<std::string, void (*)(dtss::node &, const std::string &)> all = {
		{ "nested_steps", nested_steps },
		{ "steps_of_0_2", steps_of_0_2 },
		{ "repeated_step", repeated_step },
		{ "step_after_cancel", step_after_cancel },
		{ "large_step", large_step },
		{ "warnings", warnings },
		{ "own_warning", own_warning },
		{ "different_handlers", different_handlers },
		{ "retried_task", retried_task },
		{ "key_with_delay", key_with_delay },
		{ "container_fields", container_fields },
		{ "forking", forking },
		{ "signal_masks", signal_masks },
		{ "stop_ends_waits", stop_ends_waits },
		{ "deadlock", deadlock },
		{ "no_deadlock", no_deadlock },
		{ "cycle", cycle },
		{ "exit_in_handler", exit_in_handler },
		{ "retry_control", retry_control },
		{ "progress", progress },
		{ "middleware", middleware },
		{ "composition", composition },
		{ "splicing", splicing },
		{ "listing", listing },
		{ "managing", managing },
		{ "event_loop", event_loop },
		{ "limits", limits },
		{ "prefetch", prefetch },
		{ "prefetch_deadlock", prefetch_deadlock },
		{ "prefetch_option", prefetch_option },
	};
	dtss::node jobs = dtss::open(path);

	all.at(name)(jobs, path);
	return 0;
}

} /* namespace checks */

#endif
