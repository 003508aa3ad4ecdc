/* SPDX-License-Identifier: MIT */
/* dtss cluster init creates the files of the profile that are missing, and never replaces an existing one. */
#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <netdb.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>
#include "common/conf_line.h"
#include "common/descriptors.h"
#include "common/saved.h"
#include "common/system_unit.h"
#include "common/text_file.h"
#include "common/token_secret.h"
#include "dtss/cluster/certificate.h"
#include "dtss/cluster/setup.h"
#include "dtss/home/profile.h"
#include "dtss/install/install.h"
#include "dtss/up/up.h"

#define HOSTS_MAX 32
#define HOST_LEN_MAX 253
#define LABEL_LEN_MAX 63
#define COMMON_NAME_MAX 64
#define LABEL_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_"
#define PORT_DEFAULT 8443
#define CA_DAYS 3650
#define SHARED_STORE_HINT "\n# For several schedulers, see dtss_cluster(7) and set:\n# store = postgres:CONNINFO\n"

static struct {
	const char *hosts[HOSTS_MAX];
	size_t host_count;
	int64_t port; /* 0: not given */
	int start, install;
} given;

struct plan {
	struct profile profile;
	int exists[PROFILE_FILES];
	char *texts[PROFILE_FILES]; /* of the files to create */
	char url[URL_LEN_MAX];      /* of this scheduler */
	struct install install;
};

/* ---- options ---- */

static int is_ipv6(const char *host)
{
	struct in6_addr address;

	return inet_pton(AF_INET6, host, &address) == 1;
}

static int is_host(const char *host)
{
	struct in_addr address;
	size_t len;

	if (is_ipv6(host))
		return host[strspn(host, "0:")] != '\0';
	if (host[strspn(host, "0123456789.")] == '\0')
		return inet_pton(AF_INET, host, &address) == 1 && address.s_addr != htonl(INADDR_ANY);
	for (const char *label = host;; label += len + 1) {
		len = strspn(label, LABEL_CHARACTERS);
		if (len == 0 || len > LABEL_LEN_MAX || label[0] == '-')
			return 0;
		if (label[len] != '.')
			return label[len] == '\0' && strlen(host) <= HOST_LEN_MAX;
	}
}

const char *cluster_init_set_host(const struct option_arg *arg)
{
	if (!is_host(arg->value))
		return "expected a DNS name or an IP address that clients can connect to, without a port or brackets";
	if (given.host_count == HOSTS_MAX)
		return "a certificate can have at most 32 hosts";
	given.hosts[given.host_count++] = arg->value;
	return NULL;
}

/* ---- existing files ---- */

static char *read_text(const struct plan *plan, enum profile_file file)
{
	struct problem p;
	char *text;
	size_t len;

	if (text_file_read(plan->profile.paths[file], CONFIG_BYTES_MAX, &text, &len, &p) == 0)
		return text;
	say("%s", p.sentence);
	return NULL;
}

static int check_pairs(const struct plan *plan)
{
	static const enum profile_file needs[][2] = {
		{ PROFILE_CA_KEY, PROFILE_CA },
		{ PROFILE_SERVER, PROFILE_CA },
		{ PROFILE_SERVER, PROFILE_SERVER_KEY },
		{ PROFILE_SERVER_KEY, PROFILE_SERVER },
	};

	for (size_t i = 0; i < sizeof needs / sizeof needs[0]; i++) {
		if (plan->exists[needs[i][0]] && !plan->exists[needs[i][1]]) {
			say("%s exists, but %s is missing; restore the missing file, or remove the other one too",
			    plan->profile.paths[needs[i][0]], plan->profile.paths[needs[i][1]]);
			return -1;
		}
	}
	return 0;
}

/* Clients get ca.pem, so they would reject a scheduler whose certificate it does not verify. */
static int check_issuer(const struct plan *plan, const char *pem)
{
	char *ca = read_text(plan, PROFILE_CA);
	const int is_signed = ca && certificate_is_signed_by(pem, ca);

	if (ca && !is_signed)
		say("the certificate %s exists, but %s does not verify it; to create a new one, remove it and its key "
		    "%s, and run this command again",
		    plan->profile.paths[PROFILE_SERVER], plan->profile.paths[PROFILE_CA],
		    plan->profile.paths[PROFILE_SERVER_KEY]);
	free(ca);
	return is_signed ? 0 : -1;
}

static int check_server(const struct plan *plan)
{
	char *pem = read_text(plan, PROFILE_SERVER);
	const char *missing = NULL;
	int rc = pem ? 0 : -1, covers = 1;

	for (size_t i = 0; pem && i < given.host_count && !missing; i++)
		missing = (covers = certificate_covers(pem, given.hosts[i])) > 0 ? NULL : given.hosts[i];
	if (pem && !missing)
		rc = check_issuer(plan, pem);
	free(pem);
	if (missing)
		say("the certificate %s exists, but %s%s; to create a new one, remove it and its key %s, and "
		    "run this command again",
		    plan->profile.paths[PROFILE_SERVER], covers < 0 ? "has expired" : "is not valid for ",
		    covers < 0 ? "" : missing, plan->profile.paths[PROFILE_SERVER_KEY]);
	return missing ? -1 : rc;
}

