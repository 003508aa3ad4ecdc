/* SPDX-License-Identifier: MIT */
#include "store/raft/identity.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <unistd.h>
#include "store/raft/channel.h"

/* The file is the line "dtss-raft 1 ID TICKET", and a line with its checksum, which is absent in data 0.3. */
#define MAGIC "dtss-raft "
#define FORMAT MAGIC "1 "
#define ID_DIGITS 16
#define LINE_LEN (sizeof FORMAT - 1 + ID_DIGITS + 1 + DTSS_RAFT_TICKET_LEN + 1)
#define FILE_LEN (LINE_LEN + ID_DIGITS + 1)
#define DIGITS "0123456789abcdef"

static void hex_format(char *text, const uint8_t *bytes, size_t len)
{
	for (size_t i = 0; i < len; i++)
		snprintf(text + 2 * i, 3, "%02x", bytes[i]);
}

static int hex_parse(uint8_t *bytes, size_t len, const char *text)
{
	if (strspn(text, DIGITS) != 2 * len)
		return DTSS_E_INVALID;
	for (size_t i = 0; i < len; i++)
		bytes[i] = (uint8_t)strtoul((char[]){ text[2 * i], text[2 * i + 1], '\0' }, NULL, 16);
	return 0;
}

int rs_identity_generate(struct rs_identity *ret, char problem[DTSS_STORE_PROBLEM_MAX])
{
	if (getentropy(ret, sizeof *ret) != 0)
		return rs_problem(problem, DTSS_E_IO, "cannot get random bytes: %s", strerror(errno));
	ret->id |= 1;
	ret->cluster = ret->cluster >> 1 | 1; /* The replica stores it as a signed number, and 0 means none. */
	ret->since = 1;
	return 0;
}

void rs_ticket_format(const struct rs_identity *identity, char ret[DTSS_RAFT_TICKET_LEN + 1])
{
	uint8_t bytes[DTSS_RAFT_TICKET_LEN / 2];

	rs_word_put(bytes, 0, identity->cluster);
	rs_word_put(bytes, 1, identity->since);
	memcpy(bytes + 16, identity->log, sizeof identity->log);
	memcpy(bytes + 32, identity->secret, sizeof identity->secret);
	hex_format(ret, bytes, sizeof bytes);
}

int rs_ticket_parse(struct rs_identity *identity, const char *ticket)
{
	uint8_t bytes[DTSS_RAFT_TICKET_LEN / 2];

	if (hex_parse(bytes, sizeof bytes, ticket) < 0)
		return DTSS_E_INVALID;
	identity->cluster = rs_word_get(bytes, 0);
	identity->since = rs_word_get(bytes, 1);
	memcpy(identity->log, bytes + 16, sizeof identity->log);
	memcpy(identity->secret, bytes + 32, sizeof identity->secret);
	return 0;
}

void rs_credential_format(const struct rs_identity *identity, raft_id to, char ret[RS_CREDENTIAL_LEN + 1])
{
	uint8_t bytes[RS_CREDENTIAL_LEN / 2];

	rs_word_put(bytes, 0, identity->cluster);
	rs_word_put(bytes, 1, to);
	memcpy(bytes + 16, identity->secret, sizeof identity->secret);
	hex_format(ret, bytes, sizeof bytes);
}

