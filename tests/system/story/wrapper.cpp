/* SPDX-License-Identifier: MIT */
/* What tests/system/story/wrappers.c asks of each language, in C++:
 *      PATH work N                      works on N tasks at a time until its standard input ends
 *      PATH do NAME COUNT ATTEMPTS      submits so many, with the payloads 0, 1, ..., and says what they leave
 *      PATH cancel                      one that goes on until it is told to stop
 *      PATH outcomes                    is the worker of tests/system/app/outcomes.py, silence.py and stopping.py
 *      PATH check NAME                  runs one of the C++ scenarios of wrapper_checks.hpp */
#include <dtss.hpp>
#include <chrono>
#include <fstream>
#include <future>
#include <iostream>
#include "wrapper_checks.hpp"

static void nap()
{
	std::this_thread::sleep_for(std::chrono::milliseconds(1));
}

static void note(const char *file, const std::string &line)
{
	std::ofstream(file, std::ios::app) << line + "\n" << std::flush;
}

static int lines(const char *file)
{
	std::ifstream in(file);
	std::string line;
	int count = 0;

	while (std::getline(in, line))
		count++;
	return count;
}

static std::string path;

static std::string parent(dtss::attempt &a)
{
	dtss::options options;

	options.tls = dtss_tls_open;
	options.token = a.token();
	dtss::node owner = dtss::open(path, options);
	return owner.result(owner.submit({ "greet", a.spec().owner }));
}

static std::string handle(dtss::attempt &a)
{
	if (a.name() == "parent")
		return parent(a);
	if (a.name() == "greet")
		return "hello, " + a.payload();
	if (a.name() == "mark") {
		note("marks", a.payload());
		return a.payload();
	}
	if (a.name() == "steps") {
		std::string all;

		for (std::string name : { "one", "two", "three" }) {
			all += a.step(name, [&name] { return note("marks", name), name + "."; });
			if (a.number() == 1 && name == "two")
				throw std::runtime_error("no luck");
		}
		return all;
	}
	if (a.name() == "meet" || a.name() == "meet-step") { /* the other one is elsewhere */
		for (note("met", a.payload()); lines("met") < 2; nap())
			;
		return a.name() == "meet" ? "met" : a.step("after", [] { return "met"; });
	}
	if (a.name() == "slow") {
		auto end = std::chrono::steady_clock::now() + std::chrono::milliseconds(2500);

		note("slow", "");
		while (!a.stopping() && std::chrono::steady_clock::now() < end)
			nap();
		return a.stopping() ? "it was stopped" : "attempt " + std::to_string(a.number());
	}
	if (a.name() == "endless") {
		for (note("begun", ""); !a.stopping(); nap())
			;
		note("stopped", "");
	}
	if (a.name() == "unlucky" && a.number() == 3)
		return "attempt 3";
	throw std::runtime_error("no luck");
}

/* Returns false for the commands of main(). */
static bool query(dtss::node &jobs, const std::string &what, char **arguments)
{
	dtss::problem why;

	if (what == "result") {
		std::cout << "waiting" << std::endl;
		jobs.result(std::stoull(arguments[0]));
		std::cout << "done\n";
	} else if (what == "reasons") {
		for (const dtss::task_info &task : jobs.list(dtss::filter())) {
			dtss::problem failure;

			if (task.state > DTSS_TASK_SUCCEEDED && task.retried_by == 0)
				jobs.result(task.id, failure);
			std::cout << task.id << " " << dtss_reason_code(task.reason) << " " << failure.text << "\n";
		}
	} else if (what == "list") {
		dtss::filter filter;

		filter.limit = std::stoul(arguments[0]);
		filter.before = std::stoull(arguments[1]);
		filter.cell = std::stoi(arguments[2]);
		try {
			for (const dtss::task_info &task : jobs.list(filter))
				std::cout << task.id << "\n";
		} catch (const dtss::incomplete &error) {
			for (const dtss::task_info &task : error.tasks)
				std::cout << task.id << "\n";
			std::cout << "without " << error.missing_cells.at(0) << "\n" << error.what() << "\n";
		} catch (const dtss::error &error) {
			std::cout << error.what() << "\n";
		}
	} else if (what == "submit") {
		dtss::task task("greet");

		task.queue = arguments[0];
		jobs.submit(task, why);
	} else if (what == "get") {
		jobs.info(std::stoull(arguments[0]), why);
	} else {
		return false;
	}
	if (why)
		std::cout << why.text << "\n";
	return true;
}

