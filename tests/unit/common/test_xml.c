/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "common/xml.h"

#include <libxml/parser.h>

#include "common/xml_read.h"
#include "tests/unit/unit.h"

static void assert_printed(const xmlNode *element, const char *expected)
{
	char *text VRMS_CLEANUP(vrms_freep) = vrms_xml_print(element, 0);

	ck_assert_pstr_eq(text, expected);
}

START_TEST(children_are_found_by_name_and_attribute)
{
	xmlDoc *document VRMS_CLEANUP(xmlFreeDocp) =
	    vrms_xml_parse("<r>x<!--a--><b id='1'/><a id='2'/><a id='1'>t</a></r>");
	const xmlNode *root = xmlDocGetRootElement(document);

	ck_assert(vrms_xml_is_named(vrms_xml_child(root, NULL), "b"));
	ck_assert(vrms_xml_is_named(vrms_xml_find(root, NULL, "id", "1"), "b"));
	ck_assert_str_eq(vrms_xml_text(vrms_xml_find(root, "a", "id", "1")), "t");
	ck_assert_ptr_null(vrms_xml_find(root, "a", "id", "3"));
	ck_assert_ptr_null(vrms_xml_find(root, "a", "name", NULL));
}
END_TEST

START_TEST(a_loop_may_remove_its_child)
{
	xmlDoc *document VRMS_CLEANUP(xmlFreeDocp) =
	    vrms_xml_parse("<r><a/><a k='1'/><b/><a/><a/><b/><c/></r>");
	xmlNode *root = xmlDocGetRootElement(document);

	VRMS_XML_FOR_EACH (child, root, "a") {
		if (vrms_xml_get(child, "k") == NULL) {
			vrms_xml_remove(child);
		}
	}
	vrms_xml_remove_all(root, "b");
	assert_printed(root, "<r><a k=\"1\"/><c/></r>");
}
END_TEST

START_TEST(a_comment_is_no_text)
{
	xmlDoc *document VRMS_CLEANUP(xmlFreeDocp) =
	    vrms_xml_parse("<r><!--a-->b<![CDATA[<]]></r>");
	char *content VRMS_CLEANUP(vrms_freep) = vrms_xml_content(xmlDocGetRootElement(document));

	ck_assert_ptr_null(vrms_xml_text(xmlDocGetRootElement(document)));
	ck_assert_str_eq(content, "b<");
}
END_TEST

START_TEST(texts_and_values_are_escaped)
{
	xmlDoc *document VRMS_CLEANUP(xmlFreeDocp) = vrms_xml_new("r");
	xmlNode *root = xmlDocGetRootElement(document);

	vrms_xml_add(root, "a", "k", "&lt;\"", "none", NULL, "gone", "1", NULL);
	vrms_xml_set(vrms_xml_ensure(root, "a"), "gone", NULL);
	vrms_xml_add_text(root, "b", "&amp;<");
	vrms_xml_add(vrms_xml_ensure(root, "c"), "old", NULL);
	vrms_xml_set_text(vrms_xml_ensure(root, "c"), "&x;");
	assert_printed(root, "<r><a k=\"&amp;lt;&quot;\"/><b>&amp;amp;&lt;</b><c>&amp;x;</c></r>");
}
END_TEST

START_TEST(children_and_copies_keep_the_namespace)
{
	xmlDoc *from VRMS_CLEANUP(xmlFreeDocp) = vrms_xml_parse("<r xmlns:q='urn:q'><q:a/></r>");
	xmlDoc *to VRMS_CLEANUP(xmlFreeDocp) = vrms_xml_new("s");
	const xmlNode *original = vrms_xml_child(xmlDocGetRootElement(from), "a");

	vrms_xml_add(vrms_xml_add_copy(xmlDocGetRootElement(to), original), "b", NULL);
	assert_printed(xmlDocGetRootElement(to), "<s><q:a xmlns:q=\"urn:q\"><q:b/></q:a></s>");
}
END_TEST

