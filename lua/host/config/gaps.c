#include "gaps.h"

#include "oracles/protection/protection.h"
#include "oracles/rules/rules.h"
#include "proxy/protocol/editor.h"
#include "proxy/wire/described/described.h"

#include <stdio.h>
#include <string.h>

/* Each is a row of the table below. */
enum gap {
    FRAME,
    DECIDED,
    PROPOSALS,
    VOTES,
    SLOTS,
    ENCODE,
    CLOSE,
    SIGN,
    SECOND,
    VOTE_FOR,
    RULES,
    PHASES,
    QUORUM,
    FIRST_VOTE,
    LOCK,
    EXCLUSIVE,
    EXTENDS,
    CERTIFICATES,
    CERTIFICATE_SIGNATURES,
    VIEW_CHANGES,
    ENTER,
    NEW_VIEW_PROOFS,
    REPORTED,
    REPORTS,
    ADOPTS,
    CATCH_UP,
    CATCH_UP_PROOFS,
    LEAVES,
    WINDOW,
    STATE,
    HISTORY,
    KEY,
    START,
    GAP_COUNT
};

#define SLOT "view = \"FIELD\", sequence = \"FIELD\", value = \"FIELD\""

/* What a gap hides. */
enum {
    QUORUMS = 1 << TC_SMALL_QUORUM,
    DOUBLES = 1 << TC_DOUBLE_VOTE,
    LOCKS = 1 << TC_IGNORED_LOCK,
    VALUES = 1 << TC_LOST_VALUE,
    SIGNATURES = 1 << TC_UNCHECKED_SIGNATURE,
    STATES = 1 << TC_DIVERGING_STATE,
    BY_RULES = QUORUMS | LOCKS | VALUES | SIGNATURES
};

