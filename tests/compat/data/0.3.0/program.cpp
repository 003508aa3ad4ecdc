/* SPDX-License-Identifier: MIT */
/* A C++ program for 0.3.0. Its argument is the address of an empty scheduler. program.cpp.txt is its expected output. */
#include <dtss.hpp>
#include <cstdio>

static std::string handle(dtss::attempt &a)
{
	if (a.name() == "fatal")
		throw dtss::fatal("no luck");
	if (a.number() == 1)
		throw dtss::retry(std::chrono::milliseconds(1));
	return "done";
}

static void run(const std::string &address)
{
	dtss::task busy("busy", "data"), fatal("fatal");
	dtss::node jobs = dtss::open(address);

	jobs.work(2, handle);
	busy.attempts = fatal.attempts = 3;
	busy.delay_ms = 1;
	busy.labels = { { "team", "x" } };
	busy.headers = { { "tenant", "acme" } };
	busy.concurrency["db"] = 1;
	busy.rates["crm"] = dtss::rate(100);
	busy.fair_key = "acme";
	jobs.wait(jobs.submit(busy));
	jobs.wait(jobs.submit(fatal));
	for (const dtss::task_info &task : jobs.list(dtss::filter()))
		std::printf("task %d: %s '%s', %s, %u attempts, %zu labels, %zu headers\n", static_cast<int>(task.id),
			    task.name.c_str(), task.payload.c_str(), dtss_task_state_name(task.state), task.attempts,
			    task.labels.size(), task.headers.size());
	jobs.stop();
	jobs.join();
}

int main(int argc, char **argv)
{
	try {
		run(argv[argc - 1]);
	} catch (const std::exception &e) {
		std::printf("%s\n", e.what());
		return 1;
	}
}
