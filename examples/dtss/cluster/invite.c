/* SPDX-License-Identifier: MIT */
/*
 * dtss cluster invite prints: dtss-agent --join 'URL#INVITATION.CA'
 *
 * CA is the CA's certificate in unpadded base64url; several are joined by '~'. With the certificate itself, the agent can
 * verify the scheduler in the ordinary way before it sends the invitation.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "common/address/url.h"
#include "common/base64.h"
#include "dtss/client/again.h"
#include "dtss/cluster/setup.h"
#include "dtss/home/profile.h"
#include "dtss/output/private.h"
#include "dtss/view/view.h"

#define CA_TEXT_MAX 8192 /* what an agent accepts */
#define CA_FILE_MAX 1048576
#define BEGIN "-----BEGIN CERTIFICATE-----"

/* Only certificates are copied, because the file may hold a key too. Returns the length that they need. */
static size_t encode_certificates(const char *pem, char text[CA_TEXT_MAX + 1])
{
	size_t len = 0;

	for (char separator = '.'; (pem = strstr(pem, BEGIN)); separator = '~') {
		text[len < CA_TEXT_MAX ? len : CA_TEXT_MAX] = separator;
		len++;
		for (pem += strlen(BEGIN); *pem && *pem != '-'; pem++) {
			const char digit = base64_translate(*pem, BASE64_STANDARD, BASE64_URL);

			if (!digit)
				continue;
			text[len < CA_TEXT_MAX ? len : CA_TEXT_MAX] = digit;
			len++;
		}
	}
	text[len < CA_TEXT_MAX ? len : CA_TEXT_MAX] = '\0';
	return len;
}

static int read_ca(const char *path, char text[CA_TEXT_MAX + 1])
{
	struct problem p;
	char *pem;
	size_t len;

	if (file_read(path, CA_FILE_MAX, &pem, &len, &p) != 0) {
		say("%s", p.sentence);
		return -1;
	}
	len = encode_certificates(pem, text);
	free(pem);
	if (len > 0 && len <= CA_TEXT_MAX)
		return 0;
	say("%s: expected PEM certificates of at most %d characters in all; give --ca a file with only the scheduler's CA",
	    path, CA_TEXT_MAX);
	return -1;
}

int command_cluster_invite(struct cli *cli)
{
	char ca[CA_TEXT_MAX + 1] = "";
	struct call call = { .once = 1 };
	int rc;

	if (!url_is_tls(cli->url)) {
		say("an invitation needs the scheduler's https:// URL, not %s; %s", cli->url,
		    profile_needs_root() ? PROFILE_SUDO_ADVICE : "set up TLS with dtss cluster init, or give --url");
		return CLI_FAILED;
	}
	if (cli->operand_count > 0 && json_object_set_new(cli->task, "name", json_string(cli->operands[0])) != 0)
		return options_refuse("dtss cluster invite", "NAME: expected printable ASCII characters");
	if (cli->tls.ca && read_ca(cli->tls.ca, ca) != 0)
		return CLI_FAILED;
	if (make_stdout_private() != 0)
		return CLI_FAILED;
	rc = call_post(cli, &call, "/invitations", cli->task);
	if (rc == 0) {
		say("run this command on the new machine; it is secret, works once and expires at %s",
		    task_text(call.json, "expires"));
		say("with the Debian package, run it as root and add --install, so that the worker starts at every boot");
		output_printf(stdout, "dtss-agent --join '%s#%s", cli->url, task_text(call.json, "token"));
		printf("%s'\n", ca); /* It may be too long for output_printf(). */
	}
	call_fini(&call);
	return rc == 0 ? CLI_OK : CLI_FAILED;
}