/* Also takes the port from the file. */
static int check_config(const struct plan *plan)
{
	const char *path = plan->profile.paths[PROFILE_CONFIG];
	char *text = read_text(plan, PROFILE_CONFIG), *rest = text, *one;
	struct conf_line line;
	int64_t port = 0;
	int tls = 0;

	if (!text)
		return -1;
	while ((one = saved_line(&rest))) {
		if (conf_line_read(one, &line) || !line.key)
			continue; /* dtssd reports such lines. */
		tls |= conf_key_is(line.key, "tls-cert");
		if (conf_key_is(line.key, "listen") && strrchr(line.value, ':'))
			(void)option_number(strrchr(line.value, ':') + 1, 1, UINT16_MAX, &port);
	}
	free(text);
	if (!tls) {
		say("%s exists and does not set tls-cert; rename it, run this command again, and then copy your settings into the new file",
		    path);
		return -1;
	}
	if (given.port && given.port != port) {
		say("cannot use port %d, because the configuration file %s sets another port; edit that file instead",
		    (int)given.port, path);
		return -1;
	}
	given.port = port;
	return 0;
}

/* ---- new files ---- */

static int make_certificates(struct plan *plan)
{
	const int64_t now = time(NULL), from = now - DAY_S; /* The other machine's clock may be behind. */
	char name[COMMON_NAME_MAX + 1];
	const struct certificate_request for_ca = { CERTIFICATE_CA, name, NULL, 0, from, now + CA_DAYS * DAY_S, NULL };
	const struct certificate_request request = {
		CERTIFICATE_SERVER, "dtssd", given.hosts, given.host_count, from, now + SERVER_DAYS * DAY_S, NULL
	};
	struct certificate ca = { 0 }, server = { 0 };
	struct problem p = { 0 };

	snprintf(name, sizeof name, "dtss CA of %s", given.hosts[0]);
	if (!plan->exists[PROFILE_CA])
		(void)certificate_create(&ca, &for_ca, NULL, &p);
	else if ((ca.cert = read_text(plan, PROFILE_CA)))
		ca.key = read_text(plan, PROFILE_CA_KEY);
	if (ca.key)
		(void)certificate_create(&server, &request, &ca, &p);
	if (p.code)
		say("%s: %s", plan->profile.dir, p.sentence);
	plan->texts[PROFILE_CA] = ca.cert;
	plan->texts[PROFILE_CA_KEY] = ca.key;
	plan->texts[PROFILE_SERVER] = server.cert;
	plan->texts[PROFILE_SERVER_KEY] = server.key;
	return server.key ? 0 : -1;
}

/* Returns 1 for an IPv6 address, and for a name that has only such addresses. An unknown name counts as IPv4. */
static int needs_ipv6(const char *host)
{
	struct addrinfo *found;
	int has_ipv4 = 0;

	if (getaddrinfo(host, NULL, &(struct addrinfo){ .ai_socktype = SOCK_STREAM }, &found) != 0)
		return 0;
	for (const struct addrinfo *at = found; at; at = at->ai_next)
		has_ipv4 |= at->ai_family == AF_INET;
	freeaddrinfo(found);
	return !has_ipv4;
}

/* --install adds the store and the settings of a new cluster itself, because the service may have some already. */
static const char *optional_settings(const struct plan *plan)
{
	if (given.install)
		return "";
	if (plan->exists[PROFILE_TOKEN])
		return SHARED_STORE_HINT;
	return "\n" NEW_CLUSTER_RESERVE NEW_CLUSTER_LONG_JOB SHARED_STORE_HINT;
}

