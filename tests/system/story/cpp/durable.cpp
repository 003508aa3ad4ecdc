/* SPDX-License-Identifier: MIT */
/* Checks of durable handlers, for test_cpp_durable.py. Each has one worker thread, so a blocking wait would hang. */
#include <future>
#include <iostream>
#include <dtss.hpp>

#define CHECK(condition) ((condition) ? (void)0 : fail_check(__LINE__, #condition))

using std::chrono::hours;
using std::chrono::milliseconds;

static void fail_check(int line, const char *condition)
{
	std::cerr << "durable.cpp:" << line << ": " << condition << "\n";
	std::_Exit(1);
}

static bool contains(const std::string &text, const std::string &part)
{
	return text.find(part) != std::string::npos;
}

static void await_reason(dtss::node &jobs, std::uint64_t id, std::uint32_t reason)
{
	for (dtss::task_info info = jobs.info(id); info.reason != reason; info = jobs.info(id)) {
		CHECK(!dtss_task_state_terminal(info.state));
		std::this_thread::sleep_for(milliseconds(2));
	}
}

static dtss::task with_retries(const std::string &payload)
{
	dtss::task task("flow", payload);

	task.attempts = 2;
	task.backoff_ms = 1;
	return task;
}

static void messages_survive_a_restart()
{
	std::atomic<int> drafts{ 0 };
	const auto review = dtss::durable([&](dtss::attempt &a) {
		a.step("draft", [&] { drafts++; });
		a.sleep(std::chrono::duration<double>(0.01), "pause");
		try {
			a.receive("never", milliseconds(10));
		} catch (const dtss::timed_out &) {
			const std::string first = a.receive("note");

			return first + a.receive("note", hours(2 * 365 * 24));
		}
		return std::string("no timeout");
	});
	dtss::task task("review");
	std::uint64_t id;

	task.key = "doc";
	{
		dtss::node jobs = dtss::open("restart.db", dtss::in_process());

		id = jobs.submit(task);
		CHECK(jobs.send(id, "note", "a", "first"));
		jobs.work(1, review);
		await_reason(jobs, id, DTSS_REASON_AWAITING_MESSAGE);
	}
	dtss::node jobs = dtss::open("restart.db", dtss::in_process());

	jobs.work(1, review);
	CHECK(!jobs.send(id, "note", "a", "first"));
	CHECK(jobs.send(dtss::recipient::with_key("doc"), "note", "b"));
	CHECK(jobs.result(id) == "ab" && drafts == 1 && jobs.wait(id).warnings.empty());
}

/* Its destructor tries to start a step. */
struct cleanup {
	dtss::attempt &a;
	std::atomic<int> &refusals;

	~cleanup()
	{
		try {
			a.step("cleanup", [] { CHECK(false); });
		} catch (const std::exception &) {
			refusals++;
		}
	}
};

static void a_caught_suspension_still_suspends()
{
	std::atomic<int> refusals{ 0 };
	dtss::node jobs = dtss::open();

	static_assert(!std::is_base_of<std::exception, dtss::suspended>::value, "");
	jobs.around(dtss::retry_on<std::bad_alloc>());
	jobs.work(1, dtss::durable([&](dtss::attempt &a) {
		try {
			const cleanup guard{ a, refusals };

			a.sleep(hours(1));
		} catch (...) {
			if (a.payload() == "rethrow")
				throw;
		}
		return "too early";
	}));
	await_reason(jobs, jobs.submit(dtss::task("flow")), DTSS_REASON_SLEEPING);
	await_reason(jobs, jobs.submit(dtss::task("flow", "rethrow")), DTSS_REASON_SLEEPING);
	CHECK(refusals == 2);
}

