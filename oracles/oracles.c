/* The table of oracles, in the order of reports. A new oracle needs its line here. */
#include "oracles/facts/oracles.h"

const struct tc_oracle_class *const tc_oracle_classes[] = {
    &tc_oracle_agreement,
    &tc_oracle_total_order,
    &tc_oracle_justification,
    &tc_oracle_lock,
    &tc_oracle_certificate_validity,
    &tc_oracle_certificate_uniqueness,
    &tc_oracle_equivocation,
    &tc_oracle_evidence,
    &tc_oracle_accountability,
    &tc_oracle_view_monotonicity,
    &tc_oracle_client_validity,
    &tc_oracle_exactly_once,
    &tc_oracle_linearizability,
    &tc_oracle_consistency,
    &tc_oracle_durability,
    &tc_oracle_state_digest,
    &tc_oracle_block_time,
    &tc_oracle_bounded_recovery,
    &tc_oracle_replica_progress,
    &tc_oracle_client_progress,
    &tc_oracle_inclusion,
    &tc_oracle_reconnection,
    &tc_oracle_starvation,
    &tc_oracle_slowdown,
    &tc_oracle_livelock,
    &tc_oracle_participation,
    &tc_oracle_message_cost,
    &tc_oracle_performance,
    &tc_oracle_chain_quality,
    &tc_oracle_crashes,
    &tc_oracle_memory,
    &tc_oracle_growth,
    &tc_oracle_bad_signatures,
    &tc_oracle_checks,
    NULL,
};

const struct tc_oracle_class *tc_oracle_at(const struct tc_protocol *protocol, size_t index)
{
    const size_t built_in = sizeof tc_oracle_classes / sizeof(const struct tc_oracle_class *) - 1;
    const struct tc_own_oracles *own = protocol ? protocol->own_oracles : NULL;
    if (index < built_in)
        return tc_oracle_classes[index];
    return own && index - built_in < own->count ? own->classes[index - built_in] : NULL;
}