static const struct {
    const char *name, *part;
    uint32_t hides;
    const char *bugs, *line;
} table[GAP_COUNT] = {
    [FRAME] = {"frame", "", BY_RULES | DOUBLES,
               "bugs that only forged messages reveal, because turncoat cannot read any message",
               "frame = length { bytes = 4 } -- or another frame or link, with schema and says"},
    [DECIDED] = {"decided", "", QUORUMS | SIGNATURES | STATES,
                 "replicas that execute different values, or lose a decision",
                 "decided = log(\"PATTERN\", function(sequence, value) return { sequence = tonumber(sequence), value = "
                 "value } end)"},
    [PROPOSALS] = {"proposals", "says", LOCKS | VALUES, "replicas that accept an invalid proposal",
                   "TYPE = propose { " SLOT " }"},
    [VOTES] = {"votes", "says", BY_RULES | DOUBLES, "votes that are counted wrongly or cast twice",
               "TYPE = vote(\"PHASE\", { " SLOT " })"},
    [SLOTS] = {"slots", "says", BY_RULES | DOUBLES, "votes that are counted for the wrong view or sequence number",
               "view = \"FIELD\", sequence = \"FIELD\""},
    [ENCODE] = {"encode", "", 0, "bugs that only changed messages reveal", "encode = function(m, c) return BYTES end"},
    [CLOSE] = {"close", "frame", 0, "bugs that only changed messages reveal",
               "close = function(payload, head) return BYTES end"},
    [SIGN] = {TC_GAP_SIGN, "", SIGNATURES,
              "unchecked signatures, and bugs that only forged messages reveal (if your messages are signed)",
              "sign = ed25519 { over = without \"FIELD\", into = \"FIELD\" } -- or another scheme, or other bytes"},
    [SECOND] = {"second", "", 0,
                "bugs that only a leader with two proposals reveals, such as a second vote after a restart",
                "second = function(m) m.FIELD = OTHER end"},
    [VOTE_FOR] = {"vote-for", "", 0, "votes that are counted for the wrong value",
                  "vote_for = function(m, proposal) m.FIELD = proposal.FIELD end"},
    [RULES] = {TC_GAP_RULES, "", BY_RULES,
               "quorums that are too small and other missing checks, unless they lead to a fork",
               "rules = pbft {} -- or ibft, tendermint, hotstuff, diem, simplex"},
    [PHASES] = {"phases", "says", QUORUMS, "a small quorum in a second phase of votes (if your protocol has one)",
                "TYPE = vote(\"PHASE\", { " SLOT " }) -- for the other phase"},
    [QUORUM] = {"quorum", "rules", QUORUMS | SIGNATURES, "replicas that vote or decide without a quorum",
                NULL /* search.quorum */},
    [FIRST_VOTE] = {"first-vote", "rules", 0, "replicas that vote for what the leader has not proposed",
                    "PHASE = proposal -- for the first phase"},
    [LOCK] = {"lock", "rules", LOCKS | VALUES, "replicas that ignore their lock",
              "lock = \"PHASE\" -- or lock = 2 in chained HotStuff"},
    [EXCLUSIVE] = {"exclusive", "rules", LOCKS, "replicas that both finalize a view and give it up",
                   "exclusive = { \"PHASE\", \"view_change\" }"},
    [EXTENDS] = {"extends", "rules", VALUES, "blocks that skip a certified block", "propose = extends \"PHASE\""},
    [CERTIFICATES] = {"certificates", "says", QUORUMS,
                      "certificates that are accepted with too few or repeated signers",
                      "signers = \"FIELD[].FIELD\" -- or bitmap \"FIELD\""},
    [CERTIFICATE_SIGNATURES] = {"certificate-signatures", "says", SIGNATURES,
                                "forged certificates, because turncoat cannot verify their signatures",
                                "sign = adapter { aggregate = true, over = FUNCTION, into = \"FIELD\" } -- or any "
                                "scheme with into = \"FIELD[]\""},
    [VIEW_CHANGES] = {"view-changes", "says", LOCKS | VALUES,
                      "view changes that are counted wrongly, or lose a prepared value",
                      "TYPE = view_change { view = \"FIELD\", signer = \"FIELD\" }"},
    [ENTER] = {"enter", "rules", 0, "views that begin without a quorum", "enter = quorum \"view_change\""},
    [NEW_VIEW_PROOFS] = {"new-view-proofs", "says", 0,
                         "replicas that accept a new view without checking its view changes",
                         "carries = { [\"FIELD[]\"] = \"TYPE\" } -- the type of the view changes"},
    [REPORTED] = {"reported", "says", LOCKS | VALUES, "view changes that omit or invent a prepared value",
                  "carries = { FIELD = certificate(\"prepare\", { … }) } -- the manual's protocol.md has an example"},
    [REPORTS] = {"reports", "rules", LOCKS, "replicas that do not report what they have prepared", "reports = true"},
    [ADOPTS] = {"adopts", "rules", VALUES, "new leaders that ignore what was prepared", "adopts = true"},
    [CATCH_UP] = {"catch-up", "says", 0, "replicas that believe a false decision when they catch up",
                  "TYPE = sync { sequence = \"FIELD\", value = \"FIELD\" } -- for any catch-up message other than a "
                  "`certificate`"},
    [CATCH_UP_PROOFS] = {"catch-up", "says", 0, "replicas that believe a false decision when they catch up",
                         "sequence = \"FIELD\", value = \"FIELD\" -- if this message holds a decision; the manual's "
                         "protocol.md has an example"},
    [LEAVES] = {"leaves", "rules", 0, "replicas that vote in a view that they have left", "leaves = true"},
    [WINDOW] = {"window", "rules", 0, "votes for sequence numbers far ahead", "window = NUMBER"},
    [STATE] = {"state", "decided", STATES, "replicas that reach different states by the same decisions",
               "state = DIGEST -- of the application's state, beside `sequence`"},
    [HISTORY] = {"history", "", 0, "stale reads and lost writes, as clients see them",
                 "history = log(\"PATTERN\", function(…) return OPERATION end)"},
    [KEY] = {TC_GAP_KEY, "", SIGNATURES, "bugs that only forged messages with valid signatures reveal",
             "key = function(id) return \"FILE\" .. id end"},
    [START] = {"start", "", 0, "state that a replica loses in a restart",
               "start = function(id) return \"COMMAND \" .. id end"},
};

