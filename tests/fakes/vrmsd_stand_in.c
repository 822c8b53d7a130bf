/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vrmsd for "vrms status": hands out a CIB as vm-watch does, and answers from a file.
 *
 * usage: vrmsd_stand_in CIB ANSWERS, in namespaces of its own.  ANSWERS: {command: reply}.
 * A reply that is a string names a program, which reads the request and prints the reply.
 */
#include <libxml/parser.h>
#include <poll.h>
#include <signal.h>
#include <sys/prctl.h>

#include "common/child.h"
#include "common/field.h"
#include "pacemaker/cib_copy.h"
#include "quorum/api/ipc.h"

static json_t *run_program(const char *program, const json_t *request)
{
	struct vrms_child_result result VRMS_CLEANUP(vrms_child_result_done) = {0};
	char *input VRMS_CLEANUP(vrms_freep) = json_dumps(request, 0);
	const struct vrms_child_spec spec = {.argv = VRMS_ARGV(program),
					     .input = input,
					     .timeout_ms = 60000};

	signal(SIGCHLD, SIG_DFL);
	int rc = vrms_child_run(&spec, &result, NULL);

	signal(SIGCHLD, SIG_IGN);
	return rc < 0 ? NULL : json_loads(result.output, 0, NULL);
}

static json_t *answer(void *answers, const json_t *request)
{
	json_t *reply = json_object_get(answers, vrms_field_text(request, "command"));

	if (json_is_string(reply)) {
		return run_program(json_string_value(reply), request);
	}
	return json_incref(reply);
}

static int32_t on_copy_wanted(int32_t fd, int32_t revents, void *cib)
{
	(void)revents;
	vrms_cib_copy_serve(fd, VRMS_CIB_SOCKET_LEAN, xmlDocGetRootElement(cib));
	return 0;
}

int main(int argc, char **argv)
{
	struct vrms_error error = {"usage: vrmsd_stand_in CIB ANSWERS"};
	xmlDoc *cib = argc == 3 ? xmlReadFile(argv[1], NULL, XML_PARSE_NOBLANKS) : NULL;
	json_t *answers = cib != NULL ? json_load_file(argv[2], 0, NULL) : NULL;
	int fd = answers != NULL ? vrms_cib_copy_listen(VRMS_CIB_SOCKET_LEAN, &error) : -1;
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
