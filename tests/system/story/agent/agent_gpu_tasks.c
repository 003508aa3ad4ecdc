/* SPDX-License-Identifier: MIT */
/* Tasks that request GPUs, on a real agent. A script stands in for nvidia-smi. */
#include <check.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include "support/fixture/script.h"

Suite *suite_story_agent_gpu_tasks(void);

#define SHOW "sh -c 'echo ${CUDA_VISIBLE_DEVICES-unset} ${CUDA_DEVICE_ORDER-unset}'"
/* The task prints its devices and holds them, ignoring SIGTERM, until the file "release" exists. */
#define HOLD "sh -c 'trap \"\" TERM; echo $CUDA_VISIBLE_DEVICES; touch held; until [ -e release ]; do sleep 0.02; done'"

/* The machine has four GPUs. visible is the agent's own CUDA_VISIBLE_DEVICES, or NULL. */
static pid_t open_with_gpus(const char *visible)
{
	char path[4096];
	pid_t agent;

	cluster_open(&c, "kill_grace_ms = 600000\n");
	yields("mkdir gpu; printf '#!/bin/sh\\nseq -f \"GPU %%g: T4\" 0 3\\n' >gpu/nvidia-smi; chmod +x gpu/*", "");
	snprintf(path, sizeof path, "%s/gpu:%s", c.dir, getenv("PATH"));
	ck_assert(setenv("PATH", path, 1) == 0 && unsetenv("CUDA_DEVICE_ORDER") == 0);
	ck_assert_int_eq(visible ? setenv("CUDA_VISIBLE_DEVICES", visible, 1) : unsetenv("CUDA_VISIBLE_DEVICES"), 0);
	agent = cluster_agent(&c, CLUSTER_SAME, "one", "--slots", "4", "--grace", "600", NULL);
	cluster_agent_online(&c, "one");
	ck_assert_int_eq(unsetenv("CUDA_VISIBLE_DEVICES"), 0);
	return agent;
}

START_TEST(concurrent_tasks_get_different_devices)
{
	open_with_gpus(NULL);
	yields("dtss workers --json | grep -o '\"gpu\": *[1-9]' | tr -d ' '", "\"gpu\":4\n");
	yields("dtss submit --gpus 2 -- " HOLD, "1\n");
	cluster_file_appears(&c, "held");
	yields("dtss run --gpus 2 -- " SHOW, "2,3 PCI_BUS_ID\n");
	yields("CUDA_VISIBLE_DEVICES=0 dtss run --gpus 1 -- " SHOW, "2 PCI_BUS_ID\n");
	yields("dtss run -- " SHOW, "unset unset\n");
	yields("touch release; dtss wait 1; dtss logs 1", "0,1\n");
	yields("dtss run --gpus 1 -- ./absent 2>/dev/null; dtss run --gpus 4 -- " SHOW, "0,1,2,3 PCI_BUS_ID\n");
}
END_TEST

/* The scheduler has a free GPU for task 2, so only the agent can keep it from the device of task 1. */
START_TEST(a_device_is_held_until_the_processes_have_exited)
{
	open_with_gpus("3,1,2");
	yields("dtss submit --gpus 1 -- " HOLD, "1\n");
	cluster_file_appears(&c, "held");
	yields("dtss submit --gpus 1 --env CUDA_VISIBLE_DEVICES=3 -- test -e release", "2\n");
	json_decref(cluster_until(&c, 2, "leased"));
	json_decref(cluster_call(&c, "POST", "/api/v2/tasks/1/cancel", "{}", NULL));
	yields("dtss run --gpus 1 -- " SHOW, "1 PCI_BUS_ID\n");
	json_decref(cluster_until(&c, 2, "leased"));
	yields("touch release; dtss wait 2", "");
	yields("dtss run --gpus 1 --env CUDA_VISIBLE_DEVICES=0 -- true 2>&1 | grep -c 'names 0 of this worker'", "1\n");
}
END_TEST

START_TEST(sighup_detects_the_devices_again)
{
	const pid_t agent = open_with_gpus(NULL);

	yields("dtss submit --gpus 1 -- " HOLD "; sed -i 's/0 3/1 0/' gpu/nvidia-smi", "1\n");
	cluster_file_appears(&c, "held");
	ck_assert_int_eq(kill(agent, SIGHUP), 0);
	yields("while dtss workers --json | grep -q '\"gpu\"'; do sleep 0.02; done; sed -i 's/1 0/0 5/' gpu/nvidia-smi",
	       "");
	ck_assert_int_eq(kill(agent, SIGHUP), 0);
	yields("dtss run --gpus 5 -- " SHOW "; touch release; dtss wait 1", "1,2,3,4,5 PCI_BUS_ID\n");
}
END_TEST

START_TEST(an_agent_does_not_offer_more_devices_than_it_may_use)
{
	cluster_open(&c, NULL);
	ck_assert_int_eq(setenv("CUDA_VISIBLE_DEVICES", "0", 1), 0);
	ck_assert_int_eq(cluster_wait(&c, cluster_agent(&c, CLUSTER_SAME, "one", "--resource", "gpu=2", NULL)), 2);
	cluster_log_has(&c, "one", "CUDA_VISIBLE_DEVICES lists fewer devices than this amount");
}
END_TEST

Suite *suite_story_agent_gpu_tasks(void)
{
	Suite *suite = suite_create("story/agent_gpu_tasks");
	TCase *tcase = tcase_create("all");

	tcase_add_checked_fixture(tcase, NULL, cli_teardown);
	tcase_add_test(tcase, concurrent_tasks_get_different_devices);
	tcase_add_test(tcase, a_device_is_held_until_the_processes_have_exited);
	tcase_add_test(tcase, an_agent_does_not_offer_more_devices_than_it_may_use);
	tcase_add_test(tcase, sighup_detects_the_devices_again);
	suite_add_tcase(suite, tcase);
	return suite;
}
