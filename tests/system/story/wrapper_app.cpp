/* SPDX-License-Identifier: MIT */
/* Scenarios for dtss::in_process(): SCENARIO [CONNINFO]. hello.c has the output that each must print. */
#include <dtss.hpp>
#include <future>
#include <iostream>
#include <sys/wait.h>

static dtss::options member()
{
	dtss::options options = dtss::in_process();

	options.listen = "127.0.0.1:0";
	options.token = "a-token-of-the-cluster";
	options.schema = "cpp";
	return options;
}

static void crash(const std::string &)
{
	dtss::node jobs = dtss::open("jobs.db", dtss::in_process());
	dtss::task shout("shout");

	shout.payload = shout.input(jobs.submit({ "greet", "world" }));
	jobs.submit(shout);
	jobs.work(1, [](dtss::attempt &) { kill(getpid(), SIGKILL); });
	jobs.join();
}

static void resume(const std::string &)
{
	dtss::node jobs = dtss::open("jobs.db", dtss::in_process());
	dtss::problem why;

	jobs.work(1,
		  [](dtss::attempt &a) { return a.name() == "greet" ? "hello, " + a.payload() : a.payload() + "!"; });
	std::cout << jobs.result(2) << std::endl;
	dtss::open("jobs.db", dtss::in_process(), why);
	std::cout << why.reason << ": " << why.text.substr(why.text.rfind("; ") + 2) << std::endl;
	if (fork() == 0) {
		jobs.submit({ "greet" }, why);
		std::cout << dtss_errname(why.code) << std::endl;
		_exit(0);
	}
	wait(nullptr);
}

static void hold(const std::string &command)
{
	const dtss::node jobs = dtss::open("jobs.db", dtss::in_process());

	if (fork() == 0) {
		execl(command.c_str(), command.c_str(), "held", nullptr);
		_exit(1);
	}
	wait(nullptr);
}

static void held(const std::string &)
{
	dtss::problem why;

	dtss::open("jobs.db", dtss::in_process(), why);
	std::cout << why.text.substr(why.text.rfind("; ") + 2) << "\n";
}

/* The same options work at each location. The second node on the shared file finds its dtssd running. */
static void limit(const std::string &)
{
	dtss::options options = dtss::in_process();

	options.store_bytes_max = DTSS_STORE_BYTES_MIN;
	for (const char *location : { ":memory:", "f.db", "shared:s.db", "shared:s.db" }) {
		dtss::problem why;

		dtss::open(location, options).submit({ "large", std::string(200000, 'x') }, why);
		std::cout << why.reason << "\n";
	}
	dtss::open("shared:s.db").submit({ "small" });
}

static void settings(const std::string &)
{
	dtss::options options = dtss::in_process();
	dtss_retention_rule rule = dtss_retention_rule();
	const dtss_retention retention = { sizeof retention, &rule, 1, 0, 0 };
	dtss_config scheduler = dtss_config();
	dtss::problem why;

	rule.age_ms = 1;
	scheduler.size = sizeof scheduler;
	scheduler.tasks_max = 1;
	options.retention = &retention;
	options.scheduler = &scheduler;
	if (dtss_sqlite_open(&options.store, "custom.db", nullptr, 0) < 0)
		std::exit(1);
	{
		dtss::node jobs = dtss::open(nullptr, options);

		jobs.submit({ "first" });
		jobs.submit({ "second" }, why);
		std::cout << dtss_errname(why.code) << "\n";
		jobs.cancel(1);
		while (!jobs.list().empty())
			poll(nullptr, 0, 10);
	}
	std::cout << dtss::open("custom.db", dtss::in_process()).submit({ "next" }) << "\n";
}

static void errors(const std::string &)
{
	dtss::options store, listen = dtss::in_process();
	auto show = [](const char *location, const dtss::options &options) {
		dtss::problem why;

		dtss::open(location, options, why);
		std::cout << why.text.substr(0, why.text.find(": invalid argument")) << "\n";
	};

	listen.listen = "127.0.0.1:0";
	if (dtss_sqlite_open(&store.store, "closed.db", nullptr, 0) < 0)
		std::exit(1);
	show("postgres://me:secret@127.0.0.1/jobs", dtss::options());
	show(nullptr, store);
	show("dtss://127.0.0.1:1", listen);
	show("jobs.db", listen);
	dtss::open("closed.db", dtss::in_process()); /* The failed call has closed that store. */
}

