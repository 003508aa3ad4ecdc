/* SPDX-License-Identifier: MIT */
/* worker ADDRESS EFFECTS_FILE: runs the proof's jobs with <dtss.hpp>. The payload of an order is {"n":N}. Link libdtss. */
#include <iostream>
#include <random>
#include <dtss.hpp>

using std::to_string;
using std::chrono::milliseconds;

static int effects_fd;

static void effect(const std::string &text)
{
	const std::string line = text + "\n";

	if (write(effects_fd, line.data(), line.size()) != static_cast<ssize_t>(line.size()))
		std::abort();
}

static long member(const dtss::attempt &a, const std::string &name)
{
	const std::string payload = a.payload(), start = "\"" + name + "\":";

	return std::stol(payload.substr(payload.find(start) + start.size()));
}

static std::string part(dtss::attempt &a)
{
	const long n = member(a, "n"), i = member(a, "i");

	effect("part " + to_string(n) + " " + to_string(i) + " " + to_string(a.task()));
	return to_string(n * 10 + i);
}

/* This API has no batches, so each part is a submission of its own. */
static long sum_parts(dtss::node &jobs, long n)
{
	std::vector<std::uint64_t> ids;
	long sum = 0;

	for (int i = 0; i < 3; i++) {
		dtss::task task("part", "{\"n\":" + to_string(n) + ",\"i\":" + to_string(i) + "}");

		task.lost_max = 1000;
		ids.push_back(jobs.submit(task));
	}
	for (const std::string &result : jobs.results(ids))
		sum += std::stol(result);
	return sum;
}

/* Returns whether the order was shipped. */
static bool settle(dtss::attempt &a, long n, const std::string &token)
{
	const auto charge = [n] {
		effect("charge " + to_string(n));
		if (n % 4 == 0)
			throw std::runtime_error("the card was declined");
	};

	try {
		a.step("charge", charge, dtss::step_options(1, milliseconds(20)));
	} catch (const dtss::step_failed &) {
		a.step("refund", [&] { effect("refund " + to_string(n) + " " + token); });
		return false;
	}
	a.step("ship", [&] { effect("ship " + to_string(n) + " " + token); });
	return true;
}

static std::string order(dtss::node &jobs, dtss::attempt &a)
{
	const long n = member(a, "n");
	const std::string token = a.step("reserve", [n] {
		const std::string chosen = to_string(std::random_device()() % 1000000000);

		effect("reserve " + to_string(n) + " " + chosen);
		return chosen;
	});

	a.sleep(milliseconds(50));
	const long sum = sum_parts(jobs, n);
	const std::string first = a.receive("add"), second = a.receive("add");

	try {
		a.receive("never", milliseconds(50));
		throw dtss::fatal("a message has arrived that was never sent");
	} catch (const dtss::timed_out &) {
		const bool is_shipped = settle(a, n, token);

		a.sleep(milliseconds(20));
		return "[" + token + "," + to_string(sum) + "," + first + "," + second + (is_shipped ? ",1]" : ",0]");
	}
}

/* NOLINTNEXTLINE(bugprone-exception-escape): an unexpected exception should abort this test program. */
int main(int argc, char **argv)
{
	if (argc != 3 || (effects_fd = open(argv[2], O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0600)) < 0) {
		std::cerr << "usage: worker ADDRESS EFFECTS_FILE\n";
		return 2;
	}
	try {
		dtss::node jobs = dtss::open(argv[1]);
		const auto run_order = [&jobs](dtss::attempt &a) { return order(jobs, a); };

		jobs.work(8, dtss::handlers{ { "part", part }, { "order", dtss::durable(run_order) } });
		std::cout << "ready" << std::endl;
		jobs.join();
	} catch (const std::exception &e) {
		std::cerr << "worker: " << e.what() << "\n";
		return 1;
	}
}