#define BY_ADAPTER " -- describe that in your adapter; init then writes this line"

/* In the standard form, these lines of `steps` take the place of those above. */
static const char *const step_lines[GAP_COUNT] = {
    [SIGN] = "KIND = \"… signature\"" BY_ADAPTER,
    [CERTIFICATES] = "KIND = \"… votes.signer\"" BY_ADAPTER,
    [CERTIFICATE_SIGNATURES] = "KIND = \"… votes.signature\"" BY_ADAPTER,
    [VIEW_CHANGES] = "view_change = \"view …\"" BY_ADAPTER,
    [NEW_VIEW_PROOFS] = "new_view = \"… carries.view_change\"" BY_ADAPTER,
    [REPORTED] = "view_change = \"… carries.prepare_certificate\"" BY_ADAPTER,
    [CATCH_UP] = "sync = \"sequence value …\"" BY_ADAPTER,
    [CATCH_UP_PROOFS] = "sync = \"sequence value …\"" BY_ADAPTER,
};

struct search {
    const struct tc_protocol *protocol;
    const struct tc_description *d;
    bool is_open[GAP_COUNT];
    const char *rows[GAP_COUNT];  /* the key of the row that lacks the line; NULL: no single row does */
    char quorum[3 * TC_NAME_MAX]; /* the line of the gap QUORUM */
};

static uint32_t count_rows(const struct search *s, enum tc_kind kind)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < s->d->says_count; i++)
        count += s->d->rows[i + 1].kind == kind;
    return count;
}

/* Opens the gap if the protocol has rows of this kind. */
static void open_in_row(struct search *s, enum gap gap, enum tc_kind kind)
{
    for (uint32_t i = 0; i < s->d->says_count; i++) {
        if (s->d->rows[i + 1].kind != kind)
            continue;
        s->rows[gap] = s->is_open[gap] || s->d->says[i].is_inline ? NULL : s->d->says[i].key;
        s->is_open[gap] = true;
    }
}

static bool can_carry(const struct search *s, enum tc_kind outer, enum tc_kind inner)
{
    const struct tc_editor *editor = s->protocol->editor;
    return editor && editor->carries && editor->carries(s->protocol, outer, inner);
}

/* In a chain, a new view is a certificate of timeouts. */
static bool is_unverified_certificate(const struct search *s, uint32_t row)
{
    const struct tc_saying *says = &s->d->says[row - 1];
    const enum tc_kind kind = s->d->rows[row].kind;
    if (kind != TC_KIND_CERTIFICATE && !(kind == TC_KIND_NEW_VIEW && s->d->rules && s->d->rules->has_blocks))
        return false;
    if (says->signing.is_aggregate || says->signing.into.is_list || says->carried)
        return false;
    return s->d->rows[row].has_signers || !says->type || !can_carry(s, kind, tc_kind_counted(kind));
}

static void search_lies(struct search *s)
{
    const struct tc_description *d = s->d;
    bool is_signed = false, has_signers = can_carry(s, TC_KIND_CERTIFICATE, TC_KIND_VOTE);
    for (uint32_t i = 0; i < d->says_count; i++) {
        is_signed |= d->says[i].signing.given;
        has_signers |= d->says[i].signers.count > 0 || d->says[i].recovers_signers || d->says[i].signing.is_aggregate;
    }
    s->is_open[ENCODE] = d->decode > 0 && d->encode == 0;
    s->is_open[CLOSE] = d->frame.open > 0 && d->frame.close == 0;
    s->is_open[SIGN] = !is_signed && !d->is_model;
    s->is_open[SECOND] = d->second < 0;
    if (!tc_described_has_slots(d, TC_KIND_VOTE))
        open_in_row(s, SLOTS, TC_KIND_VOTE);
    if (tc_described_cannot_vote(d))
        open_in_row(s, VOTE_FOR, TC_KIND_VOTE);
    if (!has_signers)
        open_in_row(s, CERTIFICATES, TC_KIND_CERTIFICATE);
    for (uint32_t i = 0; is_signed && i < d->says_count; i++) {
        if (!is_unverified_certificate(s, i + 1))
            continue;
        s->rows[CERTIFICATE_SIGNATURES] =
            s->is_open[CERTIFICATE_SIGNATURES] || d->says[i].is_inline ? NULL : d->says[i].key;
        s->is_open[CERTIFICATE_SIGNATURES] = true;
    }
}

