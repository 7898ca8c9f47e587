/* Makes a second proposal. It must name a complete block, so a traitor's proposal is gathered with the following block
 * parts before a script receives it. */
#include "block.h"
#include "fork.h"

#include "proxy/protocol/editor.h"

#include <string.h>

/* The number of block parts of a gathered proposal: statements 1 to this; votes in their evidence follow. */
static uint32_t count_parts(const struct tc_message *m)
{
    uint32_t count = 0;
    while (count + 1 < m->statement_count &&
           tc_cometbft_is(&m->statements[count + 1], &cometbft__block_part__descriptor))
        count++;
    return count;
}

/* ---- gathering ---- */

/* Starts gathering a node's own proposal. Relayed proposals and too large blocks are forwarded at once. */
static enum tc_gather start_gathering(struct tc_gathering *so_far, const struct tc_message *m)
{
    const struct tc_statement *s = m->statements;
    const Cometbft__Proposal *proposal = s->fields.base;
    const Cometbft__PartSetHeader *header = proposal->block_id ? proposal->block_id->part_set_header : NULL;
    if (s->signer != m->from || !header || header->total == 0 || header->total > TC_BLOCK_PARTS_MAX)
        return TC_GATHER_PASS;
    *so_far = (struct tc_gathering){.sequence = s->sequence,
                                    .view = s->view,
                                    .kept = 1,
                                    .wanted = 1 + header->total /* the proposal and its parts */};
    return TC_GATHER_KEEP;
}

enum tc_gather tc_cometbft_gather(const struct tc_protocol *self, struct tc_gathering *so_far,
                                  const struct tc_message *m)
{
    const struct tc_statement *s = m->statement_count > 0 ? &m->statements[0] : NULL;
    const bool proposal = s && tc_cometbft_is(s, &cometbft__proposal__descriptor);
    const bool step = s && tc_cometbft_is(s, &cometbft__new_round_step__descriptor);
    if (so_far->kept == 0)
        return proposal ? start_gathering(so_far, m) : TC_GATHER_PASS;
    /* A fork's other message about this round may offer the missing parts, which then come only on request. */
    const bool is_offer = s && s->type >= tc_cometbft_row_count && s->has_view && s->view == so_far->view &&
                          s->sequence == so_far->sequence;
    if (proposal || (is_offer && !self->ask_for_rest))
        return TC_GATHER_LOSE;
    if (step) { /* the node is in a later round and sends no more parts */
        const bool later =
            s->sequence > so_far->sequence || (s->sequence == so_far->sequence && s->view > so_far->view);
        return later ? TC_GATHER_LOSE : TC_GATHER_PASS;
    }
    if (!s || !tc_cometbft_is(s, &cometbft__block_part__descriptor) || s->sequence != so_far->sequence ||
        s->view != so_far->view)
        return TC_GATHER_PASS;
    return ++so_far->kept == so_far->wanted ? TC_GATHER_WHOLE : TC_GATHER_KEEP;
}

/* ---- the second block ---- */

/* Assembles and decodes the block from the gathered parts. */
static int assemble_block(const struct tc_message *m, struct tc_arena *arena, Cometbft__Block **block)
{
    const uint32_t total = count_parts(m);
    size_t len = 0;
    uint8_t *bytes = tc_arena_alloc(arena, (size_t)total * TC_BLOCK_PART_SIZE + 1);
    if (!bytes)
        return TC_ELIMIT;
    for (uint32_t index = 0; index < total; index++) {
        const Cometbft__Part *found = NULL;
        for (uint32_t i = 1; i <= total; i++) {
            const Cometbft__BlockPart *part = m->statements[i].fields.base;
            if (part->part && part->part->index == index)
                found = part->part;
        }
        if (!found || found->bytes.len > TC_BLOCK_PART_SIZE)
            return TC_EMALFORMED;
        if (found->bytes.len > 0)
            memcpy(bytes + len, found->bytes.data, found->bytes.len);
        len += found->bytes.len;
    }
    ProtobufCMessage *base = NULL;
    const int rc = tc_fields_unpack(&cometbft__block__descriptor, (struct tc_slice){bytes, len}, arena, &base);
    *block = (Cometbft__Block *)(void *)base;
    return rc;
}

/* True if the block has the hash that the proposal names. Otherwise it has unknown fields and must not be changed. */
static bool has_named_hash(const struct tc_statement *s, const Cometbft__Block *block, struct tc_arena *arena)
{
    uint8_t hash[32];
    return s->value.state == TC_VALUE_BYTES && tc_cometbft_header_hash(block->header, arena, hash) == 0 &&
           memcmp(hash, s->value.bytes, sizeof hash) == 0;
}

