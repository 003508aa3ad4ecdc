/* SPDX-License-Identifier: MIT */
/*
 * queued.cpp submit|work ADDRESS: C++ jobs that 0.9.0 has queued. One has stored nested steps, and another has the results of
 * its dependencies as its payload.
 *
 * The release ran submit once. work runs the stored jobs, and queued.cpp.txt is its expected output.
 */
#include <dtss.hpp>
#include <cstdio>

static bool is_submitting;

static std::string stepper(dtss::attempt &a)
{
	const auto inner = [&a] {
		if (!is_submitting)
			throw dtss::fatal("a stored step runs again");
		return a.payload();
	};
	const std::string first = a.step("first", [&] { return a.step("inner", inner) + " in first"; });

	/* The enclosing step stays unfinished, so the second attempt has to find the nested one. */
	return a.step("second", [&] {
		const std::string nested = a.step("inner", [&] { return inner() + " in second"; });

		if (is_submitting)
			throw std::runtime_error("the first attempt fails");
		return first + ", " + nested;
	});
}

static std::string echo(dtss::attempt &a)
{
	return a.payload();
}

static dtss::task job(const std::string &name, const std::string &payload)
{
	dtss::task task(name, payload);

	task.queue = "jobs-cpp";
	task.tags = { "cpp" };
	return task;
}

static void submit(dtss::node &jobs)
{
	const std::uint64_t finished = jobs.submit(job("cpp-echo", "finished"));
	const std::uint64_t failed = jobs.submit(job("cpp-stepper", "stored"));
	dtss::task inputs = job("cpp-inputs", "");

	jobs.work(1, dtss::handlers{ { "cpp-echo", echo }, { "cpp-stepper", stepper } });
	jobs.wait(finished);
	jobs.wait(failed);
	jobs.pause("jobs-cpp");
	inputs.payload = inputs.input({ finished, jobs.retry(failed) });
	jobs.submit(inputs);
}

static void work(dtss::node &jobs)
{
	dtss::filter waiting;

	waiting.name = "cpp-inputs";
	const std::uint64_t id = jobs.list(waiting).at(0).id;

	jobs.resume("jobs-cpp");
	jobs.work(1, dtss::handlers{ { "cpp-inputs", echo }, { "cpp-stepper", stepper } });
	std::printf("%s\n", jobs.result(id).c_str());
}

int main(int, char **argv) // NOLINT(bugprone-exception-escape): An exception is meant to fail the test.
{
	dtss::options options;

	is_submitting = std::string(argv[1]) == "submit";
	options.worker = "cpp";
	options.tags = { "cpp" };
	options.queues = { "jobs-cpp" };
	dtss::node jobs = dtss::open(argv[2], options);

	if (is_submitting)
		submit(jobs);
	else
		work(jobs);
	jobs.stop();
	jobs.join();
}
