/* Justification: the rules are those of Tendermint (reference/tendermint). How a validator treats its lock depends on
 * its version, which its NodeInfo names.
 *
 * Up to v0.40, CometBFT releases locks more freely than the paper (arXiv:1807.04938). v1.0 does not.
 *
 * 'turncoat help rule' says what is judged, and when. */
#include "protocol.h"
#include "protocol_parts.h"
#include "reference/tendermint/justify.h"

static struct tc_justifier *create(const struct tc_protocol_env *env, tc_breach_fn *sink, void *self)
{
    const struct tc_tendermint_rules rules = {.protocol = env->protocol ? env->protocol : &tc_cometbft,
                                              .is_released = true};
    return tc_tendermint_justify_create(&rules, env, sink, self);
}

/* Up to v0.40 a later majority of prevotes releases a lock; v1.0 follows the paper. */
static enum tc_tendermint_locking find_locking(const Cometbft__NodeInfo *info)
{
    const char first = info->version ? info->version[0] : 0;
    if (first == '0')
        return TC_TENDERMINT_LOCKS_RELEASED;
    return first >= '1' && first <= '9' ? TC_TENDERMINT_LOCKS_PAPER : TC_TENDERMINT_LOCKS_UNKNOWN;
}

static void sent(struct tc_justifier *j, uint16_t replica, const struct tc_message *m)
{
    const struct tc_statement *s = m->statement_count > 0 ? &m->statements[0] : NULL;
    if (s && tc_cometbft_is(s, &cometbft__node_info__descriptor))
        tc_tendermint_justify_locking(j, replica, find_locking(s->fields.base));
    if (s && tc_cometbft_is(s, &cometbft__block_request__descriptor))
        tc_tendermint_justify_asked(j, replica, s->sequence);
    tc_tendermint_justify_sent(j, replica, m);
}

const struct tc_justifier_ops tc_cometbft_justifier = {
    .create = create,
    .sent = sent,
    .delivered = tc_tendermint_justify_delivered,
    .observed = tc_tendermint_justify_observed,
    .set_time = tc_tendermint_justify_set_time,
    .finish = tc_tendermint_justify_finish,
    .counts = tc_tendermint_justify_counts,
    .unexplained = tc_tendermint_justify_unexplained,
    .unjudged = "the powers or keys of the validators are not known, or messages were no longer stored",
    .destroy = tc_tendermint_justify_destroy,
};
