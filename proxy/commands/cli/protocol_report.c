/* What 'turncoat protocol --trace' finds out about a description, and how it is printed. */
#include "protocol.h"

#include "proxy/base/names.h"
#include "proxy/base/nodeset.h"
#include "proxy/base/words.h"
#include "proxy/nodes/diagnose/unread.h"
#include "proxy/protocol/fields.h"
#include "proxy/wire/schema/layout.h"
#include "proxy/wire/schema/proto.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define FAILURES_MAX 8   /* different reasons */
#define BYTES_SHOWN  32  /* of a message */
#define LINE_SIZE    320 /* bytes of a reason, or of a message as text */
#define LEFT_OUT_MAX 8   /* fields of a .proto file that are named */

/* A row's statements as they were read; they point nowhere. */
struct sample {
    struct tc_statement first, last;
    uint64_t count;
    bool has_values, has_places; /* different ones */
};

/* Messages or streams that could not be read for one reason. */
struct failure {
    uint64_t count;
    bool is_stream;
    struct tc_codec_fault fault;
    char why[LINE_SIZE];
    uint8_t bytes[BYTES_SHOWN]; /* of the first one */
    size_t len;
};

struct tc_protocol_report {
    struct tc_described *protocol;
    struct sample samples[TC_SAYS_MAX + 1]; /* by row */
    char stray[LINE_SIZE];                  /* the first message without a row */
    uint64_t empty;                         /* messages without a row and without fields */
    struct failure failures[FAILURES_MAX];
    size_t failure_count;
    uint64_t frames, undecoded, unframed, unlisted; /* the last: failures for further reasons */
};

struct tc_protocol_report *tc_protocol_report_new(struct tc_described *protocol)
{
    struct tc_protocol_report *report = calloc(1, sizeof *report);
    tc_described_reset(protocol, UINT64_MAX);
    if (report)
        report->protocol = protocol;
    return report;
}

/* ---- what does not decode ---- */

/* A codec's faults are listed once, wherever in the bytes they are. Of other failures, no line is printed twice. */
static bool is_listed_as(const struct failure *listed, struct tc_codec_fault fault, const char *why)
{
    if (!fault.type && !fault.expected)
        return strncmp(listed->why, why, LINE_SIZE - 1) == 0;
    return listed->fault.type == fault.type && listed->fault.field == fault.field &&
           listed->fault.expected == fault.expected;
}

static void add_failure(struct tc_protocol_report *report, bool is_stream, struct tc_codec_fault fault, const char *why,
                        struct tc_slice bytes)
{
    struct failure *failure = report->failures, *end = failure + report->failure_count;
    while (failure < end && !(failure->is_stream == is_stream && is_listed_as(failure, fault, why)))
        failure++;
    if (failure == report->failures + FAILURES_MAX) {
        report->unlisted++;
        return;
    }
    if (failure->count++ > 0)
        return;
    report->failure_count++;
    failure->is_stream = is_stream;
    failure->fault = fault;
    failure->len = bytes.len < BYTES_SHOWN ? bytes.len : BYTES_SHOWN;
    snprintf(failure->why, sizeof failure->why, "%s", why);
    if (bytes.len > 0)
        memcpy(failure->bytes, bytes.data, failure->len);
}

void tc_protocol_report_stream(struct tc_protocol_report *report, const char *why, struct tc_slice bytes, bool is_wrong)
{
    report->unframed += is_wrong;
    add_failure(report, true, (struct tc_codec_fault){0}, why, bytes);
}

/* The call that a codec refused. A description decodes layer by layer and tells only that one failed, so the frame is
 * decoded again with a codec that notes which. */
static struct {
    const struct tc_codec_class *codec;
    bool has_failed;
    const void *type;
    struct tc_slice bytes;
} refused;

static int decode_and_note(const struct tc_schema *schema, const void *type, struct tc_slice bytes,
                           struct tc_arena *arena, struct tc_fields *out, size_t *used)
{
    const int rc = refused.codec->decode(schema, type, bytes, arena, out, used);
    if (rc != 0) {
        refused.has_failed = true;
        refused.type = type;
        refused.bytes = bytes;
    }
    return rc;
}

/* Asks the codec why the frame does not decode. False: it was not the codec that refused. */
static bool ask_codec(struct tc_described *p, struct tc_slice frame, struct tc_arena *arena,
                      struct tc_codec_fault *fault, struct tc_error *why)
{
    struct tc_description *d = (struct tc_description *)p->description;
    struct tc_message again = {.from = TC_NODE_NONE, .to = TC_NODE_NONE, .touched = true}; /* it is not counted */
    if (!d->codec || !d->codec->explain)
        return false;
    struct tc_codec_class noting = *d->codec;
    noting.decode = decode_and_note;
    refused.codec = d->codec;
    refused.has_failed = false;
    d->codec = &noting;
    (void)p->base.decode(&p->base, frame, arena, &again);
    d->codec = refused.codec;
    if (refused.has_failed && !refused.type && !d->codec->describes_itself)
        tc_error_set(why, TC_EUSAGE, "the file does not say which type they have: add message = \"NAME\"");
    else if (refused.has_failed)
        *fault = d->codec->explain(d->schema, refused.type, refused.bytes, why);
    return refused.has_failed;
}