static void a_running_step_finishes_before_the_suspension()
{
	std::atomic<int> calls{ 0 };
	std::promise<void> started, suspended;
	dtss::node jobs = dtss::open();
	const auto slow = [&](dtss::attempt &a) {
		started.set_value();
		suspended.get_future().wait();
		return a.step("inner", [&] { return std::to_string(++calls); });
	};

	jobs.work(1, dtss::durable([&](dtss::attempt &a) {
		auto other = std::async(std::launch::async, [&] { return a.step("slow", [&] { return slow(a); }); });
		dtss::problem why;

		if (a.number() == 1)
			started.get_future().wait();
		a.receive("go", why);
		if (why.code == DTSS_E_SUSPENDED)
			suspended.set_value();
		return other.get();
	}));
	const std::uint64_t id = jobs.submit(dtss::task("flow"));

	await_reason(jobs, id, DTSS_REASON_AWAITING_MESSAGE);
	jobs.send(id, "go");
	CHECK(jobs.result(id) == "1");
}

static void children_are_submitted_once()
{
	dtss::node jobs = dtss::open();
	dtss::filter children;
	const auto child = [](dtss::attempt &a) {
		return a.payload() != "bad" ? a.payload() : throw std::runtime_error("out of stock");
	};
	const auto parent = [&](dtss::attempt &a) {
		const std::uint64_t first = jobs.submit({ "child", "x" }), second = jobs.submit({ "child", "x" });
		const std::vector<std::string> parts = jobs.results({ first, second });
		const std::uint64_t bad = jobs.submit({ "child", "bad" });
		const dtss::outcome outcome = jobs.wait(bad);
		dtss::problem why;

		CHECK(outcome.state == DTSS_TASK_FAILED && contains(outcome.detail, "out of stock"));
		jobs.result(bad, why);
		CHECK(why.code == DTSS_E_STATE && contains(why.text, "out of stock"));
		jobs.send(first, "late", "", why);
		CHECK(why.reason == "task_finished" && jobs.wait(first).ok());
		a.sleep(milliseconds(20));
		return parts.at(0) + parts.at(1);
	};
	dtss::problem why;

	jobs.work(1, dtss::handlers{ { "parent", dtss::durable(parent) }, { "child", child } });
	CHECK(jobs.result(jobs.submit(dtss::task("parent"))) == "xx");
	children.name = "child";
	CHECK(jobs.list(children).size() == 3);
	CHECK(jobs.results({ 3, 2 }) == std::vector<std::string>(2, "x"));
	jobs.results({ 4, 2 }, why);
	CHECK(why.code == DTSS_E_STATE && contains(why.text, "out of stock"));
}

static void a_handled_error_is_replayed()
{
	std::atomic<int> charges{ 0 }, refunds{ 0 };
	dtss::node jobs = dtss::open();
	const auto saga = [&](dtss::attempt &a) {
		const auto charge = [&] {
			charges++;
			if (a.payload() != "fail()")
				throw std::range_error("declined");
			a.fail("declined");
		};

		try {
			a.step("charge", charge, dtss::step_options(2, milliseconds(5)));
		} catch (const dtss::step_failed &e) {
			a.step("refund", [&] { refunds++; });
			a.sleep(milliseconds(20));
			return e.step + "," + e.type + "," + e.message;
		}
		return std::string("charged");
	};

	jobs.work(1, dtss::durable(saga));
	CHECK(jobs.result(jobs.submit(dtss::task("flow"))) == "charge,std::range_error,declined");
	CHECK(jobs.result(jobs.submit({ "flow", "fail()" })) == "charge,,declined");
	CHECK(charges == 6 && refunds == 2);
}

static void an_escaping_error_follows_the_retry_rules()
{
	std::atomic<int> calls{ 0 };
	dtss::node jobs = dtss::open();
	const auto calls_of = [&](const std::string &payload) {
		calls = 0;
		CHECK(contains(jobs.wait(jobs.submit(with_retries(payload))).detail, payload));
		return calls.load();
	};

	jobs.around(dtss::retry_on<std::range_error, dtss::fatal>());
	jobs.work(1, dtss::durable([&](dtss::attempt &a) {
		a.step("step", [&] {
			calls++;
			if (a.payload() == "for good")
				throw dtss::fatal(a.payload());
			if (a.payload() == "listed")
				throw std::range_error(a.payload());
			throw std::logic_error(a.payload());
		});
	}));
	CHECK(calls_of("listed") == 2 && calls_of("other") == 1 && calls_of("for good") == 1);
}