static int make_texts(struct plan *plan)
{
	const struct profile *profile = &plan->profile;
	const char *host = given.hosts[0];
	char token[TOKEN_SECRET_CAP], url_host[HOST_LEN_MAX + sizeof "[]"], *url = plan->url;
	int port = given.port ? (int)given.port : PORT_DEFAULT, ipv6 = 0;
	uint8_t hash[DTSS_TOKEN_HASH_LEN];
	struct problem p;

	if (token_secret_new(token, hash, &p) != 0) {
		say("%s", p.sentence);
		return -1;
	}
	for (size_t i = 0; i < given.host_count && !ipv6 && !plan->exists[PROFILE_CONFIG]; i++)
		ipv6 = needs_ipv6(given.hosts[i]);
	snprintf(url_host, sizeof url_host, is_ipv6(host) ? "[%s]" : "%s", host);
	snprintf(url, sizeof plan->url, "https://%s:%d", url_host, port);
	if (asprintf(&plan->texts[PROFILE_TOKEN], "%s\n", token) >= 0 &&
	    asprintf(&plan->texts[PROFILE_URL], "%s\n", url) >= 0 &&
	    asprintf(
		    &plan->texts[PROFILE_CONFIG],
		    "# Created by dtss cluster init; see dtssd.conf(5).\n"
		    "listen = %s:%d\ntls-cert = \"%s\"\ntls-key = \"%s\"\ntls-ca = \"%s\"\ntoken-file = \"%s\"\n%s"
		    "# On a shared store, clients are redirected to this host. To choose the port too, set a URL instead.\n"
		    "advertise = %s\n# advertise = %s\n",
		    ipv6 ? "[::]" : "0.0.0.0", port, profile->paths[PROFILE_SERVER], profile->paths[PROFILE_SERVER_KEY],
		    profile->paths[PROFILE_CA], profile->paths[PROFILE_TOKEN], optional_settings(plan), url_host,
		    url) >= 0)
		return 0;
	return out_of_memory();
}

static int is_system_profile(const struct plan *plan)
{
	return geteuid() == 0 && strcmp(plan->profile.dir, PROFILE_SYSTEM_DIR) == 0;
}

/* The systemd unit runs dtssd as a user of its own, who must be able to read these two secrets. */
static uid_t owner_of(const struct plan *plan, enum profile_file file)
{
	int shared = (file == PROFILE_SERVER_KEY || file == PROFILE_TOKEN) && is_system_profile(plan);
	const struct passwd *user = shared ? getpwnam(SERVICE_USER) : NULL;

	return user ? user->pw_uid : geteuid();
}

/* Gives a new file its text, its mode and its owner. Returns 0, or -1 and sets errno. */
static int fill(int fd, const struct plan *plan, enum profile_file file)
{
	const char *text = plan->texts[file];
	const int is_secret = file == PROFILE_CA_KEY || file == PROFILE_SERVER_KEY || file == PROFILE_TOKEN;

	errno = ENOSPC; /* A short write sets none. */
	if (write(fd, text, strlen(text)) != (ssize_t)strlen(text))
		return -1;
	if (!is_secret && fchmod(fd, S_IRUSR | S_IWUSR | S_IRGRP | S_IROTH) != 0)
		return -1;
	if (fchown(fd, owner_of(plan, file), (gid_t)-1) != 0)
		return -1;
	return descriptor_sync(fd);
}

static int create(const struct plan *plan, enum profile_file file)
{
	const char *path = plan->profile.paths[file];
	const int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, S_IRUSR | S_IWUSR);

	if (fd >= 0 && fill(fd, plan, file) == 0) {
		close(fd);
		return 0;
	}
	say("cannot create %s: %s", path, strerror(errno));
	if (fd >= 0) {
		close(fd);
		(void)unlink(path); /* Safe to delete: this call has created it with O_EXCL. */
	}
	return -1;
}

/* The service user must be able to enter it, whatever the umask. Its parent may be a missing ~/.config. */
static int make_directory(const char *dir)
{
	char parent[PATH_LEN_MAX];

	snprintf(parent, sizeof parent, "%.*s", (int)(strrchr(dir, '/') - dir), dir);
	if (parent[0] && mkdir(parent, S_IRWXU) != 0 && errno != EEXIST)
		return -1;
	if (mkdir(dir, S_IRWXU) != 0)
		return errno == EEXIST ? 0 : -1;
	return chmod(dir, S_IRWXU | S_IRGRP | S_IXGRP | S_IROTH | S_IXOTH);
}

/* The CA's key may be missing without being new: it can be stored elsewhere until a certificate is needed. */
static int is_new(const struct plan *plan, enum profile_file file)
{
	return !plan->exists[file] && plan->texts[file];
}

/* Creates all missing files, or none. */
static int create_all(const struct plan *plan)
{
	int file = 0;

	if (make_directory(plan->profile.dir) != 0) {
		say("cannot create %s: %s", plan->profile.dir, strerror(errno));
		return -1;
	}
	while (file < PROFILE_FILES && (!is_new(plan, file) || create(plan, file) == 0))
		file++;
	if (file == PROFILE_FILES)
		return 0;
	/* Safe to delete: the loop above has created each of these files with O_EXCL. */
	while (file-- > 0)
		if (is_new(plan, file))
			(void)unlink(plan->profile.paths[file]);
	return -1;
}

/* ---- copied files ---- */

