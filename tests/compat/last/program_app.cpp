/* SPDX-License-Identifier: MIT */
/*
 * The C++ API, on the empty scheduler whose address is the argument, and with a scheduler in the program's own process.
 * The header compiles calls of private functions, such as dtss_private_work_done(), into the program.
 */
#include <dtss.hpp>
#include <cstdio>

static std::string greet_or_fail(dtss::attempt &a)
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

static void results(const std::string &address)
{
	dtss::task greet("greet", "world"), steps("steps"), waits("greet");
	dtss::options options;

	options.worker = "cpp";
	options.tags = { "gpu" };
	dtss::node jobs = dtss::open(address, options);

	jobs.work(2, greet_or_fail);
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

static std::string retry_or_give_up(dtss::attempt &a)
{
	if (a.name() == "fatal")
		throw dtss::fatal("no luck");
	if (a.number() == 1)
		throw dtss::retry(std::chrono::milliseconds(1));
	return "done";
}

static void retries(const std::string &address)
{
	dtss::task busy("busy", "data"), fatal("fatal");
	dtss::node jobs = dtss::open(address);

	jobs.work(2, retry_or_give_up);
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

static std::string decode(dtss::attempt &a)
{
	const bool is_stored = a.warn(DTSS_WARNING_VALUE_CHANGED, "amount");

	return is_stored && !a.warn(DTSS_REASON_TASK_RETRIED) ? a.step("copy", [&a] { return a.payload(); }) : "";
}

static void warnings(const std::string &address)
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

static std::string count(dtss::attempt &a)
{
	return std::to_string(a.payload().size());
}

static std::string total(dtss::attempt &a)
{
	return a.step("copy", [&a] { return a.payload(); });
}

static void reopened_file()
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

static std::string twice(dtss::attempt &a)
{
	a.step("copy", [&a] { return a.payload(); });
	a.warn(DTSS_WARNING_IGNORED_FIELD, "copy");
	return a.step("again", [&a] { return a.payload(); });
}

static std::string exclaim(dtss::attempt &a)
{
	return a.dependency_results().at(0) + "!";
}

static void strict_steps()
{
	dtss::options options = dtss::in_process();

	options.store_bytes_max = 64 << 20;
	options.prefetch = -1;
	options.on_warning = [](const dtss_warning &w) { std::printf("warning: %s\n", dtss_reason_code(w.reason)); };
	dtss::node jobs = dtss::open("strict.db", options);
	dtss::task sum("total");

	jobs.work(1, dtss::handlers{ { "twice", twice }, { "total", exclaim } });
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

/* NOLINTNEXTLINE(bugprone-exception-escape): only a durable handler gets dtss::suspended. */
int main(int argc, char **argv)
{
	const std::string address = argv[argc - 1];

	try {
		warnings(address);
		retries(address);
		results(address);
		reopened_file();
		strict_steps();
	} catch (const std::exception &e) {
		std::printf("%s\n", e.what());
		return 1;
	}
}