static void a_snooze_in_a_step_is_no_failure()
{
	std::atomic<int> calls{ 0 };
	dtss::node jobs = dtss::open();

	jobs.work(1, dtss::durable([&](dtss::attempt &a) {
		try {
			return a.step("poll", [&] { return calls++ > 0 ? "ready" : throw dtss::snooze(milliseconds(1)); });
		} catch (const std::exception &) {
			return a.step("give up", [] { return "gave up"; });
		}
	}));
	CHECK(jobs.result(jobs.submit(dtss::task("flow"))) == "ready");
}

static void only_a_durable_handler_sleeps()
{
	dtss::node jobs = dtss::open();

	jobs.work(1, [](dtss::attempt &a) { a.sleep(hours(1)); });
	const std::uint64_t id = jobs.submit(with_retries(""));

	CHECK(contains(jobs.wait(id).detail, "dtss::durable()") && jobs.info(id).attempts == 1);
}

static void a_replay_logs_and_emits_once()
{
	dtss::node jobs = dtss::open();
	std::string values;

	jobs.work(1, dtss::durable([](dtss::attempt &a) {
		a.log("before");
		a.emit_value("[1, 2]");
		a.receive("go");
		a.log("after");
		a.emit_value("3");
		a.emit_value("text");
	}));
	const std::uint64_t id = jobs.submit(dtss::task("flow"));
	const std::vector<dtss::stream_event> first = jobs.stream(id);

	CHECK(first.size() == 1 && first[0].value == "[1,2]" && !first[0].is_restart);
	await_reason(jobs, id, DTSS_REASON_AWAITING_MESSAGE);
	try {
		jobs.stream(id, first[0].cursor, milliseconds(10));
		CHECK(false);
	} catch (const dtss::timed_out &) {
		jobs.send(id, "go");
	}
	for (auto events = jobs.stream(id); !events.empty(); events = jobs.stream(id, events.back().cursor))
		for (const dtss::stream_event &event : events)
			values += event.value;
	CHECK(values == "[1,2]3" && contains(jobs.wait(id).detail, "one JSON value"));
	CHECK(jobs.logs(id) == "before\nafter\n");
}

static void an_option_turns_logs_off()
{
	dtss::options options = dtss::in_process();

	options.logs = false;
	dtss::node jobs = dtss::open("quiet.db", options);

	jobs.work(1, [](dtss::attempt &a) { a.log("line"); });
	const std::uint64_t id = jobs.submit(dtss::task("job"));

	CHECK(jobs.wait(id).ok() && jobs.logs(id).empty());
}

static void a_cancellation_reaches_the_children_of_steps()
{
	dtss::node jobs = dtss::open();
	std::atomic<std::uint64_t> child{ 0 };
	dtss::task later("child");

	later.delay_ms = 3600000;
	jobs.work(1, dtss::durable([&](dtss::attempt &a) {
		std::thread([&] { a.step("submit", [&] { child = jobs.submit(later); }); }).join();
		a.sleep(hours(1));
	}));
	const std::uint64_t id = jobs.submit(dtss::task("flow"));

	await_reason(jobs, id, DTSS_REASON_SLEEPING);
	jobs.cancel(id);
	CHECK(jobs.wait(child).reason == DTSS_REASON_PARENT_CANCELLED);
}

/* NOLINTNEXTLINE(bugprone-exception-escape): an unexpected exception should abort this test program. */
int main()
{
	messages_survive_a_restart();
	a_caught_suspension_still_suspends();
	a_running_step_finishes_before_the_suspension();
	children_are_submitted_once();
	a_handled_error_is_replayed();
	an_escaping_error_follows_the_retry_rules();
	a_snooze_in_a_step_is_no_failure();
	only_a_durable_handler_sleeps();
	a_replay_logs_and_emits_once();
	an_option_turns_logs_off();
	a_cancellation_reaches_the_children_of_steps();
}
