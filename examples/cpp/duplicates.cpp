/* SPDX-License-Identifier: MIT */
/*
 * Finds files that are probably equal. It submits one checksum task for each file, and a report that receives their results.
 *
 *      c++ duplicates.cpp -o duplicates $(pkg-config --cflags --libs libdtss)
 *      ./duplicates FILE...
 *
 * The tasks are stored in duplicates.db. If you interrupt the program and run it again, it does not read the finished files
 * again. Watch it with: dtss ls --path duplicates.db
 */
#include <dtss.hpp>
#include <cerrno>
#include <fstream>
#include <iostream>
#include <sys/stat.h>

static const std::streamsize block_size = 1 << 20;
static const long settle_s = 2; /* A file that changed more recently than this may still be growing. */

static struct stat status_of(const std::string &path)
{
	struct stat status;

	if (stat(path.c_str(), &status) < 0)
		throw dtss::fatal(path + ": " + std::strerror(errno));
	return status;
}

/* Returns the file's FNV-1a checksum and its path. */
static std::string checksum(dtss::attempt &a)
{
	const std::string path = a.payload();
	const struct stat status = status_of(path);
	const long age_s = std::time(nullptr) - status.st_mtime;
	std::ifstream file(path, std::ios::binary);
	std::vector<char> block(block_size);
	std::uint64_t sum = 14695981039346656037u, done = 0;

	if (!file || !S_ISREG(status.st_mode))
		throw dtss::fatal(path + ": not a readable file");
	if (age_s >= 0 && age_s < settle_s)
		throw dtss::snooze(std::chrono::seconds(settle_s - age_s));
	file.exceptions(std::ios::badbit);
	while (!a.stopping() && file.read(block.data(), block_size).gcount() > 0) {
		for (std::streamsize i = 0; i < file.gcount(); i++)
			sum = (sum ^ static_cast<unsigned char>(block[i])) * 1099511628211u;
		done += file.gcount();
		a.progress(done, std::max<std::uint64_t>(done, status.st_size), path);
	}
	return std::to_string(sum) + " " + path;
}

/* Returns one line for each set of equal files. */
static std::string report(dtss::attempt &a)
{
	std::map<std::string, std::set<std::string>> by_checksum;
	std::string lines;

	for (const std::string &input : a.inputs())
		by_checksum[input.substr(0, input.find(' '))].insert(input.substr(input.find(' ') + 1));
	for (const auto &equal : by_checksum) {
		if (equal.second.size() < 2)
			continue;
		for (const std::string &path : equal.second)
			lines += path + " ";
		lines.back() = '\n';
	}
	return lines;
}

static std::uint64_t submit_checksum(dtss::node &jobs, const std::string &path)
{
	const struct stat status = status_of(path);
	dtss::task task("checksum", path);

	task.attempts = 3;
	/* The key makes a second run reuse the task, unless the file has changed. */
	task.key = std::to_string(std::hash<std::string>()(path)) + ":" + std::to_string(status.st_size) + ":" +
		   std::to_string(status.st_ctime);
	task.concurrency["disk:" + std::to_string(status.st_dev)] = 2;
	return jobs.submit(task);
}

int main(int argc, char **argv)
try {
	dtss::node jobs = dtss::open("duplicates.db");
	dtss::task summary("report");
	std::vector<std::uint64_t> checksums;

	jobs.around(dtss::retry_on<std::ios::failure>());
	jobs.work(4, dtss::handlers{ { "checksum", checksum }, { "report", report } });
	for (int i = 1; i < argc; i++)
		checksums.push_back(submit_checksum(jobs, argv[i]));
	summary.payload = summary.input(checksums);
	std::cout << jobs.result(jobs.submit(summary));
} catch (const std::exception &error) {
	std::cerr << "duplicates: " << error.what() << "\n";
	return 1;
}
