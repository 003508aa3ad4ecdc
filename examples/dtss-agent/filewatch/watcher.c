/* SPDX-License-Identifier: MIT */
#include "dtss-agent/filewatch/watcher.h"

#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/inotify.h>
#include <time.h>
#include <unistd.h>
#include <dtss.h>
#include "common/log.h"
#include "dtss-agent/base/limits.h"
#include "dtss-agent/filewatch/watch_dir.h"
#include "dtss-agent/filewatch/watch_rights.h"

#define EVENTS                                                                                                         \
	(IN_CREATE | IN_MODIFY | IN_ATTRIB | IN_CLOSE_WRITE | IN_MOVED_TO | IN_MOVED_FROM | IN_DELETE | IN_OPEN |      \
	 IN_CLOSE_NOWRITE | IN_DELETE_SELF | IN_MOVE_SELF | IN_ONLYDIR | IN_EXCL_UNLINK)

/* Who may touch the file in the middle. */
enum turn { TURN_WATCHER, TURN_OWNER /* it is found, and not yet done */, TURN_TAKEN, TURN_REFUSED };

struct watcher {
	pthread_t thread;
	_Atomic(struct watch_list *) list; /* the newest, if the thread does not have it yet */
	atomic_int turn;
	struct found found;
	uint32_t runs; /* of its schedule, with TURN_TAKEN */
	atomic_int over;
	int to_thread, to_owner; /* eventfds */
	/* of the thread alone */
	int inotify; /* -1 while none is available */
	int limit_logged;
	struct watch_dir *dirs;
	struct watch_files files;
	uint64_t scan_ns; /* between two looks at a directory */
	int unsynced;     /* lines that say what was told */
};

static void wake(int fd)
{
	const uint64_t one = 1;

	(void)!write(fd, &one, sizeof one); /* EAGAIN: it is awake */
}

static void drain(int fd)
{
	uint64_t count;

	(void)!read(fd, &count, sizeof count);
}

/* ---- the thread ---- */

static void dir_tell(const struct watcher *w, struct watch_dir *dir, int err)
{
	if (err && err != dir->refused)
		log_line(LOG_WARNING, "cannot watch %s%s: %s; retrying every %d s", dir->path, dir->pattern,
			 strerror(err), (int)(w->scan_ns / NS_PER_MS / 1000));
	else if (!err && dir->refused)
		log_line(LOG_INFO, "watching %s%s again", dir->path, dir->pattern);
	dir->refused = err;
}

/* Several patterns of a directory share one number, which ends with the last of them. */
static void dir_set_wd(struct watcher *w, struct watch_dir *dir, int wd)
{
	int old = dir->wd;

	dir->wd = wd;
	for (const struct watch_dir *other = w->dirs; other; other = other->next)
		if (other->wd == old)
			return;
	if (old >= 0)
		(void)inotify_rm_watch(w->inotify, old); /* it may have gone with its directory */
}

/* Returns the watch descriptor, or -1 if the directory can only be scanned. */
static int dir_subscribe(struct watcher *w, const struct watch_dir *dir)
{
	int wd;

	if (w->inotify < 0)
		w->inotify = inotify_init1(IN_CLOEXEC | IN_NONBLOCK);
	wd = w->inotify < 0 ? -1 : inotify_add_watch(w->inotify, dir->path, EVENTS);
	if (wd < 0 && !w->limit_logged && (w->inotify < 0 || errno == ENOSPC)) {
		log_line(LOG_WARNING,
			 "cannot use inotify for %s: %s; scanning every %d s instead; check the sysctl fs.inotify.%s",
			 dir->path, errno == ENOSPC ? "too many watches" : strerror(errno),
			 (int)(w->scan_ns / NS_PER_MS / 1000),
			 w->inotify < 0 ? "max_user_instances" : "max_user_watches");
		w->limit_logged = 1;
	}
	return wd;
}

/* Inotify first, so that nothing is missed between the two; where it cannot, looking will do. Another directory may have this
 * name by now. */
static void dir_look(struct watcher *w, struct watch_dir *dir)
{
	uint64_t begin_ns = dtss_now().mono_ns, took_ns;
	int err = watch_enter(&dir->watch);

	if (!err)
		dir_set_wd(w, dir, dir_subscribe(w, dir));
	if (!err)
		err = watch_dir_look(&w->files, dir, begin_ns);
	watch_leave(&dir->watch);
	dir_tell(w, dir, err);
	took_ns = dtss_now().mono_ns - begin_ns;
	dir->look_ns = begin_ns + (took_ns * WATCH_SCAN_SHARE > w->scan_ns ? took_ns * WATCH_SCAN_SHARE : w->scan_ns);
}