START_TEST(a_document_is_printed_with_its_declaration)
{
	xmlDoc *document VRMS_CLEANUP(xmlFreeDocp) = vrms_xml_parse("<r><a>\xc3\xbc</a></r>");
	char *plain VRMS_CLEANUP(vrms_freep) = vrms_xml_print_document(document, 0);
	char *nice VRMS_CLEANUP(vrms_freep) =
	    vrms_xml_print_document(document, VRMS_XML_INDENT | VRMS_XML_UTF8);

	ck_assert_str_eq(plain, "<?xml version=\"1.0\"?>\n<r><a>&#xFC;</a></r>\n");
	ck_assert_str_eq(
	    nice, "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<r>\n  <a>\xc3\xbc</a>\n</r>\n");
}
END_TEST

START_TEST(no_element_is_accepted_everywhere)
{
	ck_assert_ptr_null(vrms_xml_parse(NULL));
	ck_assert_ptr_null(vrms_xml_parse("<r>"));
	ck_assert(!vrms_xml_is_named(NULL, NULL));
	ck_assert(!vrms_xml_set(NULL, "k", "v"));
	ck_assert_ptr_null(vrms_xml_set_text(vrms_xml_ensure(NULL, "a"), "t"));
	ck_assert_ptr_null(vrms_xml_add_copy(NULL, vrms_xml_add_text(NULL, "a", "t")));
	ck_assert_ptr_null(vrms_xml_print_document(NULL, 0));
	vrms_xml_remove(NULL);
	vrms_xml_remove_all(NULL, "a");
	assert_printed(NULL, NULL);
}
END_TEST

static int allocations_left;

static void *fail_once(size_t size)
{
	return allocations_left-- == 0 ? NULL : malloc(size);
}

static void ignore(void *context, const char *format, ...)
{
	(void)context;
	(void)format;
}

START_TEST(a_document_that_lacks_a_change_is_not_printed)
{
	xmlInitParser();
	xmlSetGenericErrorFunc(NULL, ignore);
	for (int failing = 0, is_whole = 0; !is_whole; failing++) {
		allocations_left = failing;
		xmlMemSetup(free, fail_once, realloc, strdup);
		xmlDoc *document VRMS_CLEANUP(xmlFreeDocp) = vrms_xml_new("r");
		xmlNode *root = xmlDocGetRootElement(document);

		vrms_xml_add_text(vrms_xml_add(root, "a", "k", "v", NULL), "b", "t");
		vrms_xml_set_text(vrms_xml_ensure(root, "c"), "u");
		xmlMemSetup(free, malloc, realloc, strdup);
		is_whole = allocations_left >= 0;
		ck_assert(failing > 0 || !is_whole);
		assert_printed(root, is_whole ? "<r><a k=\"v\"><b>t</b></a><c>u</c></r>" : NULL);
	}
}
END_TEST

START_TEST(a_search_covers_its_top_and_all_below_it)
{
	xmlDoc *tree VRMS_CLEANUP(xmlFreeDocp) =
	    vrms_xml_parse("<a><b id='1'><c id='1'/></b><d id='2'/></a>");
	xmlNode *top = vrms_xml_child(xmlDocGetRootElement(tree), "b");

	ck_assert_ptr_eq(vrms_xml_search(top, NULL, "id", "1"), top);
	ck_assert_ptr_eq(vrms_xml_search(top->parent, "c", "id", "1"), top->children);
	ck_assert_ptr_null(vrms_xml_search(top, NULL, "id", "2"));
	ck_assert_ptr_null(vrms_xml_search(top, NULL, "id", NULL));
	ck_assert_ptr_null(vrms_xml_search(NULL, NULL, "id", "1"));
}
END_TEST

UNIT_MAIN("xml", a_search_covers_its_top_and_all_below_it, children_are_found_by_name_and_attribute,
	  a_loop_may_remove_its_child, a_comment_is_no_text, texts_and_values_are_escaped,
	  children_and_copies_keep_the_namespace, a_document_is_printed_with_its_declaration,
	  no_element_is_accepted_everywhere, a_document_that_lacks_a_change_is_not_printed)
