/* SPDX-License-Identifier: MIT */
/* A C++ program for 0.5.0 that runs the scheduler in its own process. program_app.cpp.txt is its expected output. */
#include <dtss.hpp>
#include <cstdio>

static std::string twice(dtss::attempt &a)
{
	a.step("copy", [&a] { return a.payload(); });
	return a.step("copy", [] { return std::string("second"); });
}

static std::string total(dtss::attempt &a)
{
	return a.dependency_results().at(0) + "!";
}

static void run()
{
	dtss::options options = dtss::in_process();

	options.store_bytes_max = 64 << 20;
	options.prefetch = -1;
	options.on_warning = [](const dtss_warning &w) { std::printf("warning: %s\n", dtss_reason_code(w.reason)); };
	dtss::node jobs = dtss::open("jobs.db", options);
	dtss::task sum("total");

	jobs.work(1, dtss::handlers{ { "twice", twice }, { "total", total } });
	sum.after = { jobs.submit({ "twice", "first" }) };
	sum.strict = true;
	sum.allow = DTSS_WARNING_BIT(DTSS_WARNING_NO_WORKER);
	sum.lost_max = 5;
	const uint64_t id = jobs.submit(sum);

	std::printf("total: %s\n", jobs.result(id).c_str());
	for (const dtss::task_info &task : jobs.list(dtss::filter()))
		std::printf("task %d: %s, %s\n", static_cast<int>(task.id), dtss_reason_code(task.reason),
			    task.warnings.empty() ? "no warning" : dtss_reason_code(task.warnings[0].reason));
	try {
		jobs.cancel(id);
	} catch (const dtss::error &e) {
		std::printf("cancel: %s\n", e.reason());
	}
	jobs.remove(id);
	std::printf("%d succeeded, %d schedules\n", static_cast<int>(jobs.queues().at(0).by_state[DTSS_TASK_SUCCEEDED]),
		    static_cast<int>(jobs.schedules().size()));
	jobs.stop();
	jobs.join();
}

int main()
{
	try {
		run();
	} catch (const std::exception &e) {
		std::printf("%s\n", e.what());
		return 1;
	}
}
