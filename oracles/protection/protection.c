/* An edit often breaks several rules, so only a finding of the rule that is meant counts. It does not count if the
 * unedited recording has one too. */
#include "protection.h"

#include "edits.h"
#include "oracles/facts/oracles.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define OBSERVATIONS_MAX 32768
#define RECORDING_BYTES  ((size_t)256 << 20)
#define ORACLES_MAX      64
#define DRILLS_MAX       4
#define NAMES_MAX        5

/* The observations that the oracles below depend on. */
#define RECORDED                                                                                                       \
    (TC_OBS_BIT(TC_OBS_MESSAGE) | TC_OBS_BIT(TC_OBS_EXECUTED) | TC_OBS_BIT(TC_OBS_STABLE) | TC_OBS_BIT(TC_OBS_VIEW) |  \
     TC_OBS_BIT(TC_OBS_NODE_UP) | TC_OBS_BIT(TC_OBS_LINK_UP) | TC_OBS_BIT(TC_OBS_PHASE) | TC_OBS_BIT(TC_OBS_FAULTS) |  \
     TC_OBS_BIT(TC_OBS_SPLICED) | TC_OBS_BIT(TC_OBS_UNDECODED) | TC_OBS_BIT(TC_OBS_OVERFLOW))

/* An edit, and the findings that show it. */
struct drill {
    tc_edit_fn *edit;
    const char *names[NAMES_MAX]; /* of oracles, rules or causes; none: the rules that need the phase's quorum */
    bool is_of_last_phase;
};

/* What has reported an edit. */
struct witness {
    char name[TC_NAME_MAX];        /* "rule `lock`" */
    const char *mark;              /* as tc_judge_get_mark */
    char undescribed[TC_NAME_MAX]; /* the message or field that kept the rules from judging; "": none */
};

/* The rules of Tendermint that need a quorum. Those of other protocols are named after their phases. */
static const char *const vote_rules[NAMES_MAX] = {"precommit-without-prevotes"};
static const char *const decision_rules[NAMES_MAX] = {"decide", "decision-without-precommits"};

/* The drills of a misbehaviour are its forms in different protocols, so one of them suffices. */
static const struct misbehaviour {
    const char *name;
    const char *occasion; /* what the recording must have */
    enum { ONCE, EACH_PHASE, EACH_SIGNED_PHASE } scope;
    struct drill drills[DRILLS_MAX];
} misbehaviours[TC_MISBEHAVIOUR_COUNT] = {
    [TC_SMALL_QUORUM] = {"small quorum", "votes", EACH_PHASE, {{.edit = tc_edit_lose_votes}}},
    [TC_DOUBLE_VOTE] = {"double vote",
                        "votes with a `value`",
                        EACH_PHASE,
                        {{.edit = tc_edit_vote_twice, .names = {"equivocation"}}}},
    [TC_IGNORED_LOCK] = {"ignored lock",
                         "votes for a proposal with a `view`",
                         ONCE,
                         {{.edit = tc_edit_vote_for_rival, .names = {"lock", "prevote-against-lock"}},
                          {.edit = tc_edit_omit_reports, .names = {"reports", "lock"}},
                          {.edit = tc_edit_vote_after_timeout, .names = {"exclusive"}, .is_of_last_phase = true}}},
    [TC_LOST_VALUE] = {"lost value in a view change",
                       "votes for a proposal with a `view`",
                       ONCE,
                       {{.edit = tc_edit_ignore_reports, .names = {"adopts"}},
                        {.edit = tc_edit_propose_rival, .names = {"lock", "extends", "proposal-forgets-valid-block"}},
                        {.edit = tc_edit_vote_for_rival, .names = {"lock", "extends"}}}},
    [TC_UNCHECKED_SIGNATURE] = {"unchecked signature",
                                "votes with a signature that verifies",
                                EACH_SIGNED_PHASE,
                                {{.edit = tc_edit_spoil_votes}}},
    [TC_DIVERGING_STATE] = {"diverging state",
                            "digest of a replica's state",
                            ONCE,
                            {{.edit = tc_edit_change_states, .names = {"state-digest"}}}},
};

struct tc_protection {
    struct tc_judge_config config;
    const char *disabled[ORACLES_MAX + 1];
    struct tc_arena arena; /* of the messages */
    bool is_full, lacks_memory, has_reports;
    enum tc_phase phases[TC_PHASE_COUNT]; /* of the protocol's votes, in their order */
    uint32_t phase_count;
    bool is_signed[TC_PHASE_COUNT];
    struct tc_judge *unedited;
    uint32_t count;
    struct tc_observation observations[OBSERVATIONS_MAX];
    struct tc_statement statements[TC_STATEMENTS_MAX];
};

/* ---- the recording ---- */

static void list_phases(struct tc_protection *p)
{
    const struct tc_protocol *protocol = p->config.protocol;
    bool is_listed[TC_PHASE_COUNT] = {0};
    for (uint32_t rank = 0; rank < TC_PHASE_COUNT; rank++)
        for (size_t i = 0; i < protocol->row_count; i++) {
            const struct tc_message_row *row = &protocol->rows[i];
            if (row->kind != TC_KIND_VOTE || tc_protocol_phase_rank(protocol, row->phase) != rank)
                continue;
            if (!is_listed[row->phase])
                p->phases[p->phase_count++] = row->phase;
            is_listed[row->phase] = true;
            p->is_signed[row->phase] |= row->is_signed;
        }
}

