/* Checks the certificates that messages must contain (PODC'19, algorithms 1 to 3). A proposal: the certificate of its
 * parent and, unless that is of the previous view, a timeout certificate for its own view. An announcement: the
 * certificate of the previous phase. A new-view message: only valid certificates. */
#include "justify_parts.h"
#include "proxy/base/random.h"

/* Whether the signature is valid; it counts as valid if the key is missing. */
static bool is_genuine(const struct tc_justifier *j, const struct tc_statement *s)
{
    const int rc = tc_envelope_verify(j->protocol, &j->env, s);
    return rc == 0 || rc == TC_EKEY;
}

struct justify_set tc_hotstuff_justify_signers(struct tc_justifier *j, const struct tc_message *m, uint32_t index)
{
    struct justify_set good = {{0}};
    struct tc_ballot_key key;
    const Hotstuff__Certificate *certificate = m->statements[index].fields.base;
    if (index == 0 || !justify_key_of(&m->statements[index], certificate->type, &key) ||
        !tc_hotstuff_is_vote(certificate->type))
        return good;
    const struct tc_ballot *ballot = justify_find(j, &key);
    for (uint32_t i = index + 1; i < m->statement_count && m->statements[i].parent == index; i++) {
        const struct tc_statement *s = &m->statements[i];
        if (s->kind != TC_KIND_VOTE || s->signer >= j->n || justify_has(&good, s->signer))
            continue;
        if ((ballot && justify_has(&ballot->sent, s->signer)) || is_genuine(j, s))
            justify_add(&good, s->signer);
    }
    return good;
}

/* The signers of the valid shares in the index-th statement, a timeout certificate. */
static struct justify_set find_shares(const struct tc_justifier *j, const struct tc_message *m, uint32_t index)
{
    struct justify_set good = {{0}};
    for (uint32_t i = index + 1; i < m->statement_count && m->statements[i].parent == index; i++) {
        const struct tc_statement *s = &m->statements[i];
        if (s->signer < j->n && !justify_has(&good, s->signer) && is_genuine(j, s))
            justify_add(&good, s->signer);
    }
    return good;
}

static bool is_timeout(const struct tc_justifier *j, const struct tc_statement *s)
{
    return s->parent == 0 && j->protocol->rows[s->type].wire_type == TC_HOTSTUFF_TYPE_TIMEOUT_CERTIFICATE;
}

/* Index of the message's certificate, or 0. */
static uint32_t find_certificate(const struct tc_message *m)
{
    for (uint32_t i = 1; i < m->statement_count; i++)
        if (m->statements[i].kind == TC_KIND_CERTIFICATE && m->statements[i].parent == 0)
            return i;
    return 0;
}

static struct justify_flaw make_flaw(const char *why)
{
    return (struct justify_flaw){.why = why};
}

static struct justify_flaw check_quorum(const struct tc_justifier *j, const char *what, struct justify_set signers)
{
    return justify_count(&signers) >= j->quorum ? make_flaw(NULL) : (struct justify_flaw){what, true, signers};
}

static struct justify_flaw check_timeout(const struct tc_justifier *j, const struct tc_message *m, uint64_t view)
{
    for (uint32_t i = 1; i < m->statement_count; i++)
        if (is_timeout(j, &m->statements[i]) && m->statements[i].view == view)
            return check_quorum(j, "its timeout certificate", find_shares(j, m, i));
    return make_flaw("its certificate is not of the view before, and it has no timeout certificate for its view");
}

static struct justify_flaw check_proposal(struct tc_justifier *j, const struct tc_message *m)
{
    static const uint8_t genesis[TC_VALUE_SIZE];
    const struct tc_statement *s = m->statements;
    const Hotstuff__Proposal *body = s->fields.base;
    const Hotstuff__Certificate *justify = body->justify;
    const bool from_genesis = !justify || (justify->view == 0 && justify->n_signers == 0);
    const uint32_t first = j->chained ? HOTSTUFF__TYPE__GENERIC_VOTE : HOTSTUFF__TYPE__PREPARE_VOTE;
    const uint8_t *parent = genesis;
    uint64_t view = 0, sequence = 0;
    if (!from_genesis) {
        if (justify->type != first || justify->digest.len != TC_VALUE_SIZE)
            return make_flaw("its certificate is not one of first votes");
        parent = justify->digest.data;
        view = justify->view;
        sequence = justify->sequence;
    }
    if (body->parent.len != TC_VALUE_SIZE || !justify_same(body->parent.data, parent) ||
        body->sequence != sequence + 1 || body->view <= view)
        return make_flaw("its certificate is not its parent's");
    struct justify_flaw flaw = make_flaw(NULL);
    if (!from_genesis)
        flaw = check_quorum(j, "its certificate", tc_hotstuff_justify_signers(j, m, find_certificate(m)));
    return flaw.why || view + 1 == body->view ? flaw : check_timeout(j, m, body->view);
}

static struct justify_flaw check_announcement(struct tc_justifier *j, const struct tc_message *m)
{
    const struct tc_statement *s = m->statements;
    const uint32_t index = find_certificate(m);
    const uint32_t wanted =
        j->protocol->rows[s->type].wire_type - HOTSTUFF__TYPE__PRE_COMMIT + HOTSTUFF__TYPE__PREPARE_VOTE;
    if (index == 0 || ((const Hotstuff__Certificate *)m->statements[index].fields.base)->type != wanted)
        return make_flaw("it carries no certificate of the votes of the phase before");
    const struct tc_statement *carried = &m->statements[index];
    if (carried->view != s->view || carried->sequence != s->sequence || carried->value.state != s->value.state ||
        !justify_same(carried->value.bytes, s->value.bytes))
        return make_flaw("its certificate is another block's");
    return check_quorum(j, "its certificate", tc_hotstuff_justify_signers(j, m, index));
}

static struct justify_flaw check_new_view(struct tc_justifier *j, const struct tc_message *m)
{
    struct justify_flaw flaw = make_flaw(NULL);
    for (uint32_t i = 1; i < m->statement_count && !flaw.why; i++) {
        const struct tc_statement *s = &m->statements[i];
        if (s->kind == TC_KIND_CERTIFICATE && s->parent == 0)
            flaw = check_quorum(j, "a certificate in it", tc_hotstuff_justify_signers(j, m, i));
        else if (is_timeout(j, s))
            flaw = check_quorum(j, "its timeout certificate", find_shares(j, m, i));
    }
    return flaw;
}

static struct justify_flaw check_certificates(struct tc_justifier *j, const struct tc_message *m)
{
    const void *descriptor = m->statements[0].fields.descriptor;
    if (descriptor == (const void *)&hotstuff__proposal__descriptor)
        return check_proposal(j, m);
    if (descriptor == (const void *)&hotstuff__announcement__descriptor)
        return check_announcement(j, m);
    if (descriptor == (const void *)&hotstuff__new_view__descriptor)
        return check_new_view(j, m);
    return make_flaw(NULL);
}

const struct justify_flaw *tc_hotstuff_justify_carried(struct tc_justifier *j, const struct tc_message *m)
{
    const struct tc_statement *s = m->statements;
    const uint64_t key = tc_random_fold_bytes(s->type + UINT64_C(1), s->body) | 1;
    struct justify_carried *known = &j->carried[(key >> 8) & (JUSTIFY_CARRIED - 1)];
    if (known->key != key) {
        known->flaw = check_certificates(j, m);
        known->key = key;
    }
    return &known->flaw;
}
