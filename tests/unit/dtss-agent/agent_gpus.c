/* SPDX-License-Identifier: MIT */
/* GPU detection against a stand-in for nvidia-smi, lists of device IDs, and claims. */
#include <check.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "dtss-agent/machine/machine.h"
#include "support/stand_in.h"

Suite *suite_unit_agent_gpus(void);

#define PATIENT_MS 30000
#define THREE_GPUS "for i in 0 1 2; do echo \"GPU $i: NVIDIA A100 (UUID: GPU-$i)\"; done"

static const char *joined(const struct gpus *gpus)
{
	static char text[512];
	size_t len = 0;

	text[0] = '\0';
	for (uint32_t i = 0; i < gpus->count; i++)
		len += (size_t)snprintf(text + len, sizeof text - len, "%s%s", i > 0 ? "," : "", gpus->ids[i]);
	return text;
}

static const struct {
	const char *script; /* NULL: nvidia-smi is not installed */
	uint32_t count;
	const char *warning;
} detections[] = {
	{ NULL, 0, "" },
	{ "[ \"$*\" = --list-gpus ] && " THREE_GPUS, 3, "" },
	{ "printf 'GPU 0: A100 (UUID: GPU-a)\\r\\n  MIG 1g.5gb Device 0: (UUID: MIG-b)\\r\\nGPU 1: A100'", 2, "" },
	{ "echo 'Unable to determine the device handle for gpu 0000:01:00.0'; echo 'GPU 1: T4'", 0,
	  "nvidia-smi failed: Unable to determine" },
	{ "echo; echo 'NVIDIA-SMI has failed'; exit 9", 0, "nvidia-smi failed: NVIDIA-SMI has failed\n" },
	{ "echo 'no driver' >&2; exit 9", 0, "nvidia-smi failed: no driver\n" },
	{ "exit 6", 0, "it listed no device" },
	{ "/usr/bin/head -c 300000 /dev/zero", 0, "its output is too long" },
};

START_TEST(detection_counts_the_listed_devices)
{
	if (detections[_i].script)
		stand_in_program("nvidia-smi", detections[_i].script);
	ck_assert_uint_eq(gpus_detect(PATIENT_MS), detections[_i].count);
	stand_in_logged(detections[_i].warning);
}
END_TEST

START_TEST(detection_gives_up_on_a_hanging_tool)
{
	stand_in_program("nvidia-smi", "exec /bin/sleep 1000");
	ck_assert_uint_eq(gpus_detect(50), 0);
	stand_in_logged("it did not finish in time");
}
END_TEST

static const struct {
	const char *offer, *visible, *ids, *warning;
	uint64_t amount;
} machines[] = {
	{ NULL, NULL, "0,1,2", "", 3 },
	{ NULL, "2,0", "2,0", "", 2 },
	{ NULL, " 1 , 02,1,\n", "1,2", "", 2 },
	{ NULL, "GPU-8932f937,MIG-GPU-89/1/0", "GPU-8932f937,MIG-GPU-89/1/0", "", 2 },
	{ NULL, "", "", "", 0 },
	{ NULL, "-1", "", "", 0 },
	{ NULL, "1,3,2", "1", "not using \"3,2\"", 1 },
	{ NULL, "all", "", "not using \"all\"", 0 },
	{ "gpu=4", NULL, "0,1,2,3", "", 4 },
	{ "gpu=2", "7,5,3", "7,5", "", 2 },
	{ "gpu=16G", NULL, "", "tasks get no device IDs", UINT64_C(16) << 30 },
};

START_TEST(the_ids_come_from_the_agents_variable_or_count_from_zero)
{
	static struct machine m;
	char offer[16];

	m = (struct machine){ 0 };
	stand_in_program("nvidia-smi", THREE_GPUS);
	if (machines[_i].visible)
		ck_assert_int_eq(setenv(GPUS_VARIABLE, machines[_i].visible, 1), 0);
	else
		ck_assert_int_eq(unsetenv(GPUS_VARIABLE), 0);
	if (machines[_i].offer) {
		snprintf(offer, sizeof offer, "%s", machines[_i].offer);
		ck_assert_ptr_null(machine_offer(&m, offer));
	}
	ck_assert_ptr_null(machine_find_gpus(&m, 0));
	ck_assert_str_eq(joined(&m.gpus), machines[_i].ids);
	ck_assert_uint_eq(m.count, machines[_i].amount > 0);
	ck_assert_uint_eq(m.resources[0].amount, machines[_i].amount);
	stand_in_logged(machines[_i].warning);
}
END_TEST

