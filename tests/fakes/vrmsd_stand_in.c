/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vrmsd for "vrms status": hands out a CIB as vm-watch does, and answers from a file.
 *
 * usage: vrmsd_stand_in CIB ANSWERS, in namespaces of its own.  ANSWERS: {command: reply}.
 */
#include <libxml/parser.h>
#include <poll.h>
#include <signal.h>
#include <sys/prctl.h>

#include "common/field.h"
#include "quorum/watch/cib_copy.h"
#include "quorum/api/ipc.h"

static json_t *answer(void *answers, const json_t *request)
{
	return json_incref(json_object_get(answers, vrms_field_text(request, "command")));
}

static int32_t on_copy_wanted(int32_t fd, int32_t revents, void *cib)
{
	(void)revents;
	vrms_cib_copy_serve(fd, xmlDocGetRootElement(cib));
	return 0;
}

int main(int argc, char **argv)
{
	struct vrms_error error = {"usage: vrmsd_stand_in CIB ANSWERS"};
	xmlDoc *cib = argc == 3 ? xmlReadFile(argv[1], NULL, XML_PARSE_NOBLANKS) : NULL;
	json_t *answers = cib != NULL ? json_load_file(argv[2], 0, NULL) : NULL;
	int fd = answers != NULL ? vrms_cib_copy_listen(&error) : -1;
	qb_loop_t *loop = qb_loop_create();
	struct vrms_ipc_server *server;

	prctl(PR_SET_PDEATHSIG, SIGTERM);
	signal(SIGCHLD, SIG_IGN);
	if (fd < 0 || vrms_ipc_serve(answer, answers, &server, &error) < 0 ||
	    qb_loop_poll_add(loop, QB_LOOP_MED, fd, POLLIN, cib, on_copy_wanted) < 0) {
		fprintf(stderr, "%s\n", error.text);
		return EXIT_FAILURE;
	}
	puts("ready");
	fclose(stdout);
	qb_loop_run(loop);
	return EXIT_SUCCESS;
}
