/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <string.h>

#include "placement/io/ganeti.h"
#include "common/word_list.h"

enum { PREFER_SCORE = 100 };

void vrms_ganeti_read_tag(struct vrms_ganeti *reader, const char *line)
{
	struct {
		const char *prefix, **list;
		int *count;
	} const kinds[] = {{"htools:iextags:", reader->apart_tag, &reader->apart_count},
			   {"htools:nlocation:", reader->domain_tag, &reader->domain_count},
			   {"htools:desiredlocation:", reader->wish_tag, &reader->wish_count}};

	for (size_t i = 0; i < VRMS_COUNT_OF(kinds); i++) {
		if (vrms_starts_with(line, kinds[i].prefix) && *kinds[i].count < VRMS_GANETI_TAGS) {
			kinds[i].list[(*kinds[i].count)++] = line + strlen(kinds[i].prefix);
		}
	}
}

/* Calls `use` with each tag of a comma-separated list that begins with "prefix:". */
static void each_tag(const char *tags, const char *prefix,
		     void (*use)(struct vrms_draft *, const char *tag, int index),
		     struct vrms_draft *draft, int index)
{
	size_t length = strlen(prefix);

	for (const char *tag = tags; *tag != '\0';) {
		size_t size = strcspn(tag, ",");

		if (size > length && strncmp(tag, prefix, length) == 0 && tag[length] == ':') {
			use(draft, vrms_draft_keep(draft, tag, size), index);
		}
		tag += size + (tag[size] == ',');
	}
}

static void add_domain(struct vrms_draft *draft, const char *tag, int node)
{
	vrms_draft_add_domain(&draft->node[node], vrms_draft_keep(draft, tag, strcspn(tag, ":")),
			      tag);
}

/* Instances that share an exclusion tag: told once, by the first that has it. */
static void add_apart(struct vrms_draft *draft, const char *tag, int vm)
{
	for (int v = 0; v < vm; v++) {
		if (vrms_text_has_word(draft->vm[v].tags, ",", tag)) {
			return;
		}
	}
	struct vrms_draft_rule *rule =
	    vrms_draft_add_rule(draft, tag, draft->vm[vm].line, VRMS_RULE_APART);

	rule->spec.soft = true;
	for (int v = vm; v < draft->vm_count; v++) {
		if (vrms_text_has_word(draft->vm[v].tags, ",", tag)) {
			vrms_draft_list_add(&rule->vms, draft->vm[v].name);
		}
	}
}

static void add_wish(struct vrms_draft *draft, const char *tag, int vm)
{
	struct vrms_draft_rule *rule =
	    vrms_draft_add_rule(draft, tag, draft->vm[vm].line, VRMS_RULE_PREFER);

	rule->spec.score = PREFER_SCORE;
	vrms_draft_list_add(&rule->vms, draft->vm[vm].name);
	for (int n = 0; n < draft->node_count; n++) {
		if (vrms_text_has_word(draft->node[n].tags, ",", tag)) {
			vrms_draft_list_add(&rule->nodes, draft->node[n].name);
		}
	}
}

void vrms_ganeti_apply_tags(const struct vrms_ganeti *reader)
{
	struct vrms_draft *draft = reader->draft;

	for (int i = 0; i < reader->domain_count; i++) {
		for (int n = 0; n < draft->node_count; n++) {
			each_tag(draft->node[n].tags, reader->domain_tag[i], add_domain, draft, n);
		}
	}
	for (int i = 0; i < reader->apart_count; i++) {
		for (int v = 0; v < draft->vm_count; v++) {
			each_tag(draft->vm[v].tags, reader->apart_tag[i], add_apart, draft, v);
		}
	}
	for (int i = 0; i < reader->wish_count; i++) {
		for (int v = 0; v < draft->vm_count; v++) {
			each_tag(draft->vm[v].tags, reader->wish_tag[i], add_wish, draft, v);
		}
	}
}
