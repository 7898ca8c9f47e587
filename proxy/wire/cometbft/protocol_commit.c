/* The commits in a block-response: that of the previous block, and the block's own if vote extensions are enabled (from
 * v0.38 on).
 *
 * Each commit becomes an embedded certificate. A commit contains height, round and block once, and for each validator
 * only signature and time. The signature covers the validator's precommit, so that vote is reconstructed and embedded
 * in the certificate; oracles then read it like any other vote.
 *
 * Commits in gossiped block parts are ignored: a node that relays a part does not claim that its content is valid.
 *
 * A script finds each certificate in m.statements, followed by its precommits, and changes it through
 * m.fields.block.last_commit. A correct node is blamed if it sends a commit without valid precommits of more than
 * two thirds of the power. */
#include "protocol_parts.h"
#include "proxy/base/nodeset.h"

#include <string.h>

#define COMMIT_VOTES_MAX 256 /* of one commit; longer ones are ignored */
#define FLAG_COMMIT      2u
#define FLAG_NIL         3u

/* A commit of either kind. */
struct commit {
    uint32_t wire_type;
    struct tc_fields fields;
    int64_t height;
    int32_t round;
    Cometbft__BlockID *block_id;
    size_t count;
    Cometbft__CommitSig **plain; /* NULL if `extended` is set */
    Cometbft__ExtendedCommitSig **extended;
};

static struct commit read_commit(Cometbft__Commit *c)
{
    return (struct commit){.wire_type = TC_COMETBFT_TYPE_COMMIT,
                           .fields = {&cometbft__commit__descriptor, c},
                           .height = c->height,
                           .round = c->round,
                           .block_id = c->block_id,
                           .count = c->n_signatures,
                           .plain = c->signatures};
}

static struct commit read_extended_commit(Cometbft__ExtendedCommit *c)
{
    return (struct commit){.wire_type = TC_COMETBFT_TYPE_EXTENDED_COMMIT,
                           .fields = {&cometbft__extended_commit__descriptor, c},
                           .height = c->height,
                           .round = c->round,
                           .block_id = c->block_id,
                           .count = c->n_extended_signatures,
                           .extended = c->extended_signatures};
}

/* The commit in the first block is empty, with height 0. */
static bool is_relevant(const struct commit *c)
{
    return c->height > 0 && c->count <= COMMIT_VOTES_MAX;
}

/* Collects the commits of a message and returns their number. */
static uint32_t collect_commits(const struct tc_statement *first, struct commit out[static 2])
{
    uint32_t count = 0;
    if (!tc_cometbft_is(first, &cometbft__block_response__descriptor))
        return 0;
    const Cometbft__BlockResponse *response = first->fields.base;
    if (response->block && response->block->last_commit) {
        out[count] = read_commit(response->block->last_commit);
        count += is_relevant(&out[count]);
    }
    if (response->ext_commit) {
        out[count] = read_extended_commit(response->ext_commit);
        count += is_relevant(&out[count]);
    }
    return count;
}

uint32_t tc_cometbft_commit_room(const struct tc_statement *first)
{
    struct commit commits[2];
    uint32_t room = 0;
    for (uint32_t i = 0, count = collect_commits(first, commits); i < count; i++)
        room += 1 + (uint32_t)commits[i].count;
    return room;
}

/* Reconstructs a validator's precommit. False: the validator is absent from the commit. */
static bool read_precommit(const struct commit *c, size_t i, Cometbft__Vote *vote)
{
    uint32_t flag;
    cometbft__vote__init(vote);
    if (c->plain) {
        const Cometbft__CommitSig *one = c->plain[i];
        flag = one->block_id_flag;
        vote->timestamp = one->timestamp;
        vote->validator_address = one->validator_address;
        vote->signature = one->signature;
    } else {
        const Cometbft__ExtendedCommitSig *one = c->extended[i];
        flag = one->block_id_flag;
        vote->timestamp = one->timestamp;
        vote->validator_address = one->validator_address;
        vote->signature = one->signature;
        vote->extension = one->extension;
        vote->extension_signature = one->extension_signature;
    }
    vote->type = TC_COMETBFT_PRECOMMIT;
    vote->height = c->height;
    vote->round = c->round;
    vote->validator_index = (int32_t)i;
    vote->block_id = flag == FLAG_COMMIT ? c->block_id : NULL;
    return flag == FLAG_COMMIT || flag == FLAG_NIL;
}

static void read_certificate(struct tc_statement *s, const struct commit *c)
{
    s->fields = c->fields;
    tc_cometbft_read_neutral(s);
    if (!c->block_id || c->block_id->hash.len != TC_VALUE_SIZE)
        return; /* an invalid commit: no vote supports the absent value */
    s->value.state = TC_VALUE_BYTES;
    memcpy(s->value.bytes, c->block_id->hash.data, TC_VALUE_SIZE);
}

static int add_commit(struct tc_message *m, const struct commit *c, struct tc_arena *arena)
{
    const uint16_t index = (uint16_t)m->statement_count;
    Cometbft__Vote *votes = tc_arena_alloc(arena, (c->count + 1) * sizeof *votes);
    if (!votes)
        return TC_ELIMIT;
    struct tc_statement *certificate = &m->statements[m->statement_count++];
    *certificate =
        (struct tc_statement){.origin = TC_ORIGIN_EMBEDDED, .type = (uint8_t)tc_cometbft_row(c->wire_type, 0)};
    read_certificate(certificate, c);
    for (size_t i = 0; i < c->count; i++) {
        if (read_precommit(c, i, &votes[i]))
            tc_cometbft_embed_vote(m, index, &votes[i]);
    }
    return 0;
}

int tc_cometbft_add_commits(struct tc_message *m, struct tc_arena *arena)
{
    struct commit commits[2];
    const uint32_t count = collect_commits(&m->statements[0], commits);
    for (uint32_t i = 0; i < count; i++) {
        const int rc = add_commit(m, &commits[i], arena);
        if (rc != 0)
            return rc;
    }
    return 0;
}

void tc_cometbft_name_signers(struct tc_message *m)
{
    for (uint32_t i = 1; i < m->statement_count; i++) {
        const struct tc_statement *s = &m->statements[i];
        struct tc_statement *certificate = s->parent < i ? &m->statements[s->parent] : NULL;
        if (certificate && certificate->kind == TC_KIND_CERTIFICATE && s->signer != TC_NODE_NONE &&
            s->value.state == TC_VALUE_BYTES)
            tc_nodeset_add(&certificate->signers, s->signer);
    }
}
