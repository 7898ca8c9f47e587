#include "commits.h"

#include "oracles.h"
#include "proxy/base/bytes.h"

/* A peer may pass on any bytes. The votes for its own decision the witness has verified itself. */
static struct tc_nodeset list_verified(const struct tc_oracle_env *env, struct tc_slot *slot, uint8_t column,
                                       uint8_t value)
{
    struct tc_nodeset signers = {0};
    for (uint16_t node = 0; node < env->protocol_env.cluster->n; node++)
        if (tc_votes_knows(env->votes, slot, column, value, node) &&
            tc_votes_verify(env->votes, slot, column, value, node) == 0)
            tc_nodeset_add(&signers, node);
    return signers;
}

/* `suspects` stays empty: the fork exists whichever replicas are Byzantine. */
static void report_other_commit(const struct tc_oracle_env *env, const struct tc_observation *execution,
                                struct tc_slot *slot, uint8_t value, const struct tc_nodeset *signers)
{
    struct tc_finding f;
    tc_finding_begin(&f, &tc_oracle_agreement, execution->time_ns, "fork");
    f.has_view = slot->has_view;
    f.view = slot->view;
    f.has_sequence = true;
    f.sequence = slot->sequence;
    struct tc_text t = tc_text_begin(f.text, sizeof f.text);
    tc_text_add(&t, "sequence %s: %s executed ", tc_say_number(slot->sequence).text, tc_say_who(execution->node).text);
    tc_text_value_unlike(&t, &execution->executed.value, &slot->values[value]);
    tc_text_add(&t, ", but %s signed a commit for ", tc_say_whos(signers).text);
    tc_text_value_unlike(&t, &slot->values[value], &execution->executed.value);
    for (uint16_t node = 0; node < TC_REPLICAS_MAX && f.evidence_count < TC_EVIDENCE_MAX; node++)
        if (tc_nodeset_has(signers, node))
            tc_finding_vote(&f, env, slot, tc_votes_last_column(env->votes), value, node);
    env->report(env->judge, &f);
}

/* Whether the log has shortened `digest`. The value stays so if the line is read before the proposal. */
static bool is_shortened(const struct tc_observation *execution, const struct tc_value *digest)
{
    const struct tc_value *logged = &execution->executed.value;
    bool has_shown = false, has_omitted = false;
    for (size_t i = 0; i < TC_VALUE_SIZE; i++) {
        if (logged->bytes[i] != 0 && logged->bytes[i] != digest->bytes[i])
            return false;
        has_shown |= logged->bytes[i] != 0;
        has_omitted |= logged->bytes[i] != digest->bytes[i];
    }
    return execution->executed.is_shortened && has_shown && has_omitted;
}

/* True if the slot has a commit for the executed value. */
static bool compare_slot(const struct tc_oracle_env *env, const struct tc_observation *execution, struct tc_slot *slot,
                         uint8_t column)
{
    bool is_confirmed = false;
    for (uint8_t value = 0; value < slot->value_count; value++) {
        const bool is_executed = tc_values_equal(&slot->values[value], &execution->executed.value);
        if (slot->values[value].state != TC_VALUE_BYTES || is_shortened(execution, &slot->values[value]))
            continue;
        const struct tc_nodeset signers = is_executed ? tc_votes_signers(env->votes, slot, column, value, false)
                                                      : list_verified(env, slot, column, value);
        if (!tc_votes_is_quorum(env->votes, slot, column, &signers))
            continue;
        if (is_executed)
            is_confirmed = true;
        else
            report_other_commit(env, execution, slot, value, &signers);
    }
    return is_confirmed;
}

void tc_commits_compare(struct tc_commits *commits, const struct tc_oracle_env *env,
                        const struct tc_observation *observation)
{
    if (observation->kind != TC_OBS_EXECUTED || !tc_nodeset_has(&env->witnesses, observation->node) ||
        observation->executed.value.state != TC_VALUE_BYTES || observation->executed.sequence <= commits->highest)
        return;
    const uint8_t column = tc_votes_last_column(env->votes);
    bool is_confirmed = false;
    struct tc_slot *slot;
    for (uint32_t i = 0; column != TC_NO_COLUMN && (slot = tc_votes_slot_at(env->votes, i)) != NULL; i++)
        if (slot->has_sequence && slot->sequence == observation->executed.sequence)
            is_confirmed |= compare_slot(env, observation, slot, column);
    if (is_confirmed) {
        commits->confirmed++;
        commits->highest = observation->executed.sequence;
    }
}