START_TEST(the_variable_alone_makes_no_gpus)
{
	static struct machine m;

	ck_assert_int_eq(setenv(GPUS_VARIABLE, "GPU-8932f937,0", 1), 0);
	ck_assert_ptr_null(machine_find_gpus(&m, 0));
	ck_assert_uint_eq(m.count + m.gpus.count, 0);
}
END_TEST

/* Returns the IDs, or the error. For a container, the task's variable follows. */
static const char *claim(const struct gpus *gpus, struct gpu_set *busy, uint64_t count, const char *own,
			 const char *image)
{
	static char text[DTSS_DETAIL_LEN_MAX + 1];
	const struct dtss_resource resource = { "gpu", count };
	const struct dtss_pair variable = { GPUS_VARIABLE, own };
	const struct dtss_task_spec spec = {
		.resources = &resource, .resource_count = 1, .env = &variable, .env_count = own != NULL, .image = image
	};
	char indices[GPU_INDICES_CAP];
	const char *visible;
	struct gpu_claim c;

	if (gpu_claim_init(&c, gpus, &spec, text) != 0)
		return text;
	if (gpu_claim_take(&c, gpus, busy) == EBUSY)
		return "busy";
	gpu_claim_mark(&c, busy);
	visible = gpu_claim_visible(&c, indices);
	if (image)
		snprintf(text, sizeof text, "%s as %.64s", c.ids, visible ? visible : own);
	else
		snprintf(text, sizeof text, "%.64s", visible ? visible : "none");
	free(c.ids);
	return text;
}

START_TEST(claims_never_share_a_device)
{
	static struct gpus gpus, none;
	struct gpu_set busy = { 0 };

	gpus_init(&gpus, NULL, 12);
	ck_assert_str_eq(claim(&gpus, &busy, 1, "9", NULL), "9");
	ck_assert_str_eq(claim(&gpus, &busy, 1, "9", NULL), "busy");
	ck_assert_str_eq(claim(&gpus, &busy, 1, NULL, NULL), "0");
	ck_assert_str_eq(claim(&gpus, &busy, 9, NULL, NULL), "1,2,3,4,5,6,7,8,10");
	ck_assert_str_eq(claim(&gpus, &busy, 2, NULL, NULL), "busy");
	ck_assert_str_eq(claim(&gpus, &busy, 1, "0,11", NULL), "11");
	ck_assert_str_eq(claim(&gpus, &busy, 13, NULL, NULL), "gpus: the task requests 13, but this worker has 12");
	ck_assert_str_eq(claim(&gpus, &busy, 2, "3,3,12", NULL),
			 "env: CUDA_VISIBLE_DEVICES=\"3,3,12\" names 1 of this worker's GPUs, but the task requests 2; "
			 "remove the variable to let the agent choose");
	ck_assert_str_eq(claim(&none, &busy, 5, NULL, NULL), "none");
}
END_TEST

START_TEST(a_container_numbers_its_devices_from_zero)
{
	static struct gpus gpus;
	struct gpu_set busy = { 0 };

	gpus_init(&gpus, "0,1,2,3,4,5,6,GPU-ab", 8);
	ck_assert_str_eq(claim(&gpus, &busy, 1, "2", "alpine"), "2 as 0");
	ck_assert_str_eq(claim(&gpus, &busy, 1, "2", "alpine"), "busy");
	ck_assert_str_eq(claim(&gpus, &busy, 1, "GPU-ab", "alpine"), "GPU-ab as 0");
	ck_assert_str_eq(claim(&gpus, &busy, 3, NULL, "alpine"), "0,1,3 as 0,1,2");
	ck_assert_str_eq(claim(&gpus, &busy, 2, "1,0", "alpine"), "4,5 as 1,0");
	ck_assert_ptr_nonnull(strstr(claim(&gpus, &busy, 1, "9", "alpine"), "names 0 of this worker's GPUs"));
}
END_TEST

Suite *suite_unit_agent_gpus(void)
{
	Suite *suite = suite_create("unit/agent_gpus");
	TCase *tcase = tcase_create("all");

	tcase_add_checked_fixture(tcase, stand_in_enter, stand_in_leave);
	tcase_add_loop_test(tcase, detection_counts_the_listed_devices, 0, sizeof detections / sizeof detections[0]);
	tcase_add_test(tcase, detection_gives_up_on_a_hanging_tool);
	tcase_add_loop_test(tcase, the_ids_come_from_the_agents_variable_or_count_from_zero, 0,
			    sizeof machines / sizeof machines[0]);
	tcase_add_test(tcase, the_variable_alone_makes_no_gpus);
	tcase_add_test(tcase, claims_never_share_a_device);
	tcase_add_test(tcase, a_container_numbers_its_devices_from_zero);
	suite_add_tcase(suite, tcase);
	return suite;
}