static void explain_frame(struct tc_protocol_report *report, struct tc_slice frame, int rc, struct tc_arena *arena)
{
    struct tc_described *p = report->protocol;
    const struct tc_undecoded found = tc_described_undecoded(p, frame);
    struct tc_error why = {0};
    struct tc_codec_fault fault = {0};
    const bool is_refused = rc != TC_ELIMIT && ask_codec(p, frame, arena, &fault, &why);
    const char *text =
        p->base.is_undecoded                         ? "the file has no `frame` and no `link`"
        : found.cause == TC_UNDECODED_PACKED         ? "they seem to be compressed: name the format with `compressed`"
        : why.code                                   ? why.text
        : rc == TC_ESCRIPT && p->error.code          ? "a function of the file failed"
        : p->description->compression && !is_refused ? "they do not decompress as `compressed` says, to at most 64 MiB"
        : rc == TC_ELIMIT                            ? "decoded, they exceed 256 MiB or 32,768 statements"
                                                     : "their head, prefix or method does not fit the file";
    report->undecoded++;
    if (text != why.text)
        fault = (struct tc_codec_fault){0};
    add_failure(report, false, fault, text, is_refused ? refused.bytes : found.payload.len > 0 ? found.payload : frame);
}

/* ---- samples ---- */

static void add_sample(struct sample *sample, const struct tc_statement *s)
{
    if (sample->count++ == 0)
        sample->first = *s;
    sample->last = *s;
    sample->has_values |= memcmp(&s->value, &sample->first.value, sizeof s->value) != 0;
    sample->has_places |= s->view != sample->first.view || s->sequence != sample->first.sequence;
}

void tc_protocol_report_frame(struct tc_protocol_report *report, const struct tc_protocol_env *env, uint16_t from,
                              uint16_t to, struct tc_slice frame, struct tc_arena *arena)
{
    const struct tc_protocol *protocol = &report->protocol->base;
    struct tc_message m = {.from = from, .to = to};
    const int rc = protocol->decode(protocol, frame, arena, &m);
    report->frames++;
    if (rc != 0) {
        explain_frame(report, frame, rc, arena);
        return;
    }
    for (uint32_t i = 0; i < m.statement_count; i++) {
        const struct tc_statement *s = &m.statements[i];
        const bool is_signature = s->parent < i && m.statements[s->parent].fields.base == s->fields.base;
        if (!is_signature) /* of a certificate, which is the sample */
            add_sample(&report->samples[s->type], s);
        report->empty += s->type == 0 && !s->fields.base;
        if (s->type == 0 && !report->stray[0] && s->fields.base)
            tc_fields_text(s->fields, report->stray, sizeof report->stray);
    }
    protocol->attribute(protocol, env, &m); /* it audits the message, and forgets signers that are only claimed */
}

/* ---- rows ---- */

static void print_bytes(const uint8_t *bytes, size_t len)
{
    printf("   ");
    for (size_t i = 0; i < len; i++)
        printf(" %02x", bytes[i]);
    printf(len > 0 ? "  |" : " no bytes");
    for (size_t i = 0; i < len; i++)
        putchar(bytes[i] >= ' ' && bytes[i] < 0x7f ? bytes[i] : '.');
    printf(len > 0 ? "|\n" : "\n");
}

/* A list as in struct tc_reading. */
static void print_names(const char *before, const char *names)
{
    for (const char *end; (end = strchr(names, '\n')); names = end + 1, before = ", ")
        printf("%s%.*s", before, (int)(end - names), names);
}

static void print_number(const char *name, const struct tc_term *term, bool is_known, uint64_t number)
{
    if (term->kind != TC_TERM_NONE && is_known)
        printf("  %s %" PRIu64, name, number);
    else if (term->kind != TC_TERM_NONE)
        printf("  %s unknown", name);
}

static void print_sample(const char *which, const struct tc_saying *says, const struct tc_statement *s)
{
    const bool names_node = says->signer.kind != TC_TERM_NONE || says->sender.kind != TC_TERM_NONE;
    char value[65];
    printf("    %-5s", which);
    print_number("view", &says->view, s->has_view, s->view);
    print_number("sequence", &says->sequence, s->has_sequence, s->sequence);
    if (says->value.kind != TC_TERM_NONE)
        printf("  value %s", s->value.state == TC_VALUE_ABSENT ? "unknown" : tc_value_text(&s->value, 8, value));
    if (tc_nodeset_count(&s->signers) > 0)
        printf("  signers %u", (unsigned)tc_nodeset_count(&s->signers));
    else if (names_node)
        print_number("signer", says->signer.kind != TC_TERM_NONE ? &says->signer : &says->sender,
                     s->signer != TC_NODE_NONE, s->signer);
    putchar('\n');
}