struct tc_protection *tc_protection_new(const struct tc_judge_config *config)
{
    struct tc_protection *p = calloc(1, sizeof *p);
    const struct tc_oracle_class *oracle;
    if (!p)
        return NULL;
    for (size_t i = 0, count = 0; i < ORACLES_MAX && (oracle = tc_oracle_at(config->protocol, i)); i++)
        if (oracle != &tc_oracle_justification && oracle != &tc_oracle_lock && oracle != &tc_oracle_equivocation &&
            oracle != &tc_oracle_state_digest)
            p->disabled[count++] = oracle->name;
    p->config = *config;
    p->config.disabled = p->disabled;
    p->config.forged = NULL;
    p->config.waive = NULL;
    p->config.ignores_marks = true;
    tc_arena_init(&p->arena, RECORDING_BYTES);
    list_phases(p);
    return p;
}

void tc_protection_free(struct tc_protection *p)
{
    if (!p)
        return;
    tc_judge_free(p->unedited);
    tc_arena_free(&p->arena);
    free(p);
}

/* Decodes the frame again, which makes a deep copy. NULL: the recording is full. */
static const struct tc_message *keep_message(struct tc_protection *p, const struct tc_message *m)
{
    struct tc_message *kept = tc_arena_alloc(&p->arena, sizeof *kept);
    const struct tc_slice frame = tc_arena_copy(&p->arena, m->frame);
    if (!kept || frame.len != m->frame.len)
        return NULL;
    *kept = (struct tc_message){.from = m->from, .to = m->to, .touched = m->touched, .conn = m->conn, .key = m->key};
    if (tc_protocol_decode(p->config.protocol, &p->config.env, frame, &p->arena, kept) != 0 && m->decoded)
        return NULL;
    p->has_reports |= kept->statement_count > 1 && kept->statements->kind == TC_KIND_VIEW_CHANGE;
    return kept;
}

void tc_protection_observe(struct tc_protection *p, const struct tc_observation *observation)
{
    if (p->is_full || !(RECORDED & TC_OBS_BIT(observation->kind)))
        return;
    struct tc_observation *kept = &p->observations[p->count];
    *kept = *observation;
    kept->text = "";
    if (kept->kind == TC_OBS_EXECUTED)
        kept->executed.operation_count = 0;
    if (kept->kind == TC_OBS_MESSAGE && !(kept->message.message = keep_message(p, observation->message.message)))
        p->is_full = true;
    else
        p->is_full = ++p->count == OBSERVATIONS_MAX;
}

/* ---- drills ---- */

/* The caller frees the result's judge, which is NULL if memory ran out. */
static struct tc_edit judge_edited(struct tc_protection *p, tc_edit_fn *edit, uint16_t replica, enum tc_phase phase)
{
    struct tc_edit e = {.config = &p->config,
                        .begin = p->observations,
                        .end = p->observations + p->count,
                        .replica = replica,
                        .phase = phase,
                        .judge = tc_judge_new(&p->config),
                        .statements = p->statements};
    p->lacks_memory |= !e.judge;
    if (e.judge) {
        edit(&e);
        tc_judge_finish(e.judge, p->count > 0 ? e.end[-1].time_ns : 0);
    }
    return e;
}

/* The first of the names that the finding has; NULL: none. */
static const char *match_name(const struct tc_finding *f, const char *const names[static NAMES_MAX])
{
    for (size_t i = 0; i < NAMES_MAX && names[i]; i++)
        if (strcmp(f->rule[0] ? f->rule : f->oracle, names[i]) == 0 || strcmp(f->cause, names[i]) == 0)
            return names[i];
    return NULL;
}

/* `step` is an index of p->phases. */
static const char *match_finding(const struct tc_protection *p, const struct tc_finding *f, const struct drill *drill,
                                 uint32_t step)
{
    if (drill->names[0])
        return match_name(f, drill->names);
    if (step + 1 >= p->phase_count)
        return match_name(f, decision_rules);
    const char *next = tc_protocol_phase_name(p->config.protocol, p->phases[step + 1]);
    return strcmp(f->rule, next) == 0 ? next : match_name(f, vote_rules);
}

/* Whether the judge has a violation that shows the drill. `by` is then set. */
static bool find_witness(const struct tc_protection *p, const struct tc_judge *judge, const struct drill *drill,
                         uint32_t step, struct witness *by)
{
    for (size_t i = 0; i < tc_judge_count(judge); i++) {
        const struct tc_judgement *judgement = tc_judge_get(judge, i);
        for (size_t k = 0; judgement->status == TC_VIOLATED && k < judgement->finding_count; k++) {
            const char *name = match_finding(p, &judgement->findings[k], drill, step);
            if (!name)
                continue;
            by->mark = tc_judge_get_mark(judge, i, &judgement->findings[k]);
            snprintf(by->name, sizeof by->name, "%s `%s`", judgement->findings[k].rule[0] ? "rule" : "oracle", name);
            return true;
        }
    }
    return false;
}