/* A store that was restored from a backup lacks the tasks of the files that were reported since. */
static void forget_lost(struct watcher *w, const struct watch_list *list)
{
	struct told_progress schedules[WATCHES_MAX];
	size_t lost;

	for (size_t i = 0; i < list->count; i++)
		schedules[i] = watch_progress(list->all[i].to, list->all[i].runs);
	lost = told_forget_lost(&w->files.told, schedules, list->count);
	if (lost == 0)
		return;
	log_line(LOG_WARNING,
		 "the scheduler's store was restored without the tasks of %zu reported %s; "
		 "files that still exist are reported again",
		 lost, lost == 1 ? "file" : "files");
	for (struct watch_dir *dir = w->dirs; dir; dir = dir->next)
		watch_dir_recheck(&w->files, dir);
}

static void take_list(struct watcher *w)
{
	struct watch_list *list = atomic_exchange(&w->list, NULL);
	struct watch_dir **at = &w->dirs;

	if (!list)
		return;
	forget_lost(w, list);
	for (size_t i = 0; i < list->count; i++) {
		struct watch_dir *dir = w->dirs;

		while (dir && (strcmp(dir->watch.to, list->all[i].to) != 0 ||
			       strcmp(dir->watch.signal, list->all[i].signal) != 0))
			dir = dir->next;
		if (dir)
			dir->watch.runs = list->all[i].runs;
		if (!dir && (dir = watch_dir_new(&list->all[i]))) {
			list->all[i] = (struct watch){ 0 };
			dir->next = w->dirs;
			w->dirs = dir;
		}
		if (dir)
			dir->fresh = 1;
	}
	while (*at) {
		struct watch_dir *dir = *at;

		if (dir->fresh) {
			dir->fresh = 0;
			at = &dir->next;
			continue;
		}
		dir_set_wd(w, dir, -1);
		*at = dir->next;
		watch_dir_free(&w->files, dir);
	}
	watch_list_free(list);
}

static void take_event(struct watcher *w, const struct inotify_event *event, uint64_t now_ns)
{
	for (struct watch_dir *dir = w->dirs; dir; dir = dir->next) {
		if (event->mask & IN_Q_OVERFLOW)
			watch_dir_lost(dir);
		if (dir->wd < 0 || dir->wd != event->wd)
			continue;
		if (event->len > 0)
			watch_dir_event(&w->files, dir, event->mask, event->name, now_ns);
		else if (event->mask & (IN_IGNORED | IN_DELETE_SELF | IN_MOVE_SELF))
			dir->look_ns = 0; /* another may have come in its place */
	}
}

static void take_events(struct watcher *w)
{
	_Alignas(struct inotify_event) char buf[65536];
	uint64_t now_ns = dtss_now().mono_ns;
	ssize_t len;

	while ((len = read(w->inotify, buf, sizeof buf)) > 0) {
		for (char *at = buf; at < buf + len;) {
			const struct inotify_event *event = (const struct inotify_event *)(void *)at;

			take_event(w, event, now_ns);
			at += sizeof *event + event->len;
		}
	}
}

static void take_report(struct watcher *w)
{
	if (told_add_report(&w->files.told, w->found.id, watch_progress(w->found.to, w->runs)) < 0)
		log_line(LOG_WARNING, "cannot write %s; files may be reported again after a restart",
			 w->files.told.path);
	for (struct watch_dir *dir = w->dirs; dir; dir = dir->next)
		if (strcmp(dir->watch.to, w->found.to) == 0)
			dir->watch.runs = w->runs;
}

/* Hands over the next file when the one before is done. */
static void hand_over(struct watcher *w)
{
	const struct watch_file *file;
	int turn = atomic_load(&w->turn);
	char *path = NULL;

	if (turn == TURN_OWNER ||
	    atomic_load(&w->list)) /* A list comes first, as its counts may predate this report. */
		return;
	if (turn == TURN_TAKEN)
		take_report(w);
	for (struct watch_dir *dir = w->dirs; dir && turn == TURN_REFUSED; dir = dir->next)
		if (strcmp(dir->watch.to, w->found.to) == 0)
			watch_dir_refused(dir, strrchr(w->found.path, '/') + 1, dtss_now().mono_ns);
	free((char *)w->found.to);
	free((char *)w->found.path);
	w->found = (struct found){ 0 };
	atomic_store(&w->turn, TURN_WATCHER);
	file = watch_files_next(&w->files, dtss_now().mono_ns);
	w->unsynced += turn == TURN_TAKEN;
	if (w->unsynced > 0 && (!file || w->unsynced == TOLD_SYNC_MAX)) {
		told_sync(&w->files.told);
		w->unsynced = 0;
	}
	if (!file)
		return;
	if (asprintf(&path, "%s%s", file->dir->path, file->name) < 0)
		path = NULL;
	w->found = (struct found){ strdup(file->dir->watch.to), path, file->id };
	if (!w->found.to || !path)
		return; /* the next start of the agent finds it again */
	atomic_store(&w->turn, TURN_OWNER);
	wake(w->to_owner);
}