/* Whether no message of the row had the item. One that is given for all rows may be in others only. */
static bool is_absent(const struct tc_described *p, uint32_t row, enum tc_item item)
{
    const struct tc_reading *reading = &p->audits[row].items[item];
    const bool is_common =
        item == TC_ITEM_SENDER || (item >= TC_ITEM_OVER && p->description->says[row - 1].signing.is_common);
    return reading->read == 0 && (reading->absent > 0 || reading->unknown > 0) &&
           !(is_common && tc_described_has_read(p, row, item));
}

static void print_item(const struct tc_described *p, uint32_t row, enum tc_item item)
{
    const char *key = tc_described_item_key(item);
    const struct tc_reading *reading = &p->audits[row].items[item];
    const struct tc_term term = tc_described_term(&p->description->says[row - 1], item);
    if (item == TC_ITEM_CARRIES && reading->unknown > 0) {
        printf("    %s: %" PRIu64 " messages there do not decode\n", key, reading->unknown);
    } else if (item == TC_ITEM_PHASE && reading->sample[0]) {
        printf("    %s: `phases` has no entry for %s\n", key, reading->sample);
    } else if (reading->sample[0]) {
        printf("    %s: expected a whole number, found %s\n", key, reading->sample);
    } else if (!is_absent(p, row, item)) {
        return;
    } else if (term.kind != TC_TERM_PATH) {
        printf("    %s: the function %s for every message\n", key, reading->absent ? "returned nothing" : "failed");
    } else if (reading->absent == 0) {
        printf("    %s: %s\n", key, item == TC_ITEM_SIGNERS ? "these are no names of replicas" : "cannot be read");
    } else {
        printf("    %s: no message has the field '", key);
        for (uint8_t i = 0; i <= reading->step && i < term.path.count; i++)
            printf("%s%s", i > 0 ? "." : "", term.path.steps[i].name);
        putchar('\'');
        print_names("; there are: ", reading->names);
        putchar('\n');
    }
}

/* Entries with the same name share a line. */
static void print_inner(const struct tc_message_row *row, const struct tc_audit *audit)
{
    for (uint32_t i = 0; i < row->inner_count; i++) {
        uint64_t right = 0, wrong = 0;
        if (TC_FIND_WORD(row->inner_names, i, row->inner_names[i]) >= 0)
            continue;
        for (uint32_t k = i; k < row->inner_count; k++) {
            if (strcmp(row->inner_names[k], row->inner_names[i]) != 0)
                continue;
            right += audit->inner_verified[k];
            wrong += audit->inner_refused[k];
        }
        printf("    inner signature %s: %" PRIu64 " right, %" PRIu64 " wrong%s\n", row->inner_names[i], right, wrong,
               right + wrong == 0 ? " (none could be checked)" : "");
    }
}

static void print_counts(const struct tc_described *p, uint32_t row)
{
    const struct tc_message_row *is = &p->description->rows[row];
    const struct tc_audit *audit = &p->audits[row];
    char kind[64], encoded[32] = "", signatures[96] = "";
    bool lacks_field = false;
    for (int item = 0; row > 0 && item < TC_ITEM_COUNT; item++)
        lacks_field |= is_absent(p, row, (enum tc_item)item);
    snprintf(kind, sizeof kind, "%s%s%s", tc_kind_name(is->kind), is->phase ? " " : "",
             tc_protocol_phase_name(&p->base, is->phase));
    if (audit->identical < audit->encoded)
        snprintf(encoded, sizeof encoded, "%" PRIu64 " differ", audit->encoded - audit->identical);
    else if (audit->messages > 0)
        snprintf(encoded, sizeof encoded, "%s",
                 lacks_field      ? "lacks fields"
                 : audit->encoded ? "identical"
                                  : "in others");
    if (audit->verified + audit->refused > 0)
        snprintf(signatures, sizeof signatures, "%" PRIu64 " right, %" PRIu64 " wrong%s", audit->verified,
                 audit->refused, audit->unknown > 0 ? ", others without a key" : "");
    else if (row > 0 && audit->messages > 0)
        snprintf(signatures, sizeof signatures, "%s", audit->unknown > 0 ? "no key (see --cluster)" : "not signed");
    printf("%-28s %-14s %9" PRIu64 "  %-12s %s\n", row > 0 ? is->name : "(no entry)", kind, audit->messages, encoded,
           signatures);
    if (audit->messages > 0)
        print_inner(is, audit);
    if (row > 0 && audit->resolved + audit->unresolved > 0)
        printf("    names of values: %" PRIu64 " of a proposal, %" PRIu64 " unknown\n", audit->resolved,
               audit->unresolved);
    if (audit->identical < audit->encoded) {
        printf("    the first that differs when it is encoded again:\n");
        print_bytes(audit->wrong, audit->wrong_len);
    }
}