/* Finds the first phase with a quorum that no rule demands. */
static void search_quorums(struct search *s)
{
    const struct tc_rules *rules = s->d->rules;
    s->is_open[PHASES] = !rules->has_blocks && rules->first == rules->last && !s->d->is_model;
    s->is_open[FIRST_VOTE] = !rules->votes[rules->first].premise;
    for (const uint8_t *phase = s->protocol->phase_order; phase && *phase && !s->is_open[QUORUM]; phase++) {
        const bool is_last = *phase == rules->last;
        s->is_open[QUORUM] = !(is_last ? rules->decide : rules->votes[phase[1]]).premise;
        snprintf(s->quorum, sizeof s->quorum, "%s = quorum \"%s\"",
                 is_last ? "decide" : tc_protocol_phase_name(s->protocol, phase[1]),
                 tc_protocol_phase_name(s->protocol, *phase));
        if (is_last)
            break;
    }
}

static bool has_word(const struct tc_premise *premise, enum tc_premise_word word)
{
    return premise && (premise->word == word || has_word(premise->first, word) || has_word(premise->next, word));
}

static void search_reports(struct search *s)
{
    const struct tc_rules *rules = s->d->rules;
    s->is_open[REPORTS] = rules && !rules->reports;
    s->is_open[ADOPTS] = rules && !rules->adopts;
    if (!can_carry(s, TC_KIND_VIEW_CHANGE, TC_KIND_CERTIFICATE) && !can_carry(s, TC_KIND_VIEW_CHANGE, TC_KIND_PROPOSE))
        open_in_row(s, REPORTED, TC_KIND_VIEW_CHANGE);
}

/* A chain without a lock keeps its decisions as DiemBFT does, or as Simplex does. */
static void search_chain(struct search *s)
{
    const struct tc_rules *rules = s->d->rules;
    const bool has_extends = has_word(rules->propose.premise, TC_WORD_EXTENDS) ||
                             has_word(rules->votes[rules->first].premise, TC_WORD_EXTENDS);
    if (rules->reports || rules->adopts) {
        search_reports(s);
    } else if (has_extends || rules->exclusive.count > 0) {
        s->is_open[EXCLUSIVE] = rules->exclusive.count == 0;
        s->is_open[EXTENDS] = !has_extends;
    } else {
        s->is_open[LOCK] = true;
    }
}

/* A protocol with locks keeps its decisions without reports, and need not have view changes. */
static void search_view_changes(struct search *s)
{
    const struct tc_rules *rules = s->d->rules;
    if (rules && (rules->lock_depth > 0 || rules->lock_phase != TC_PHASE_NONE))
        return;
    if (rules && rules->has_blocks) {
        search_chain(s);
        return;
    }
    s->is_open[VIEW_CHANGES] = count_rows(s, TC_KIND_VIEW_CHANGE) == 0;
    s->is_open[LOCK] = s->is_open[VIEW_CHANGES] && rules && rules->has_rounds;
    if (s->is_open[VIEW_CHANGES])
        return;
    s->is_open[ENTER] = rules && !rules->enter.premise;
    if (!can_carry(s, TC_KIND_NEW_VIEW, TC_KIND_VIEW_CHANGE))
        open_in_row(s, NEW_VIEW_PROOFS, TC_KIND_NEW_VIEW);
    search_reports(s);
}

/* The conditions are those under which lua/probes/transfers.lua has questions. */
static void search_catch_up(struct search *s)
{
    const bool has_blocks = s->d->rules && s->d->rules->has_blocks;
    bool is_asked = !has_blocks && can_carry(s, TC_KIND_SYNC, TC_KIND_CERTIFICATE);
    for (uint32_t i = 1; i <= s->d->says_count; i++)
        is_asked |= s->d->rows[i].kind == TC_KIND_SYNC && s->d->rows[i].is_placed;
    s->is_open[CATCH_UP] = count_rows(s, TC_KIND_SYNC) == 0;
    if (!is_asked)
        open_in_row(s, CATCH_UP_PROOFS, TC_KIND_SYNC);
}