static void *watch_thread(void *arg)
{
	struct watcher *w = arg;

	while (!atomic_load(&w->over)) {
		struct pollfd fds[2] = { { .fd = w->to_thread, .events = POLLIN }, { .events = POLLIN } };
		uint64_t now_ns = dtss_now().mono_ns, next_ns = now_ns + 3600 * 1000 * NS_PER_MS;

		take_list(w);
		take_events(w);
		for (struct watch_dir *dir = w->dirs; dir && !atomic_load(&w->over); dir = dir->next) {
			if (dir->look_ns <= now_ns)
				dir_look(w, dir);
			if (dir->look_ns < next_ns)
				next_ns = dir->look_ns;
		}
		hand_over(w);
		if (atomic_load(&w->turn) == TURN_WATCHER && watch_files_due_ns(&w->files) < next_ns)
			next_ns = watch_files_due_ns(&w->files);
		fds[1].fd = w->inotify;
		now_ns = dtss_now().mono_ns;
		(void)poll(fds, 2, next_ns > now_ns ? (int)((next_ns - now_ns) / NS_PER_MS) + 1 : 0);
		drain(w->to_thread);
	}
	return NULL;
}

/* ---- its owner ---- */

void watch_list_free(struct watch_list *list)
{
	for (size_t i = 0; list && i < list->count; i++) {
		free(list->all[i].to);
		free(list->all[i].signal);
		free(list->all[i].groups);
	}
	free(list);
}

static void watcher_free(struct watcher *w)
{
	while (w->dirs) {
		struct watch_dir *dir = w->dirs;

		w->dirs = dir->next;
		watch_dir_free(&w->files, dir);
	}
	watch_list_free(atomic_load(&w->list));
	free((char *)w->found.to);
	free((char *)w->found.path);
	told_close(&w->files.told);
	writers_free(&w->files.writers);
	if (w->inotify >= 0)
		close(w->inotify);
	if (w->to_thread >= 0)
		close(w->to_thread);
	if (w->to_owner >= 0)
		close(w->to_owner);
	free(w);
}

struct watcher *watcher_start(const char *told, uint64_t quiet_ms)
{
	struct watcher *w = calloc(1, sizeof *w);
	int err;

	if (!w)
		return NULL;
	w->files.quiet_ns = quiet_ms * NS_PER_MS;
	w->files.settle_ns = WATCH_SETTLE_MS * NS_PER_MS;
	w->scan_ns = (quiet_ms < WATCH_SCAN_MS ? quiet_ms : WATCH_SCAN_MS) * NS_PER_MS;
	w->to_thread = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	w->to_owner = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	w->inotify = w->files.told.fd = -1;
	err = w->to_thread < 0 || w->to_owner < 0 ? errno : -told_open(&w->files.told, told);
	if (err == 0)
		err = pthread_create(&w->thread, NULL, watch_thread, w);
	if (err == 0)
		return w;
	watcher_free(w);
	errno = err;
	return NULL;
}

void watcher_list(struct watcher *w, struct watch_list *list)
{
	watch_list_free(atomic_exchange(&w->list, list));
	wake(w->to_thread);
}

int watcher_fd(const struct watcher *w)
{
	return w->to_owner;
}

int watcher_found(struct watcher *w, struct found *ret_found)
{
	drain(w->to_owner);
	if (atomic_load(&w->turn) != TURN_OWNER)
		return 0;
	*ret_found = w->found;
	return 1;
}

void watcher_done(struct watcher *w, int taken, uint32_t runs)
{
	w->runs = runs;
	atomic_store(&w->turn, taken ? TURN_TAKEN : TURN_REFUSED);
	wake(w->to_thread);
}

/* One that hangs in a directory ends with the process. */
void watcher_end(struct watcher *w)
{
	struct timespec until;

	if (!w)
		return;
	atomic_store(&w->over, 1);
	wake(w->to_thread);
	(void)clock_gettime(CLOCK_REALTIME, &until);
	until.tv_sec += WATCH_END_MS / 1000;
	if (pthread_timedjoin_np(w->thread, NULL, &until) == 0)
		watcher_free(w);
}