/* Makes the message of proposal and parts for `block`. */
static int make_proposal(const struct tc_protocol *self, const struct tc_message *like, const Cometbft__Block *block,
                         struct tc_arena *arena, struct tc_message *out)
{
    struct tc_slice bytes;
    size_t count;
    Cometbft__Part *parts;
    Cometbft__BlockID *id = tc_arena_alloc(arena, sizeof *id);
    Cometbft__PartSetHeader *header = tc_arena_alloc(arena, sizeof *header);
    uint8_t *hash = tc_arena_alloc(arena, 32);
    struct tc_fields fields = tc_fields_copy(like->statements[0].fields, arena);
    if (!id || !header || !hash || !fields.base || tc_fields_pack(&block->base, arena, &bytes))
        return TC_ELIMIT;
    ProtobufCMessage *completed = NULL; /* the fork may change the header, too */
    int rc = tc_fork_complete_block(tc_fork_of(self), arena, &bytes);
    if (rc == 0 && tc_fork_of(self))
        rc = tc_fields_unpack(&cometbft__block__descriptor, bytes, arena, &completed);
    if (rc != 0)
        return rc;
    block = completed ? (const Cometbft__Block *)(const void *)completed : block;
    cometbft__block_id__init(id);
    cometbft__part_set_header__init(header);
    if (tc_cometbft_block_parts(bytes, arena, &parts, &count, header) ||
        tc_cometbft_header_hash(block->header, arena, hash))
        return TC_ELIMIT;
    id->hash = (ProtobufCBinaryData){32, hash};
    id->part_set_header = header;
    Cometbft__Proposal *proposal = fields.base;
    proposal->block_id = id;
    struct tc_message m = *like;
    m.statement_count = 1 + (uint32_t)count;
    m.statements = tc_arena_alloc(arena, m.statement_count * sizeof *m.statements);
    Cometbft__BlockPart *block_parts = tc_arena_alloc(arena, count * sizeof *block_parts);
    if (!m.statements || !block_parts)
        return TC_ELIMIT;
    m.statements[0] = like->statements[0];
    m.statements[0].fields = fields;
    for (size_t i = 0; i < count; i++) {
        cometbft__block_part__init(&block_parts[i]);
        block_parts[i].height = proposal->height;
        block_parts[i].round = proposal->round;
        block_parts[i].part = &parts[i];
        m.statements[1 + i] = (struct tc_statement){.fields = {&cometbft__block_part__descriptor, &block_parts[i]}};
    }
    rc = tc_fork_fill(tc_fork_of(self), m.statements, parts, count, arena);
    return rc != 0 ? rc : tc_cometbft_reencode(self, &m, arena, out);
}

/* Finds the block of a gathered proposal. Returns why there is none, or NULL. */
static const char *read_block(const struct tc_message *proposal, struct tc_arena *arena, Cometbft__Block **block)
{
    if (!proposal->decoded || !tc_cometbft_is(&proposal->statements[0], &cometbft__proposal__descriptor))
        return "the message proposes nothing";
    if (count_parts(proposal) == 0)
        return "the block of this proposal is not known: a traitor's own is";
    if (assemble_block(proposal, arena, block) != 0)
        return "the parts of the proposal are no block";
    if (!has_named_hash(&proposal->statements[0], *block, arena))
        return "the block does not hash to what the proposal names";
    return NULL;
}

int tc_cometbft_perturb(const struct tc_protocol *self, const struct tc_protocol_env *env,
                        const struct tc_message *proposal, uint64_t hash, bool omit_requests, struct tc_arena *arena,
                        struct tc_message *out, struct tc_error *err)
{
    Cometbft__Block *block;
    if (!proposal->decoded || !tc_cometbft_is(&proposal->statements[0], &cometbft__proposal__descriptor))
        return tc_error_set(err, TC_EUNSUPPORTED, "a %s proposes nothing", proposal->type);
    const char *why = read_block(proposal, arena, &block);
    if (why)
        return tc_error_set(err, TC_EUNSUPPORTED, "%s", why);
    int rc = tc_cometbft_block_change(block, hash, omit_requests, arena);
    if (rc)
        return tc_error_set(err, rc, "%s",
                            rc == TC_EUNSUPPORTED ? "the block has no transactions to leave out"
                                                  : "the second block does not fit");
    rc = make_proposal(self, proposal, block, arena, out);
    if (rc == TC_ESCRIPT)
        return tc_error_set(err, rc, "%s", self->failure(self));
    return rc ? tc_error_set(err, rc, "the second proposal cannot be encoded") : 0;
}

/* ---- a block that a script changes ---- */

int tc_cometbft_open_block(struct tc_edit *e)
{
    Cometbft__Block *block;
    struct tc_message holder;
    const char *why = read_block(&e->m, e->arena, &block);
    if (why)
        return tc_edit_refuse(e, why);
    int rc = tc_cometbft_build(e->protocol, "block-response", e->arena, &holder);
    if (rc == 0)
        rc = tc_edit_open(e, holder.frame);
    if (rc != 0)
        return rc;
    ((Cometbft__BlockResponse *)e->m.statements[0].fields.base)->block = block;
    return tc_edit_commit(e);
}

/* A hash that the script has changed itself stays as it is. */
static int renew_data_hash(const Cometbft__Block *old, Cometbft__Block *block, struct tc_arena *arena)
{
    uint8_t *root = tc_arena_alloc(arena, 32);
    const ProtobufCBinaryData before = old->header->data_hash, now = block->header->data_hash;
    if (before.len != now.len || (now.len > 0 && memcmp(before.data, now.data, now.len) != 0))
        return 0;
    if (!root)
        return TC_ELIMIT;
    block->header->data_hash = (ProtobufCBinaryData){32, root};
    return tc_cometbft_data_hash(block->data, arena, root);
}

int tc_cometbft_set_block(struct tc_edit *e, const struct tc_message *source)
{
    Cometbft__Block *old;
    struct tc_message made;
    const char *why = read_block(&e->m, e->arena, &old);
    if (why)
        return tc_edit_refuse(e, why);
    if (!tc_cometbft_is(source->statements, &cometbft__block_response__descriptor))
        return tc_edit_refuse(e, "the other message holds no block");
    const Cometbft__BlockResponse *holder = tc_fields_copy(source->statements[0].fields, e->arena).base;
    if (!holder)
        return TC_ELIMIT;
    if (!holder->block || !holder->block->header)
        return tc_edit_refuse(e, "a block without a header has no hash");
    if (renew_data_hash(old, holder->block, e->arena) != 0 ||
        make_proposal(e->protocol, &e->m, holder->block, e->arena, &made) != 0)
        return tc_edit_refuse(e, "the block has no hash, or is too large");
    return tc_edit_open(e, made.frame);
}