/* It never asks whether it should stop. */
static void deaf(dtss::attempt &a)
{
	auto pass_gate = [&a] {
		note(a.payload().c_str(), "");
		while (!std::ifstream("gate"))
			nap();
		return "";
	};

	/* The step must begin while the attempt has its lease, and is recorded afterwards. */
	if (a.payload() == "deaf-step")
		a.step("step", pass_gate);
	else
		pass_gate();
	std::remove(a.payload().c_str());
	a.result("done");
}

/* See stopping.py. */
static void call(dtss::node &jobs, dtss::attempt &a)
{
	const std::string what = a.payload();
	auto pass_gate = [&what] {
		for (note(what.c_str(), ""); !std::ifstream("gate"); nap())
			;
		std::remove(what.c_str());
		return std::string();
	};
	auto nothing = [] { return ""; };

	if (what == "log") /* An attempt has no log, so it records a second step. */
		a.step("first", nothing);
	if (what == "record")
		a.step("step", pass_gate);
	else
		pass_gate();
	if (what == "recall" || what == "log")
		a.step("second", nothing);
	if (what == "progress")
		a.progress(1, 2);
	if (what == "input")
		a.dependency_results();
	if (what == "submit")
		jobs.submit({ "end", "now-succeed" });
	if (what == "wait")
		jobs.wait(1);
	if (what == "thread")
		std::async(std::launch::async, [&jobs] { jobs.wait(1); }).get();
}

static void end(dtss::node &jobs, dtss::attempt &a)
{
	auto has = [&a](const char *word) { return a.payload().find(word) != std::string::npos; };
	dtss::problem closed;

	note(a.payload().c_str(), "");
	if (has("shutdown"))
		(void)jobs.wait(1, closed);
	while (!has("now") && !has("shutdown") && !a.stopping())
		nap();
	if (has("lost"))
		std::remove(a.payload().c_str());
	if (has("fail"))
		a.fail("no luck");
	if (has("fatal"))
		a.fatal("no luck");
	if (has("retry"))
		a.retry(std::chrono::hours(1));
	if (has("snooze"))
		a.snooze(std::chrono::hours(1));
}

int main(int, char **argv)
{
	std::string what = argv[2], line;
	std::vector<std::uint64_t> ids;
	dtss::options options;

	path = argv[1];
	if (what == "check")
		return checks::run(path, argv[3]);
	options.stop_wait_ms = 200;
	options.tls = dtss_tls_open;
	if (std::getenv("WRAPPER_QUEUE") != nullptr)
		options.queues.push_back(std::getenv("WRAPPER_QUEUE"));
	dtss::node jobs = dtss::open(path, options);
	if (query(jobs, what, argv + 3))
		return 0;
	if (what == "work") {
		jobs.work(std::stoi(argv[3]), handle);
		while (std::getline(std::cin, line))
			;
	} else if (what == "outcomes") {
		jobs.work(16, [&jobs](dtss::attempt &a) {
			if (a.name() == "call")
				return call(jobs, a);
			a.name() == "deaf" ? deaf(a) : end(jobs, a);
		});
		while (std::getline(std::cin, line))
			;
	} else if (what == "eta") {
		dtss::task task("greet");

		task.delay_ms = 5400000;
		const dtss::eta_info eta = jobs.eta(jobs.submit(task));
		auto hours = [&eta](const dtss_time_range &at) {
			return at.likely_ns != 0 ? (at.likely_ns - eta.now_ns) / 3600000000000 : -1;
		};

		std::cout << (eta.status == DTSS_ETA_ESTIMATED  ? "estimated" :
			      eta.status == DTSS_ETA_NO_HISTORY ? "no_history" :
								  "other")
			  << " " << hours(eta.start) << " " << hours(eta.finish) << " "
			  << eta.note.substr(0, eta.note.find(':')) << "\n";
	} else if (what == "cancel") {
		ids.push_back(jobs.submit({ "endless" }));
		while (lines("begun") == 0)
			nap();
		jobs.cancel(ids[0]);
		std::cout << dtss_task_state_name(jobs.wait(ids[0]).state) << "\n";
	} else {
		for (int i = 0; i < std::stoi(argv[4]); i++) {
			dtss::task task(argv[3], std::to_string(i));

			task.attempts = std::stoi(argv[5]);
			task.backoff_ms = 10;
			ids.push_back(jobs.submit(task));
		}
		for (std::uint64_t id : ids) {
			try {
				std::cout << jobs.result(id) << "\n";
			} catch (const dtss::error &e) {
				std::cout << e.what() << "\n";
			}
		}
	}
}