static void print_row(const struct tc_protocol_report *report, uint32_t row)
{
    const struct tc_described *p = report->protocol;
    const struct tc_saying *says = &p->description->says[row - 1];
    const struct sample *sample = &report->samples[row];
    const bool has_items = says->view.kind || says->sequence.kind || says->value.kind || says->signer.kind;
    print_counts(p, row);
    if (has_items && sample->count > 0)
        print_sample("first", says, &sample->first);
    if (has_items && sample->count > 1)
        print_sample("last", says, &sample->last);
    if (sample->has_places && !sample->has_values && sample->first.value.state == TC_VALUE_BYTES)
        printf("    value: the same in all messages, although view or sequence differ\n");
    for (int item = 0; item < TC_ITEM_COUNT; item++)
        print_item(p, row, (enum tc_item)item);
}

static void print_strays(const struct tc_protocol_report *report)
{
    const struct tc_described *p = report->protocol;
    print_counts(p, 0);
    if (report->empty > 0)
        printf("    %" PRIu64 " have no content, such as empty answers\n", report->empty);
    print_names("    types: ", p->strays);
    if (p->strays[0])
        putchar('\n');
    if (report->stray[0])
        printf("    first  %s%s\n", report->stray, strlen(report->stray) == LINE_SIZE - 1 ? "…" : "");
}

/* ---- the rest ---- */

static void print_failures(const struct tc_protocol_report *report)
{
    for (size_t i = 0; i < report->failure_count; i++) {
        const struct failure *failure = &report->failures[i];
        if (failure->is_stream)
            printf("\nno frame  %" PRIu64 " of the streams: %s\n", failure->count, failure->why);
        else
            printf("\n%" PRIu64 " of %" PRIu64 " messages do not decode: %s\n", failure->count, report->frames,
                   failure->why);
        print_bytes(failure->bytes, failure->len);
    }
    if (report->unlisted > 0)
        printf("\n%" PRIu64 " more do not decode, for other reasons\n", report->unlisted);
}

/* What the schema names but does not declare. */
static void print_unknown_types(const struct tc_description *d)
{
    const char *unknown = NULL;
    for (uint32_t i = 0; d->codec == &tc_layout_codec && !unknown && i < d->layer_count; i++)
        unknown = tc_layout_missing(d->schema, d->layers[i].type);
    for (uint32_t i = 0; d->codec == &tc_layout_codec && !unknown && i < d->says_count; i++)
        unknown = tc_layout_missing(d->schema, d->says[i].type ? d->says[i].type : d->says[i].body);
    if (unknown)
        printf("\nnote      messages do not decode if they have the unknown type %s\n", unknown);
    for (size_t i = 0; d->codec == &tc_proto_codec && i < LEFT_OUT_MAX && tc_proto_missing(d->schema, i); i++) {
        const struct tc_proto_missing *missing = tc_proto_missing(d->schema, i);
        printf("%snote      %s (%s) is not read: %s\n", i == 0 ? "\n" : "", missing->field, missing->type,
               missing->reason);
    }
}

bool tc_protocol_report_print(const struct tc_protocol_report *report)
{
    const struct tc_described *p = report->protocol;
    bool is_right = report->undecoded == 0 && report->unframed == 0;
    uint64_t matched = 0;
    char unread[TC_UNREAD_SIZE];
    printf("%-28s %-14s %9s  %-12s %s\n", "entry", "says", "messages", "encoded", "signatures");
    for (uint32_t row = 1; row <= p->description->says_count; row++) {
        const struct tc_audit *audit = &p->audits[row];
        print_row(report, row);
        matched += audit->messages;
        is_right &= audit->identical == audit->encoded && audit->refused == 0;
        for (uint32_t i = 0; i < TC_INNER_MAX; i++)
            is_right &= audit->inner_refused[i] <= audit->inner_verified[i];
    }
    if (p->audits[0].messages > 0)
        print_strays(report);
    print_failures(report);
    print_unknown_types(p->description);
    if (report->frames == 0 && report->failure_count == 0)
        printf("\nno message: the trace has no bytes in connections that it shows from their beginning\n");
    if (p->error.code)
        printf("\nerror     %s\n", p->error.text);
    const bool has_unread = tc_audit_ask(&p->base, TC_AUDIT_UNREAD, unread) != NULL;
    if (has_unread)
        printf("\nnot read  %s\n", unread);
    return is_right && !has_unread && matched > 0 && p->error.code == 0;
}
