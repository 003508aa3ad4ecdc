/* SPDX-License-Identifier: MIT */
/* C++ scenarios for retry control, progress, middleware, composition and limits. wrappers.c has their expected output. */
#ifndef TESTS_WRAPPER_HANDLERS_HPP
#define TESTS_WRAPPER_HANDLERS_HPP

#include <dtss.hpp>
#include <fstream>
#include <future>
#include <iostream>
#include <sstream>

namespace checks
{

inline void print_outcome(dtss::node &jobs, std::uint64_t id)
{
	dtss::problem why;
	const std::string result = jobs.result(id, why);

	std::cout << (why ? why.text : result) << "\n";
}

inline void retry_control(dtss::node &jobs, const std::string &)
{
	const std::chrono::milliseconds soon(1);
	std::atomic<int> snoozes(0);

	jobs.around(dtss::retry_on<std::range_error, std::bad_alloc>());
	jobs.work(1, [&](dtss::attempt &a) {
		if (a.name() == "fatal")
			throw dtss::fatal("declined");
		if (a.name() == "retry")
			throw dtss::retry(soon, "not yet");
		if (a.name() == "listed")
			throw std::range_error("listed");
		if (a.name() == "unlisted")
			throw std::logic_error("unlisted");
		if (a.name() == "negative")
			a.snooze(-soon);
		else if (++snoozes == 1)
			a.snooze(soon);
		else if (snoozes < 5)
			throw dtss::snooze(soon);
		return "awake";
	});
	for (std::string name : { "fatal", "retry", "listed", "unlisted", "negative", "snooze" }) {
		dtss::task task(name);

		task.attempts = 3;
		task.backoff_ms = name == "retry" ? 200000 : 1;
		const std::uint64_t id = jobs.submit(task);

		print_outcome(jobs, id);
		std::cout << jobs.info(id).attempts << " " << jobs.info(id).snoozes << "\n";
	}
	jobs.stop();
	jobs.join();
}

inline void progress(dtss::node &jobs, const std::string &)
{
	std::promise<void> seen;
	const std::uint64_t id = jobs.submit(dtss::task());

	jobs.work(1, [&seen](dtss::attempt &a) {
		dtss::problem why;

		a.progress(3, 2, "", why);
		a.progress(3, 4, std::string(254, 'x') + "\xc3\xa9");
		seen.get_future().wait();
		return dtss_errname(why.code);
	});
	while (!jobs.info(id).has_progress)
		std::this_thread::sleep_for(std::chrono::milliseconds(1));
	const dtss::task_info info = jobs.info(id);

	std::cout << info.done << " of " << info.total << ", " << info.message.size() << " bytes\n";
	seen.set_value();
	print_outcome(jobs, id);
}

inline void middleware(dtss::node &jobs, const std::string &)
{
	dtss::task parent("parent");
	int requests = 0;

	jobs.on_submit([&requests](dtss::task &task) { task.headers["request"] = std::to_string(++requests); });
	for (const char *name : { "outer", "inner" })
		jobs.around([name](dtss::attempt &a, const std::function<void()> &proceed) {
			if (a.name() == "parent")
				std::cout << name << " " << dtss::current()->task() << "\n";
			proceed();
		});
	setenv("TRACEPARENT", "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01", 1);
	parent.key = "once";
	const std::uint64_t id = jobs.submit(parent);

	unsetenv("TRACEPARENT");
	std::cout << jobs.submit(parent) << "\n";
	jobs.work(2, [&jobs](dtss::attempt &a) {
		if (a.name() == "parent")
			return jobs.result(jobs.submit({ "child" }));
		return a.headers().at("request") + " " + a.headers().at("traceparent");
	});
	print_outcome(jobs, id);
}

inline void composition(dtss::node &jobs, const std::string &)
{
	std::atomic<bool> broken(true);
	dtss_request remove = dtss_request();
	dtss::task join("join"), stray("echo");
	dtss::problem why;

	jobs.work(2, [&broken](dtss::attempt &a) {
		if (a.name() == "flaky" && broken)
			throw dtss::fatal("broken");
		if (a.name() == "state")
			return std::string(broken ? "broken" : "intact");
		return a.name() == "join" ? a.payload() + " " + a.inputs().at(1) : a.payload();
	});
	const std::uint64_t data = jobs.submit({ "echo", "{\"$job\":1}" }), flaky = jobs.submit({ "flaky", "2" });

	join.payload = "{\"$job\":x} " + join.input({ data, flaky, jobs.submit({ "echo" }), flaky });
	const std::uint64_t id = jobs.submit(join);

	print_outcome(jobs, id);
	broken = false;
	jobs.retry(flaky);
	print_outcome(jobs, id);
	remove.type = DTSS_REQUEST_REMOVE;
	remove.u.task.v = flaky;
	jobs.ask(remove, [](const dtss_answer &) {});
	print_outcome(jobs, jobs.retry(jobs.info(id).id));
	const std::uint64_t state = jobs.submit({ "state" });
	dtss::task reader("echo");

	jobs.result(state);
	broken = true;
	jobs.result(jobs.retry(state));
	reader.payload = reader.input(state);
	if (jobs.result(jobs.submit(reader)) != "broken")
		std::cout << "an input is not from the newest successful try\n";
	stray.payload = stray.input(data) + "{\"$job\":2}";
	jobs.submit(stray, why);
	std::cout << dtss_errname(why.code) << "\n";
}

inline std::string percent_decoded(const std::string &field)
{
	std::string bytes;

	for (std::size_t i = 0; field != "%" && i < field.size(); i += field[i] == '%' ? 3 : 1)
		bytes += field[i] == '%' ? static_cast<char>(std::stoi(field.substr(i + 1, 2), nullptr, 16)) : field[i];
	return bytes;
}

inline void splicing(dtss::node &jobs, const std::string &)
{
	const char *const source = std::getenv("DTSS_SOURCE");
	std::ifstream file(std::string(source != nullptr ? source : ".") + "/examples/go/testdata/splice.txt");
	const std::string deep = std::string(20000, '[') + std::string(20000, ']');
	const auto check = [&jobs](const std::string &payload, const std::string &result, const std::string &expected) {
		const std::uint64_t id = jobs.submit({ "echo", result });
		dtss::task reader("echo");
		const std::string reference = "{\"$job\":1}", own = reader.input(id);

		reader.payload = payload;
		for (std::size_t at = 0; (at = reader.payload.find(reference, at)) != std::string::npos;
		     at += own.size())
			reader.payload.replace(at, reference.size(), own);
		if (jobs.result(jobs.submit(reader)) != expected)
			std::cout << "expected " << expected << "\n";
	};

	jobs.work(1, [](dtss::attempt &a) { return a.payload(); });
	for (std::string line, payload, result, expected; std::getline(file, line);)
		if (line[0] != '#' && std::istringstream(line) >> payload >> result >> expected)
			check(percent_decoded(payload), percent_decoded(result), percent_decoded(expected));
	check("[{\"$job\":1}]", deep, "[" + deep + "]");
	check("[{\"$job\":1}]", deep + ",1", "[\"" + deep + ",1\"]");
	const std::string time = "\"2027-03-27T09:00:00+01:00", own = time + "[Europe/Berlin]\"";

	check("[{\"$job\":1}]", "[" + time + "[Europe/Berlin][_dtss=1]\"," + own + "]",
	      "[[" + time + "\"," + own + "]]");
	dtss::task reader("echo");
	dtss::problem why;

	reader.payload = "[" + reader.input(jobs.submit({ "echo", "\377cents would be lost\n{}\t \t" })) + "]";
	if (!jobs.result(jobs.submit(reader), why).empty() || why.text.find("cents would be lost") == std::string::npos)
		std::cout << "a result that cannot be restored gave: " << why.text << "\n";
	std::cout << (file.eof() ? "checked\n" : "cannot read the vectors\n");
}

inline void managing(dtss::node &jobs, const std::string &)
{
	dtss_task_spec spec = dtss_task_spec();
	dtss_schedule leap = dtss_schedule();
	const dtss_schedule_request put = { sizeof put, DTSS_SCHEDULE_PUT, 0, nullptr, &leap, 0, nullptr, nullptr };
	dtss_request request = dtss_request();
	dtss::task join("join");

	spec.size = sizeof spec;
	spec.name = "tick";
	leap.size = sizeof leap;
	leap.name = "leap";
	leap.when = "0 0 29 2 *";
	leap.task = &spec;
	request.type = DTSS_REQUEST_SCHEDULE;
	request.u.schedule = &put;
	jobs.ask(request, [](const dtss_answer &) {});
	for (const dtss::schedule_info &s : jobs.schedules())
		std::cout << s.name << " " << s.cron << " " << s.zone << " " << s.task_name << "\n";
	const std::uint64_t first = jobs.submit({ "echo", "a" });

	join.after = { jobs.submit({ "echo", "b" }), first };
	join.lost_max = 7;
	const std::uint64_t last = jobs.submit(join);

	jobs.work(1, [&](dtss::attempt &a) -> std::string {
		dtss::problem why;

		if (a.name() == "echo")
			return a.payload();
		jobs.remove(first, why);
		std::cout << dtss_errname(why.code) << "\n";
		jobs.stop();
		const std::vector<std::string> results = a.dependency_results();

		return results.at(0) + " " + results.at(1) + " " + std::to_string(a.spec().retry.lost_max);
	});
	jobs.join();
	std::cout << jobs.result(last) << "\n";
	jobs.remove(last);
	std::cout << jobs.queue("default").by_state[DTSS_TASK_SUCCEEDED] << " " << jobs.queue("unused").waiting << "\n";
}

inline void event_loop(dtss::node &jobs, const std::string &)
{
	std::map<int, const char *> errors;
	dtss::events loop(jobs);
	pollfd ready = { loop.fd(), POLLIN, 0 };
	dtss::task later("copy");
	dtss::event e;
	auto next = [&] { return poll(&ready, 1, -1) == 1 && loop.next(e); };

	jobs.work(1, [](dtss::attempt &a) {
		while (a.payload().empty() && !a.stopping() && poll(nullptr, 0, 10) == 0)
			a.progress(1, 2, "copying");
		return a.payload();
	});
	if (loop.watch(jobs.submit({ "copy" })) && next() && e.type == DTSS_APP_PROGRESS && loop.cancel(e.id))
		std::cout << e.info.done << " of " << e.info.total << ", " << e.info.message << "\n";
	for (int i = 0; i < 2 && next(); i++)
		errors[e.type] = dtss_errname(e.why.code);
	std::cout << errors.at(DTSS_APP_CANCELLED) << " " << errors.at(DTSS_APP_FINISHED) << "\n";
	if (loop.watch(jobs.submit({ "copy", "done" })) && next())
		std::cout << e.result << " " << poll(&ready, 1, 0) << "\n";
	later.delay_ms = 3600000;
	dtss::events(jobs).cancel(jobs.submit(later));
	std::cout << dtss_task_state_name(jobs.info(3).state) << "\n";
}

inline void listing(dtss::node &jobs, const std::string &)
{
	dtss::task task("mail");
	dtss::filter labelled, waiting;

	jobs.submit(task);
	task.labels["team"] = "a";
	for (int i = 0; i < 3; i++)
		jobs.submit(task);
	jobs.cancel(3);
	labelled.label_name = "team";
	labelled.limit = 2;
	waiting.states = { DTSS_TASK_READY };
	waiting.before = 4;
	for (const dtss::filter &filter : { dtss::filter(), labelled, waiting }) {
		for (const dtss::task_info &found : jobs.list(filter))
			std::cout << found.id << " ";
		std::cout << "\n";
	}
	std::cout << jobs.retry(3) << " " << jobs.info(3).id << " " << jobs.info(3).labels.at("team") << "\n";
}

inline void limits(dtss::node &jobs, const std::string &)
{
	dtss_limit_settings raised = dtss_limit_settings();
	dtss::task parent("parent"), child("child"), save("save");

	parent.concurrency = child.concurrency = { { "db", 1 } };
	parent.rates["api"] = dtss::rate(10, std::chrono::seconds(1), 2);
	parent.fair_key = "tenant";
	parent.prefer_tags = { "ssd" };
	parent.avoid_tags = { "spot" };
	jobs.pause("default");
	jobs.work(2, [&](dtss::attempt &a) { return a.name() == "parent" ? jobs.result(jobs.submit(child)) : "done"; });
	const std::uint64_t id = jobs.submit(parent);

	raised.key = "api";
	raised.fields = DTSS_SHARE_RATE;
	raised.rate_count = 20;
	raised.rate_period_ms = 1000;
	jobs.set_limit(raised);
	for (const dtss::queue_info &queue : jobs.queues())
		std::cout << queue.name << " " << queue.paused << " " << queue.waiting << "\n";
	for (const dtss::limit_info &limit : jobs.limits())
		std::cout << limit.name << " " << limit.concurrency << " " << limit.rate_count << "\n";
	jobs.resume("default");
	print_outcome(jobs, id);
	save.debounce = "file";
	save.debounce_ms = 3600000;
	const std::uint64_t replaced = jobs.submit(save);

	jobs.submit(save);
	std::cout << dtss_task_state_name(jobs.wait(replaced).state) << "\n";
	jobs.stop();
	jobs.join();
}

/* A stop stores the outcomes of the tasks that have run, and returns the prefetched ones without using an attempt. */
inline void prefetch(dtss::node &jobs, const std::string &)
{
	const std::uint64_t count = 100;
	std::uint64_t last = 0;
	bool stopped = false;
	auto handler = [&](dtss::attempt &a) {
		last += a.task() == last + 1;
		if (!stopped && (a.task() + 2 == count || jobs.info(a.task() + 2).state == DTSS_TASK_LEASED)) {
			stopped = true;
			jobs.stop();
		}
		return std::to_string(a.number());
	};

	for (std::uint64_t id = 1; id <= count; id++)
		jobs.submit({ "short" });
	jobs.work(1, handler);
	jobs.join();
	std::cout << (last + 2 < count ? "stopped early\n" : "nothing was prefetched\n");
	for (std::uint64_t id = 1; id <= count; id++)
		if ((jobs.info(id).state == DTSS_TASK_SUCCEEDED) != (id <= last))
			std::cout << "task " << id << " has the wrong state\n";
	jobs.work(1, handler);
	for (std::uint64_t id = 1; id <= count; id++)
		if (jobs.result(id) != "1")
			std::cout << "task " << id << " has used an attempt\n";
	jobs.stop();
	jobs.join();
	std::cout << last << " in order\n";
}

/* The only thread waits for a task that its own worker has prefetched. */
inline void prefetch_deadlock(dtss::node &jobs, const std::string &)
{
	const std::uint64_t count = 100;
	dtss::problem why;

	for (std::uint64_t id = 1; id <= count; id++)
		jobs.submit({ "short" });
	jobs.work(1, [&](dtss::attempt &a) {
		if (!why && a.task() < count && jobs.info(a.task() + 1).state == DTSS_TASK_LEASED)
			jobs.wait(a.task() + 1, why);
	});
	jobs.result(count);
	jobs.stop();
	jobs.join();
	std::cout << dtss_errname(why.code) << "\n";
}

inline void prefetch_option(dtss::node &, const std::string &)
{
	dtss::options o;
	dtss::problem why;

	for (int limit : { 7, -1, 0 }) {
		dtss_request request = dtss_request();
		std::string offer = "none";

		o.prefetch = limit;
		while (limit == 0 && o.tags.size() < DTSS_WORKER_TAGS_MAX - 2)
			o.tags.push_back("tag" + std::to_string(o.tags.size()));
		dtss::node jobs = dtss::open(nullptr, o, why);

		jobs.work(1, [](dtss::attempt &) {});
		jobs.result(jobs.submit({ "short" }));
		request.type = DTSS_REQUEST_WORKERS;
		jobs.ask(
			request,
			[&](const dtss_answer &answer) {
				const dtss_worker_view &worker = answer.u.workers.workers[0];

				for (std::size_t i = 0; i < worker.tag_count; i++)
					if (std::string(worker.tags[i]).find(DTSS_TAG_PREFETCH) == 0)
						offer = worker.tags[i];
			},
			why);
		std::cout << offer << "\n";
	}
	o.prefetch = DTSS_PREFETCH_MAX + 1;
	dtss::open(nullptr, o, why);
	std::cout << dtss_errname(why.code) << "\n";
}

} /* namespace checks */

#endif
