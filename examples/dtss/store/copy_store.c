/* SPDX-License-Identifier: MIT */
#include "dtss/store/copy.h"

#include <poll.h>
#include <signal.h>
#include "dtss/base/interrupt.h"

#define OPERATION_TIMEOUT_S 300
#define POLL_MS 100

static volatile sig_atomic_t interrupted;

static void on_signal(int number)
{
	interrupted = number;
	interrupt_note(number);
}

void copy_catch_signals(void)
{
	static const int numbers[] = { SIGINT, SIGTERM, SIGHUP };
	struct sigaction action = { .sa_handler = on_signal, .sa_flags = SA_RESTART }, before;

	for (size_t i = 0; i < sizeof numbers / sizeof numbers[0]; i++)
		if (sigaction(numbers[i], NULL, &before) == 0 && before.sa_handler != SIG_IGN)
			(void)sigaction(numbers[i], &action, NULL);
	(void)signal(SIGXFSZ, SIG_IGN); /* A file size limit is then reported as an error. */
}

int copy_check_signal(void)
{
	if (interrupted)
		say("the copy was interrupted");
	return interrupted ? -1 : 0;
}

int copy_fail(const struct copy_store *s, const char *action, int error)
{
	struct dtss_store_info info = { .size = sizeof info };

	if (copy_check_signal() != 0)
		return -1;
	if (s->store->ops->info(s->store, &info) == 0 && info.problem[0])
		say("%s: cannot %s: %s", s->name, action, info.problem);
	else if (error == DTSS_E_CLOSED)
		say("%s: cannot %s: no response within %d seconds", s->name, action, OPERATION_TIMEOUT_S);
	else if (error == DTSS_E_UNKNOWN || error == DTSS_E_AGAIN)
		say("%s: cannot %s: the connection was lost", s->name, action);
	else if (error == DTSS_E_EPOCH)
		say("%s: cannot %s: another process has taken over the store", s->name, action);
	else
		say("%s: cannot %s: %s", s->name, action, dtss_strerror(error));
	return -1;
}

int copy_refuse_moved(const struct copy_store *source)
{
	say("%s: the store was moved with dtss store copy; use the copy, or run dtss store reopen with this store's address",
	    source->name);
	return -1;
}

int copy_submit(struct copy_store *s, struct dtss_store_op *op)
{
	int rc;

	op->size = sizeof *op;
	rc = s->store->ops->submit(s->store, op, 0);
	s->outstanding += rc == 0;
	return rc;
}

int copy_wait(struct copy_store *s, struct dtss_store_done *ret_done)
{
	uint64_t deadline_ns = dtss_now().mono_ns + OPERATION_TIMEOUT_S * UINT64_C(1000000000);

	*ret_done = (struct dtss_store_done){ .size = sizeof *ret_done };
	while (!interrupted && dtss_now().mono_ns < deadline_ns) {
		struct pollfd ready = { .events = POLLIN };
		int rc = s->store->ops->poll(s->store, ret_done);

		if (rc != 0) {
			s->outstanding--;
			return rc < 0 ? rc : ret_done->result;
		}
		ready.fd = s->store->ops->fd(s->store);
		(void)poll(&ready, 1, POLL_MS);
	}
	return DTSS_E_CLOSED;
}

int copy_call(struct copy_store *s, struct dtss_store_op *op, struct dtss_store_done *ret_done)
{
	int rc = copy_submit(s, op);

	return rc < 0 ? rc : copy_wait(s, ret_done);
}

const struct dtss_cluster *copy_read_cluster(struct copy_store *s, const struct dtss_setting *settings, size_t count)
{
	struct dtss_registration registration = { sizeof registration, NULL, settings, count };
	struct dtss_store_op op = { .type = DTSS_STORE_MEMBER, .u.registration = &registration };
	struct dtss_store_done done;
	int rc = copy_call(s, &op, &done);

	if (rc == 0)
		return done.u.cluster;
	(void)copy_fail(s, count ? "write the cluster settings" : "read the list of schedulers", rc);
	return NULL;
}
