/* SPDX-License-Identifier: MIT */
/* A C++ program for 0.2.0. Its argument is the address of an empty scheduler. program.cpp.txt is its expected output. */
#include <dtss.hpp>
#include <cstdio>

static std::string handle(dtss::attempt &a)
{
	if (a.name() == "fails")
		a.fail("no luck", 3);
	if (a.name() != "steps")
		return "hello, " + a.payload();
	std::string first = a.step("first", [&a] { return "attempt " + std::to_string(a.number()); });

	if (a.number() == 1)
		throw std::runtime_error("try again");
	return first + " ran the step, attempt " + std::to_string(a.number()) + " finished";
}

static void report(dtss::node &jobs, std::uint64_t id)
{
	dtss::outcome end = jobs.wait(id);
	dtss::problem why;
	std::string result = jobs.result(id, why);

	std::printf("task %d: %s, ok %d, exit code %d, error %d: %s\n", static_cast<int>(id),
		    dtss_task_state_name(end.state), end.ok(), end.exit_code, why.code,
		    end.exit_code != 0 ? end.detail.c_str() : result.c_str());
}

static void run(const std::string &address)
{
	dtss::task greet("greet", "world"), steps("steps"), waits("greet");
	dtss::options options;

	options.worker = "cpp";
	options.tags = { "gpu" };
	dtss::node jobs = dtss::open(address, options);

	jobs.work(2, handle);
	greet.key = "k";
	greet.queue = "mail";
	greet.tags = { "gpu" };
	greet.priority = 1;
	greet.timeout_ms = 60000;
	report(jobs, jobs.submit(greet));
	report(jobs, jobs.submit(greet));
	try {
		greet.payload = "other";
		jobs.submit(greet);
	} catch (const dtss::error &e) {
		std::printf("%s\n", dtss_errname(e.code()));
	}
	steps.attempts = 2;
	steps.backoff_ms = 1;
	report(jobs, jobs.submit(steps));
	waits.after = { jobs.submit({ "fails" }) };
	report(jobs, waits.after[0]);
	report(jobs, jobs.submit(waits));
	waits.after.clear();
	waits.tags = { "nobody" };
	std::uint64_t id = jobs.submit(waits);

	jobs.cancel(id);
	report(jobs, id);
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
