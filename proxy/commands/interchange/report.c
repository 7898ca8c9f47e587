/* The findings as a document, for the terminal and for JUnit. */
#include "interchange.h"
#include "reports/document/idioms.h"

#include <inttypes.h>

static const char *const kind_names[TC_INTERCHANGE_KIND_COUNT] = {"double-vote", "surround-vote", "double-block",
                                                                  "source-after-target", "signing-roots"};

static void add_counted(struct tc_doc *line, const char *before, uint64_t count, const char *noun)
{
    tc_doc_text(line, before);
    tc_buf_count(tc_doc_buf(line), count);
    tc_doc_format(line, " %s%s", noun, count == 1 ? "" : "s");
}

static void add_record(struct tc_doc *parent, const struct tc_interchange *h,
                       const struct tc_interchange_record *record)
{
    const struct tc_interchange_entry *entry = &h->entries[record->entry];
    struct tc_doc *line = tc_doc_line(parent, 4);
    if (record->is_block)
        tc_doc_format(line, "slot %" PRIu64, record->target);
    else
        tc_doc_format(line, "%" PRIu64 "→%" PRIu64, record->source, record->target);
    tc_doc_text(line, record->has_root ? ", root 0x" : ", no root");
    tc_buf_hex(tc_doc_buf(line), (struct tc_slice){record->root, record->has_root ? sizeof record->root : 0});
    tc_doc_format(line, "  %s: data[%u].%s[%u]", entry->path, entry->place,
                  record->is_block ? "signed_blocks" : "signed_attestations", record->place);
}

static void add_pair(struct tc_doc *parent, const struct tc_interchange *h, enum tc_interchange_kind kind,
                     const struct tc_interchange_record pair[static 2])
{
    static const char *const deeds[TC_INTERCHANGE_KIND_COUNT] = {
        "signed two votes for one target epoch", "signed a vote that surrounds another",
        "signed two blocks for one slot", "signed a vote whose source is after its target",
        "has two records that may be of different messages: a signing root is missing"};
    struct tc_doc *line = tc_doc_line(parent, 2);
    tc_doc_text(line, "key 0x");
    tc_buf_hex(tc_doc_buf(line), (struct tc_slice){h->entries[pair[0].entry].key, TC_INTERCHANGE_KEY_SIZE});
    tc_doc_format(line, " %s", deeds[kind]);
    add_record(parent, h, &pair[0]);
    if (kind != TC_INTERCHANGE_REVERSED_VOTE)
        add_record(parent, h, &pair[1]);
}

static void add_pairs(struct tc_doc *parent, const struct tc_interchange *h, const struct tc_interchange_result *result,
                      enum tc_interchange_kind kind)
{
    const struct tc_interchange_findings *found = &result->found[kind];
    for (size_t i = 0; i < found->count && i < TC_INTERCHANGE_KEPT; i++)
        add_pair(parent, h, kind, found->pairs[i]);
    if (found->count > TC_INTERCHANGE_KEPT)
        add_counted(tc_doc_line(parent, 2), "and ", found->count - TC_INTERCHANGE_KEPT, "other");
}

static uint64_t count_compared(const struct tc_interchange_result *result, enum tc_interchange_kind kind)
{
    return kind == TC_INTERCHANGE_UNKNOWN        ? result->votes + result->blocks
           : kind == TC_INTERCHANGE_DOUBLE_BLOCK ? result->blocks
                                                 : result->votes;
}

static struct tc_doc *add_status(struct tc_doc *parent, enum tc_tone tone, const char *word,
                                 enum tc_interchange_kind kind)
{
    struct tc_doc *line = tc_doc_line(parent, 0);
    tc_doc_status(line, tone, word)->width = 11;
    tc_doc_text(line, kind_names[kind]);
    return line;
}

/* The lines and the test of one kind of finding. */
static void add_kind(struct tc_doc *lines, struct tc_doc *suite, const struct tc_interchange *h,
                     const struct tc_interchange_result *result, enum tc_interchange_kind kind)
{
    const uint64_t count = result->found[kind].count;
    const bool is_open = kind == TC_INTERCHANGE_UNKNOWN, is_empty = count_compared(result, kind) == 0;
    struct tc_doc *test = tc_doc_case(suite, &(struct tc_case){.name = kind_names[kind]});
    if (count > 0 && is_open) {
        add_counted(add_status(lines, TC_TONE_WARN, "open", kind), ", ", count, "time");
        tc_doc_outcome(test, TC_CASE_ERROR, "inconclusive", kind_names[kind]);
    } else if (count > 0) {
        add_counted(add_status(lines, TC_TONE_BAD, "VIOLATED", kind), ", ", count, "time");
        tc_doc_outcome(test, TC_CASE_FAILED, "violated", kind_names[kind]);
    } else if (is_empty && is_open) {
        tc_doc_outcome(test, TC_CASE_ERROR, "inconclusive", kind_names[kind]);
        tc_doc_text(test, "the files have no records");
    } else if (is_empty) {
        tc_doc_text(add_status(lines, TC_TONE_WARN, "not judged", kind), ": the files have no such records");
        tc_doc_outcome(test, TC_CASE_SKIPPED, NULL, "the files have no such records");
    } else if (!is_open) {
        add_status(lines, TC_TONE_GOOD, "holds", kind);
    }
    add_pairs(lines, h, result, kind);
    add_pairs(test, h, result, kind);
}

static void add_verdict(struct tc_doc *root, const struct tc_interchange_result *result)
{
    struct tc_doc *line = tc_doc_exit_line(root, result->exit_code);
    if (result->exit_code != 0)
        tc_doc_format(line, "  exit %d", result->exit_code);
    if (result->exit_code == 1) {
        tc_doc_text(line, "   ");
        tc_buf_count(tc_doc_buf(line), result->guilty_keys);
        add_counted(line, " of ", result->keys, "key");
        tc_doc_text(line, " broke a rule");
    }
}

void tc_interchange_describe(struct tc_document *document, const struct tc_interchange *history,
                             const struct tc_interchange_result *result, bool is_quiet)
{
    struct tc_doc *root = tc_doc_begin(document, "check");
    struct tc_doc *suite = tc_doc_suite(root, "check", 0, NULL);
    struct tc_doc *lines = tc_doc_add(root, TC_DOC_GROUP, NULL);
    if (is_quiet)
        lines->formats = ~(unsigned)TC_TERMINAL;
    struct tc_doc *line = tc_doc_line(lines, 0);
    add_counted(line, "history   ", history->file_count, "file");
    add_counted(line, " of EIP-3076: ", result->keys, "key");
    add_counted(line, ", ", result->votes, "vote");
    add_counted(line, ", ", result->blocks, "block");
    for (enum tc_interchange_kind kind = 0; kind < TC_INTERCHANGE_KIND_COUNT; kind++)
        add_kind(lines, suite, history, result, kind);
    add_verdict(root, result);
}