int rs_credential_check(const struct rs_identity *identity, const char *credential,
			char problem[DTSS_STORE_PROBLEM_MAX])
{
	uint8_t bytes[RS_CREDENTIAL_LEN / 2];
	volatile uint8_t difference = 0; /* The time must not depend on where the secrets differ. */

	if (credential == NULL || strlen(credential) != RS_CREDENTIAL_LEN ||
	    hex_parse(bytes, sizeof bytes, credential) < 0)
		return rs_problem(problem, DTSS_E_DENIED,
				  "replication needs the cluster secret; no other token is accepted");
	if (rs_word_get(bytes, 0) != identity->cluster)
		return rs_problem(
			problem, DTSS_E_DENIED,
			"the two schedulers are members of different Raft clusters; see \"Lost member\" in dtss_raft(7)");
	for (size_t i = 0; i < sizeof identity->secret; i++)
		difference |= bytes[16 + i] ^ identity->secret[i];
	if (difference != 0)
		return rs_problem(problem, DTSS_E_DENIED, "the cluster secret is wrong");
	if (rs_word_get(bytes, 1) != identity->id)
		return rs_problem(
			problem, DTSS_E_DENIED,
			"the request is for a Raft member that used to run at this URL; the URL now belongs to "
			"the member %016llx",
			identity->id);
	return 0;
}

static void checksum_format(char ret[ID_DIGITS + 2], const char *line)
{
	snprintf(ret, ID_DIGITS + 2, "%016llx\n", (unsigned long long)rs_checksum(0, line, LINE_LEN));
}

int rs_identity_read(struct rs_identity *ret, const char *dir, char problem[DTSS_STORE_PROBLEM_MAX])
{
	char path[PATH_MAX], line[FILE_LEN + 1] = "", checksum[ID_DIGITS + 2];
	const char *id = line + strlen(FORMAT);
	int fd = rs_path(path, dir, RS_IDENTITY_FILE) == 0 ? open(path, O_RDONLY | O_CLOEXEC) : -1;
	int rc = fd < 0 || read(fd, line, sizeof line - 1) < 0 ? rs_file_problem(problem, "read", path) : 0, is_intact;

	if (fd < 0 && (errno == ENOENT || errno == ENOTDIR))
		return rs_problem(problem, DTSS_E_NOT_OURS, "%s is not the log of a Raft member: it has no file \"%s\"",
				  dir, RS_IDENTITY_FILE);
	if (fd >= 0)
		close(fd);
	if (rc < 0)
		return rc;
	checksum_format(checksum, line);
	is_intact = line[LINE_LEN] == '\0' || strcmp(line + LINE_LEN, checksum) == 0;
	if (is_intact && strncmp(line, MAGIC, strlen(MAGIC)) == 0 && strncmp(line, FORMAT, strlen(FORMAT)) != 0)
		return rs_problem(problem, DTSS_E_VERSION, "%s was written by a newer version of libdtss", path);
	if (!is_intact || strncmp(line, FORMAT, strlen(FORMAT)) != 0 || strspn(id, DIGITS) != ID_DIGITS ||
	    rs_ticket_parse(ret, id + ID_DIGITS + 1) < 0 || (ret->id = strtoull(id, NULL, 16)) == 0)
		return rs_problem(problem, DTSS_E_CORRUPT, "%s is damaged; see \"Damaged files\" in dtss_raft(7)",
				  path);
	return line[LINE_LEN] == '\0' ? RS_IDENTITY_UNCHECKED : 0;
}

int rs_identity_write(const struct rs_identity *identity, const char *dir, char problem[DTSS_STORE_PROBLEM_MAX])
{
	char path[PATH_MAX], ticket[DTSS_RAFT_TICKET_LEN + 1], line[FILE_LEN + 1];
	int fd = -1, rc = 0;

	rs_ticket_format(identity, ticket);
	snprintf(line, sizeof line, FORMAT "%016llx %s\n", identity->id, ticket);
	checksum_format(line + LINE_LEN, line);
	/* Safe to overwrite: the directory is this member's own, and the new file is synced before it is renamed. */
	if (rs_path(path, dir, RS_IDENTITY_FILE ".new") != 0 ||
	    (fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600)) < 0 ||
	    rs_write_all(fd, line, FILE_LEN) != 0 || fsync(fd) != 0 ||
	    rs_rename(dir, RS_IDENTITY_FILE ".new", RS_IDENTITY_FILE) != 0)
		rc = rs_file_problem(problem, "write", path);
	if (fd >= 0)
		close(fd);
	return rc;
}