static void search_description(struct search *s)
{
    const struct tc_description *d = s->d;
    s->is_open[FRAME] = d->frame.kind == TC_FRAME_RAW;
    s->is_open[DECIDED] = d->decided < 0 && !d->decided_by_reply && !d->is_model;
    s->is_open[HISTORY] = d->history == 0 && !d->is_model;
    /* A family such as the DAGs has neither votes nor views, and probes of its own. */
    const bool has_votes = count_rows(s, TC_KIND_VOTE) > 0, is_voteless = d->own_oracles && !has_votes;
    s->is_open[RULES] = !d->rules && !is_voteless;
    if (s->is_open[FRAME])
        return;
    s->is_open[PROPOSALS] = count_rows(s, TC_KIND_PROPOSE) == 0;
    search_lies(s);
    if (is_voteless)
        return;
    s->is_open[VOTES] = !has_votes;
    s->is_open[WINDOW] = d->rules && d->rules->window == 0 && !d->rules->has_rounds && !d->rules->has_blocks;
    s->is_open[LEAVES] = d->rules && strstr(d->rules->off, "leaves");
    if (d->rules && has_votes)
        search_quorums(s);
    search_view_changes(s);
    search_catch_up(s);
}

static void search_cluster(struct search *s, const struct tc_cluster_spec *spec)
{
    bool has_key = s->protocol->signs_without_keys;
    for (uint32_t i = 0; i < spec->cluster.n; i++)
        has_key |= spec->nodes[i].key[0] || (spec->nodes[i].home[0] && !s->d);
    s->is_open[KEY] = !has_key;
    s->is_open[START] = !spec->commands;
}

void tc_gaps_each(const struct tc_protocol *protocol, const struct tc_cluster_spec *spec, tc_gap_fn *each, void *self)
{
    tc_gaps_each_of_run(protocol, spec, false, each, self);
}

void tc_gaps_each_of_run(const struct tc_protocol *protocol, const struct tc_cluster_spec *spec, bool lacks_states,
                         tc_gap_fn *each, void *self)
{
    const struct tc_described *described = tc_described_of(protocol);
    struct search s = {.protocol = protocol, .d = described ? described->description : NULL};
    s.is_open[STATE] = s.d && lacks_states;
    if (s.d)
        search_description(&s);
    if (spec && !spec->start)
        search_cluster(&s, spec);
    for (int i = 0; i < GAP_COUNT; i++) {
        char part[128];
        if (!s.is_open[i])
            continue;
        snprintf(part, sizeof part, "%s%s%s", table[i].part, s.rows[i] ? "." : "", s.rows[i] ? s.rows[i] : "");
        const char *file = spec && i >= KEY ? spec->path : protocol->files.path;
        const char *line = i == QUORUM ? s.quorum : table[i].line;
        if (s.d && s.d->is_standard && step_lines[i]) {
            line = step_lines[i];
            snprintf(part, sizeof part, "steps");
        }
        each(self, &(struct tc_gap){table[i].name, table[i].bugs, file ? file : "", part, line, table[i].hides});
    }
}

static void add_to_list(void *list, const struct tc_gap *gap)
{
    json_t *item = json_pack("{s:s, s:s, s:s, s:s, s:s}", "name", gap->name, "bugs", gap->bugs, "file", "", "part",
                             gap->part, "line", gap->line);
    json_object_set_new(item, "file", json_string(gap->file)); /* fails for a path that is not in UTF-8 */
    json_array_append_new(list, item);
}

json_t *tc_gaps_list(const struct tc_protocol *protocol, const struct tc_cluster_spec *spec)
{
    json_t *list = json_array();
    if (protocol)
        tc_gaps_each(protocol, spec, add_to_list, list);
    return list;
}
