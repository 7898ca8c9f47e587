/* The modelled cost of signatures, if the run asked for one. */
#include "oracles/facts/text.h"
#include "run_parts.h"

static void add_scheme(struct tc_doc *section, const json_t *scheme)
{
    struct tc_doc *line = tc_doc_add(section, TC_DOC_PARAGRAPH, NULL);
    tc_doc_add(line, TC_DOC_STRONG, tc_json_string(scheme, "name"));
    struct tc_buf *text = tc_doc_buf(line);
    tc_buf_format(text, ": %s bytes, ", tc_say_number((uint64_t)tc_json_integer(scheme, "bytes")).text);
    tc_buf_duration(text, tc_json_ns(scheme, "sign_ns"));
    tc_buf_add(text, " to sign, ");
    tc_buf_duration(text, tc_json_ns(scheme, "verify_ns"));
    tc_buf_format(text, " to verify. Source of the figures: %s.", tc_json_string(scheme, "source"));
}

void tc_page_signatures(struct tc_doc *root, const json_t *result)
{
    static const char *const names[] = {"Message",        "Delivered",       "Signatures",
                                        "Bytes, as sent", "Bytes, modelled", "Longest delay"};
    const json_t *signatures = json_object_get(result, "signatures");
    if (!json_is_object(signatures))
        return;
    struct tc_doc *section =
        tc_page_section(root, result, "signatures", "Cost of signatures",
                        "A model of cost: each message was delayed by the bytes and times of this scheme, and none was "
                        "changed. Signatures and bytes are those of the largest message of each type. The delay lasts "
                        "from the sender's write until the receiver has verified the message.");
    add_scheme(section, json_object_get(signatures, "scheme"));
    struct tc_doc *table = tc_page_table(section, names, sizeof names / sizeof *names, 1);
    TC_JSON_EACH (type, json_object_get(signatures, "types")) {
        struct tc_doc *row = tc_doc_row(table);
        tc_doc_cell(row, tc_json_string(type, "name"));
        tc_page_cell_count(row, type, "messages");
        tc_page_cell_count(row, type, "signatures");
        tc_page_cell_count(row, type, "actual_bytes");
        tc_page_cell_count(row, type, "bytes");
        tc_doc_cell_duration(row, tc_json_ns(type, "longest_ns"));
    }
}
