/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "ocf/agent.h"
#include "ocf/mdoc.h"
#include "ocf/trace.h"

static void print_actions(const struct vrms_ocf_agent *agent, FILE *out)
{
	fputs(".Sh ACTIONS\n"
	      "The recommended times are:\n"
	      ".Bl -column \"migrate_from\" \"timeout\" \"interval\" \"depth\" \"Unpromoted\"\n"
	      ".It Sy action Ta Sy timeout Ta Sy interval Ta Sy depth Ta Sy role\n",
	      out);
	for (size_t i = 0; i < agent->action_count; i++) {
		const struct vrms_ocf_action *action = &agent->actions[i];

		vrms_mdoc_argument_print(out, ".It Cm", action->name, "");
		vrms_mdoc_argument_print(out, " Ta", action->timeout ?: "-", "");
		vrms_mdoc_argument_print(out, " Ta", action->interval ?: "-", "");
		vrms_mdoc_argument_print(out, " Ta", action->depth ?: "-", "");
		vrms_mdoc_argument_print(out, " Ta", action->role ?: "-", "");
		fputc('\n', out);
	}
	fputs(".El\n", out);
}

static void print_params(const struct vrms_param *params, size_t count, FILE *out)
{
	for (size_t i = 0; i < count; i++) {
		vrms_mdoc_argument_print(out, ".It Cm", params[i].name, "\n");
		vrms_mdoc_param_print(out, &params[i]);
	}
}

void vrms_ocf_man_print(const struct vrms_ocf_agent *agent, FILE *out)
{
	char title[128];

	snprintf(title, sizeof(title), "ocf_%s_%s", agent->provider, agent->name);
	vrms_mdoc_head_print(out, title, "7", agent->shortdesc);
	vrms_mdoc_argument_print(out, ".Sh SYNOPSIS\n.Nm", agent->name,
				 "\n.Ar action\n.Sh DESCRIPTION\n");
	vrms_mdoc_text_print(out, agent->longdesc);
	fputs(".Sh PARAMETERS\n.Bl -tag -width Ds\n", out);
	print_params(agent->params, agent->param_count, out);
	print_params(vrms_ocf_trace_params, VRMS_COUNT_OF(vrms_ocf_trace_params), out);
	fputs(".El\n", out);
	print_actions(agent, out);
	vrms_mdoc_section_print(out, "EXAMPLES", agent->man_examples);
	vrms_mdoc_section_print(out, "SEE ALSO", agent->man_see_also);
}