static void note_undescribed(const struct tc_protection *p, const struct tc_judge *judge, struct witness *by)
{
    const struct tc_justifier_ops *ops = p->config.protocol->justifier;
    for (size_t i = 0; i < tc_judge_count(judge); i++) {
        const struct tc_justifier *justifier = tc_judge_get(judge, i)->result.justifier;
        const char *name = justifier && ops->undescribed ? ops->undescribed(justifier) : NULL;
        if (name)
            snprintf(by->undescribed, sizeof by->undescribed, "%s", name);
    }
}

/* A rule may bind only some replicas, such as a leader, so they misbehave in turn. */
static enum tc_sighting_outcome run_drills(struct tc_protection *p, const struct drill *drills, uint32_t step,
                                           struct witness *by)
{
    enum tc_sighting_outcome outcome = TC_SIGHTING_NO_OCCASION;
    for (const struct drill *drill = drills; drill->edit; drill++) {
        const uint32_t edited = drill->is_of_last_phase && p->phase_count > 0 ? p->phase_count - 1 : step;
        if (find_witness(p, p->unedited, drill, step, by))
            return TC_SIGHTING_MASKED;
        for (uint16_t replica = 0; replica < p->config.env.cluster->n; replica++) {
            const struct tc_edit e = judge_edited(p, drill->edit, replica, p->phases[edited]);
            const bool is_seen = e.has_changed && find_witness(p, e.judge, drill, step, by);
            if (e.has_changed)
                note_undescribed(p, e.judge, by);
            tc_judge_free(e.judge);
            if (is_seen)
                return by->mark ? TC_SIGHTING_UNCONFIRMED : TC_SIGHTING_SEEN;
            if (e.has_changed)
                outcome = TC_SIGHTING_MISSED;
        }
    }
    return outcome;
}

static void explain_outcome(const struct tc_protection *p, enum tc_misbehaviour which, enum tc_phase phase,
                            const struct witness *by, struct tc_sighting *out)
{
    struct tc_text t = tc_text_begin(out->text, sizeof out->text);
    if (out->outcome == TC_SIGHTING_MASKED)
        tc_text_add(&t, "the unedited run already violates the %s", by->name);
    else if (out->outcome == TC_SIGHTING_UNCONFIRMED)
        tc_text_add(&t, "the %s would be inconclusive: %s", by->name, by->mark);
    else if (out->outcome == TC_SIGHTING_NO_OCCASION)
        tc_text_add(&t, "the run had no %s", misbehaviours[which].occasion);
    else if ((which == TC_IGNORED_LOCK || which == TC_LOST_VALUE) && !p->has_reports && !by->undescribed[0])
        tc_text_add(&t, "no oracle reported the edit, and no view change of the run carried a value");
    else
        tc_text_add(&t, "no oracle reported the edit");
    if (misbehaviours[which].scope != ONCE && phase != TC_PHASE_NONE && out->outcome <= TC_SIGHTING_MISSED)
        tc_text_add(&t, " in the phase `%s`", tc_protocol_phase_name(p->config.protocol, phase));
    if (out->outcome == TC_SIGHTING_MISSED && by->undescribed[0])
        tc_text_add(
            &t, ". '%s' could carry votes: describe it with `sign` or `carries` in `says`, or name it in rules.ignore",
            by->undescribed);
}

static void test_misbehaviour(struct tc_protection *p, enum tc_misbehaviour which, struct tc_sighting *out)
{
    const struct misbehaviour *what = &misbehaviours[which];
    struct witness by = {0};
    *out = (struct tc_sighting){.name = what->name};
    struct tc_text t = tc_text_begin(out->text, sizeof out->text);
    enum tc_phase phase = TC_PHASE_NONE;
    for (uint32_t step = 0; step < (what->scope == ONCE ? 1 : p->phase_count); step++) {
        if (what->scope == EACH_SIGNED_PHASE && !p->is_signed[p->phases[step]])
            continue;
        phase = p->phases[step];
        out->outcome = run_drills(p, what->drills, step, &by);
        if (out->outcome != TC_SIGHTING_SEEN)
            break;
        if (!strstr(out->text, by.name))
            tc_text_add(&t, "%s%s", out->text[0] ? ", " : "", by.name);
    }
    if (out->outcome != TC_SIGHTING_SEEN)
        explain_outcome(p, which, phase, &by, out);
}

int tc_protection_test(struct tc_protection *p, struct tc_sighting out[static TC_MISBEHAVIOUR_COUNT])
{
    tc_judge_free(p->unedited);
    p->unedited = judge_edited(p, tc_edit_nothing, 0, TC_PHASE_NONE).judge;
    for (int i = 0; p->unedited && i < TC_MISBEHAVIOUR_COUNT; i++)
        test_misbehaviour(p, (enum tc_misbehaviour)i, &out[i]);
    return p->lacks_memory ? TC_EMEMORY : 0;
}
