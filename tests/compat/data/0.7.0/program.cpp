/* SPDX-License-Identifier: MIT */
/*
 * A C++ program for 0.7.0. Its argument is the address of an empty scheduler. program.cpp.txt is its expected output.
 * The header of 0.7.0 compiles calls of dtss_private_work_done() and dtss_private_timed_out() into it.
 */
#include <dtss.hpp>
#include <cstdio>

static std::string decode(dtss::attempt &a)
{
	const bool is_stored = a.warn(DTSS_WARNING_VALUE_CHANGED, "amount");

	return is_stored && !a.warn(DTSS_REASON_TASK_RETRIED) ? a.step("copy", [&a] { return a.payload(); }) : "";
}

static void run(const std::string &address)
{
	dtss::task job("decode", "data");
	dtss::node jobs = dtss::open(address);

	jobs.work(1, decode);
	job.timeout_ms = 60000;
	std::printf("result: %s\n", jobs.result(jobs.submit(job)).c_str());
	for (const dtss::task_info &task : jobs.list(dtss::filter()))
		std::printf("%s, %s\n", dtss_task_state_name(task.state),
			    task.warnings.empty() ? "no warning" : dtss_reason_code(task.warnings[0].reason));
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