static void mistakes(const std::string &)
{
	dtss::problem why;

	for (const char *location : { static_cast<const char *>(std::getenv("UNSET_SETTING")), "", "jobs:8080" })
		for (const dtss::options &options : { dtss::options(), dtss::in_process() }) {
			dtss::open(location, options, why);
			std::cout << dtss_errname(why.code) << " ";
		}
	std::cout << "\n" << dtss::open(":memory:", dtss::in_process()).submit({ "first" }) << "\n";

	dtss::node jobs = dtss::open(":memory:");
	const std::uint64_t cancelled = jobs.submit({ "first" });

	jobs.cancel(cancelled);
	jobs.cancel(cancelled, why);
	std::cout << why.text << "\n";
	jobs.work(1, [](dtss::attempt &) {});
	jobs.wait(jobs.retry(cancelled));
	jobs.retry(cancelled, why);
	std::cout << why.reason << "\n";
	jobs.submit({ std::string(256, 'n') }, why);
	std::cout << why.text << "\n";
}

/* The only thread of one member waits for a child that the other member runs. */
static void cluster(const std::string &conninfo)
{
	dtss::options tagged = member();
	dtss::task child("child");

	tagged.tags = child.tags = { "second" };
	dtss::node first = dtss::open("postgres:" + conninfo, member()),
		   second = dtss::open("postgres:" + conninfo, tagged);

	first.work(1,
		   dtss::handlers{ { "parent", [&](dtss::attempt &) { return first.result(first.submit(child)); } } });
	second.work(1, dtss::handlers{ { "child", [](dtss::attempt &) { return "ran on the second member"; } } });
	std::cout << second.result(second.submit({ "parent" })) << "\n";
}

/* This program calls decline(), so the wait is no deadlock: it is for a task of a program that starts later. */
static void declining(const std::string &)
{
	dtss::node jobs = dtss::open("shared.db"), stuck = dtss::open();
	auto parent = [](dtss::node &node) { return node.result(node.submit({ "child" })); };

	jobs.work(1, [&](dtss::attempt &a) { return a.name() == "parent" ? parent(jobs) : (a.decline(), ""); });
	stuck.work(1, dtss::handlers{ { "parent", [&](dtss::attempt &) { return parent(stuck); } },
				      { "child", [](dtss::attempt &) { return ""; } } });
	jobs.submit({ "parent" });
	for (int i = 0; i < 2; i++) /* Two real deadlocks take longer than the first check of the other wait. */
		std::cout << dtss_task_state_name(stuck.wait(stuck.submit({ "parent" })).state) << " ";
	dtss::node late = dtss::open("shared.db");

	late.work(1, [](dtss::attempt &) { return "done"; });
	std::cout << jobs.result(1) << "\n";
}

/* The only thread of each worker waits for a child. Afterwards both workers take tasks again, so the second round works too. */
static void deadlock(const std::string &)
{
	std::atomic<int> started(0);
	dtss::node nodes[] = { dtss::open("deadlock.db"), dtss::open("deadlock.db") };

	for (dtss::node &node : nodes) {
		auto parent = [&](dtss::attempt &a) {
			for (started++; started < std::stoi(a.payload());)
				poll(nullptr, 0, 10);
			return node.result(node.submit({ "child" }));
		};

		node.work(1, dtss::handlers{ { "parent", parent }, { "child", [](dtss::attempt &) { return ""; } } });
	}
	for (const char *count : { "2", "4" }) {
		std::string details;

		for (auto id : { nodes[0].submit({ "parent", count }), nodes[0].submit({ "parent", count }) })
			details += nodes[0].wait(id).detail;
		std::cout << (details.find("would deadlock") != std::string::npos ? "detected" : details) << "\n";
	}
}

/* A task in one process waits for a task in another process, which waits for a task that has no thread left. */
static void nested(const std::string &)
{
	const pid_t child = fork();
	dtss::node jobs = dtss::open("nested.db");
	dtss::task first("nest", "2");

	jobs.work(1, dtss::handlers{ { "nest", [&](dtss::attempt &a) {
					      return a.payload() == "0" ?
							     "" :
							     jobs.result(jobs.submit(
								     { "nest", a.payload() == "2" ? "1" : "0" }));
				      } } });
	first.key = child == 0 ? "child" :
				 "parent"; /* Each process reports that it works, with a task that never runs. */
	first.tags = { "never" };
	jobs.submit(first);
	while (child == 0 || jobs.list().size() < 2)
		poll(nullptr, 0, 10);
	const std::string detail = jobs.wait(jobs.submit({ "nest", "2" })).detail;

	std::cout << (detail.find("would deadlock") != std::string::npos ? "detected" : detail) << "\n";
	kill(child, SIGKILL);
}

