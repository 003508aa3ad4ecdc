/* SPDX-License-Identifier: MIT */
/* A C++ program for 0.4.0 that runs the scheduler in its own process. program_app.cpp.txt is its expected output. */
#include <dtss.hpp>
#include <cstdio>

static std::string count(dtss::attempt &a)
{
	return std::to_string(a.payload().size());
}

static std::string total(dtss::attempt &a)
{
	return a.step("copy", [&a] { return a.payload(); });
}

static void run()
{
	dtss::task large("count", std::string(300000, 'x')), sum("total");
	uint64_t id;

	{
		dtss::node jobs = dtss::open("jobs.db", dtss::in_process());

		large.key = "large";
		large.unique = true;
		id = jobs.submit(large);
		large.payload = "another";
		std::printf("unique: %d\n", static_cast<int>(jobs.submit(large) == id));
		sum.payload = sum.input({ id, jobs.submit({ "count", "abc" }) });
		id = jobs.submit(sum);
	}
	dtss::node jobs = dtss::open("jobs.db", dtss::in_process());

	jobs.work(2, dtss::handlers{ { "count", count }, { "total", total } });
	std::printf("total: %s\n", jobs.result(id).c_str());
	for (const dtss::task_info &task : jobs.list(dtss::filter()))
		std::printf("task %d: %s, %s\n", static_cast<int>(task.id), task.name.c_str(),
			    dtss_task_state_name(task.state));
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