/* Gives the service access to a file that root has copied from another scheduler. A link may lead anywhere, so it stays. */
static void adopt(const struct plan *plan, enum profile_file file)
{
	const char *path = plan->profile.paths[file];
	const uid_t owner = owner_of(plan, file);
	struct stat st;
	int rc = 0;

	if (lstat(path, &st) != 0 || !S_ISREG(st.st_mode))
		return;
	if (file == PROFILE_CA && !(st.st_mode & S_IROTH)) {
		if ((rc = chmod(path, (st.st_mode & ~(mode_t)S_IFMT) | S_IRGRP | S_IROTH)) == 0)
			say("made %s readable by all users", path);
	} else if (st.st_uid == 0 && owner != 0) {
		if ((rc = lchown(path, owner, (gid_t)-1)) == 0)
			say("gave %s to the user " SERVICE_USER ", who runs the service", path);
	}
	if (rc != 0)
		say("warning: cannot give the user " SERVICE_USER " access to %s: %s", path, strerror(errno));
}

/* ---- the command ---- */

static int make_plan(const struct cli *cli, struct plan *plan)
{
	for (int i = 0; i < PROFILE_FILES; i++)
		plan->exists[i] = access(plan->profile.paths[i], F_OK) == 0;
	if (check_pairs(plan) != 0 || (plan->exists[PROFILE_CONFIG] && check_config(plan) != 0) ||
	    make_texts(plan) != 0)
		return -1;
	if ((plan->exists[PROFILE_SERVER] ? check_server(plan) : make_certificates(plan)) != 0)
		return -1;
	if (!given.install)
		return 0;
	plan->install.profile = &plan->profile;
	plan->install.store = cli->store;
	plan->install.files = cli->init.files;
	plan->install.new_config = plan->exists[PROFILE_CONFIG] ? NULL : plan->texts[PROFILE_CONFIG];
	plan->install.has_token = plan->exists[PROFILE_TOKEN];
	return install_plan(&plan->install);
}

static int start_or_advise(struct cli *cli, const struct plan *plan)
{
	if (given.install)
		return install_apply(cli, &plan->install, plan->url);
	if (given.start)
		return up_start_cluster(cli, &plan->profile);
	if (plan->exists[PROFILE_CONFIG] && !plan->exists[PROFILE_SERVER])
		puts("If the scheduler is running, send it SIGHUP to load the new certificate.");
	else
		output_printf(stdout, "To start the scheduler, run: dtssd --config %s\n",
			      plan->profile.paths[PROFILE_CONFIG]);
	return 0;
}

static int carry_out(struct cli *cli, struct plan *plan)
{
	if (make_plan(cli, plan) != 0 || create_all(plan) != 0)
		return -1;
	for (int i = 0; i < PROFILE_FILES; i++)
		if (plan->exists[i] || is_new(plan, i))
			output_printf(stdout, "%-7s %s\n", plan->exists[i] ? "kept" : "created",
				      plan->profile.paths[i]);
	(void)fflush(stdout); /* The list comes before any error; main() reports write errors. */
	if (is_system_profile(plan)) {
		adopt(plan, PROFILE_CA);
		adopt(plan, PROFILE_SERVER_KEY);
		adopt(plan, PROFILE_TOKEN);
	}
	if (start_or_advise(cli, plan) != 0)
		return -1;
	puts("To add a machine, run: dtss cluster invite");
	return 0;
}

int command_cluster_init(struct cli *cli)
{
	static struct plan plan; /* After --install, cli points into it. */
	int rc;

	given.port = cli->init.port;
	given.start = cli->init.start;
	given.install = cli->install;
	if (given.host_count == 0)
		return options_refuse(
			"dtss cluster init",
			"missing --host NAME, the name or address at which other machines reach this one");
	if (given.start && given.install)
		return options_refuse("dtss cluster init", "--install starts the service itself, so leave out --start");
	if (!given.install && (cli->store || cli->init.files))
		return options_refuse("dtss cluster init",
				      "--%s needs --install; without it, set the value in dtssd.conf",
				      cli->store ? "store" : "files");
	if (given.install && install_check_machine() != 0)
		return CLI_FAILED;
	if (profile_find(&plan.profile) != 0) {
		say("neither XDG_CONFIG_HOME nor HOME is set to an absolute path; set one of them");
		return CLI_FAILED;
	}
	if (strpbrk(plan.profile.dir, "\"\r\n")) {
		say("dtssd.conf cannot name files in %s, which contains a quote or a line break; set XDG_CONFIG_HOME",
		    plan.profile.dir);
		return CLI_FAILED;
	}
	if (given.start && is_system_profile(&plan) && system_unit_is_installed(SERVICE_NAME)) {
		say("--start would open the service's store as root; run systemctl start " SERVICE_NAME " instead");
		return CLI_FAILED;
	}
	rc = carry_out(cli, &plan);
	for (int i = 0; i < PROFILE_FILES; i++)
		free(plan.texts[i]);
	install_free(&plan.install);
	return rc == 0 ? CLI_OK : CLI_FAILED;
}