static int (*healthy_poll)(dtss_store *, dtss_store_done *);
static std::atomic<std::uint32_t> faulty_type(0);
static std::atomic<int> stall_ms(0);

/* The next operation of faulty_type fails, or takes stall_ms. */
static int faulty_poll(dtss_store *store, dtss_store_done *ret_done)
{
	const int rc = healthy_poll(store, ret_done);

	if (rc == 1 && ret_done->type == faulty_type) {
		faulty_type = 0;
		if (stall_ms > 0)
			return poll(nullptr, 0, stall_ms) + 1;
		ret_done->result = ret_done->type == DTSS_STORE_COMMIT ? DTSS_E_IO : DTSS_E_NOSPC;
	}
	return rc;
}

/* An input or a step that cannot be read for now uses no retry, even after a timeout. A store that has failed for good ends join(). */
static void outage(const std::string &)
{
	dtss::options options = dtss::in_process();
	dtss::task shout("shout");
	dtss::problem why;

	if (dtss_sqlite_open(&options.store, "outage.db", nullptr, 0) < 0)
		std::exit(1);
	static dtss_store_ops ops = *options.store->ops;

	healthy_poll = ops.poll;
	ops.poll = faulty_poll;
	options.store->ops = &ops;
	dtss::node jobs = dtss::open(nullptr, options);

	jobs.work(1, [](dtss::attempt &a) {
		return a.name() == "step" ? a.step("step", [] { return "step"; }) : a.payload() + "!";
	});
	const std::uint64_t input = jobs.submit({ "shout", "hello" });

	jobs.result(input);
	shout.payload = shout.input(input);
	faulty_type = DTSS_STORE_LOG_READ;
	std::cout << jobs.result(jobs.submit(shout)) << " " << faulty_type << std::endl;
	stall_ms = 1200;
	for (dtss::task slow : { shout, dtss::task("step") }) {
		slow.timeout_ms = 1000;
		faulty_type = DTSS_STORE_LOG_READ;
		std::cout << jobs.result(jobs.submit(slow)) << " " << faulty_type << std::endl;
	}
	stall_ms = 0;
	faulty_type = DTSS_STORE_COMMIT;
	jobs.submit({ "shout" }, why);
	why = dtss::problem();
	jobs.join(why);
	std::cout << dtss_errname(why.code) << "\n";
}

static void submitter(const std::string &)
{
	dtss::node jobs = dtss::open("submitter.db", dtss::in_process());
	dtss::task parent("parent"), cleanup("cleanup");
	std::promise<std::uint64_t> cleanup_id;

	parent.key = "k";
	parent.unique = cleanup.detach = true;
	jobs.work(1, [&](dtss::attempt &a) {
		dtss::problem why;

		if (a.name() != "parent")
			return;
		jobs.submit(parent, why);
		std::cout << why.reason << " " << (why.text.find("dtss::snooze") != std::string::npos) << "\n";
		jobs.cancel(a.task());
		jobs.submit({ "child" }, why);
		std::cout << why.reason << "\n";
		cleanup_id.set_value(jobs.submit(cleanup));
	});
	jobs.submit(parent);
	const std::uint64_t id = cleanup_id.get_future().get();

	jobs.result(id);
	parent.name = "sync";
	parent.delay_ms = 3600000;
	jobs.submit(parent);
	parent.delay_ms = 0;
	std::cout << id << " " << jobs.submit(parent) << "\n";
}

int main(int argc, char **argv)
{
	const std::map<std::string, void (*)(const std::string &)> all = {
		{ "crash", crash },         { "resume", resume },       { "settings", settings }, { "errors", errors },
		{ "cluster", cluster },     { "declining", declining }, { "hold", hold },         { "held", held },
		{ "deadlock", deadlock },   { "outage", outage },       { "nested", nested },     { "limit", limit },
		{ "submitter", submitter }, { "mistakes", mistakes },
	};

	all.at(argv[1])(argc > 2 ? argv[2] : "");
}
