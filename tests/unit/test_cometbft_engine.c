/* Encrypted connections inside the engine. Fake CometBFT nodes shake hands with it over a pair of connections; messages
 * are decoded and sealed again; a traitor's proposal is held until its block is complete; handshakes fail when a script
 * asks for it. */
#include "cometbft_fixture.h"

#include "proxy/base/nodeset.h"
#include "proxy/engine/engine.h"
#include "proxy/wire/cometbft/block.h"
#include "proxy/wire/cometbft/protocol.h"

#define EVENTS_MAX 512

struct world {
    struct tc_cluster cluster;
    struct tc_protocol_env env;
    struct tc_ledger ledger;
    struct tc_handler handler;
    struct tc_engine *e;
    struct tc_arena arena;
    struct node nodes[2]; /* node 0 connects to node 1 */
    uint64_t now_ns;
    bool closed[2];
    /* ---- results ---- */
    char seen[4096];    /* types of the observed messages, separated by spaces */
    char offered[1024]; /* types of the messages passed to the script */
    char broken[256];
    uint32_t links_up, decisions_effective;
    struct tc_op op;     /* runs when the attack begins, if its verb is not 0 */
    bool swap;           /* the script replaces a complete proposal by a conflicting one */
    uint32_t statements; /* of the last proposal passed to the script */
};

static void append(char *list, size_t size, const char *word)
{
    assert_true(strlen(list) + strlen(word) + 2 < size);
    strcat(list, word);
    strcat(list, " ");
}

static int answer(void *self, const struct tc_call *call, struct tc_plan *plan, struct tc_error *err)
{
    struct world *w = self;
    if (call->kind == TC_CALL_BEGIN) {
        tc_nodeset_add(&plan->traitors, 0);
        if (w->op.verb)
            plan->ops[plan->op_count++] = w->op;
    }
    if (call->kind != TC_CALL_MESSAGE)
        return 0;
    append(w->offered, sizeof w->offered, call->message->type);
    if (call->message->statements[0].kind != TC_KIND_PROPOSE)
        return 0;
    w->statements = call->message->statement_count;
    if (!w->swap)
        return 0;
    struct tc_message second, own;
    const int status = tc_cometbft.perturb(&tc_cometbft, &w->env, call->message, 5, false, plan->arena, &second, err);
    if (status)
        return status;
    assert_int_equal(tc_cometbft.sign(&tc_cometbft, &w->env, &second, 0, plan->arena, &own), 0);
    plan->verdict.verb = TC_REPLACE;
    plan->verdict.frames[plan->verdict.frame_count++] = own.frame;
    return 0;
}

/* Towards each node the engine takes the other node's identity. */
static int configure(void *self, struct tc_transport_config *config, struct tc_error *err)
{
    const struct world *w = self;
    memset(config->secret, 5, sizeof config->secret);
    set_identities(config, w->nodes);
    return 0;
}

static void handle_action(struct world *w, const struct tc_action *a)
{
    if (a->kind == TC_ACT_WRITE) {
        struct node *node = &w->nodes[a->conn & 1];
        struct tc_error err = {0};
        int status = tc_secret_receive(&node->secret, a->bytes, &node->wire, &node->plain, &err);
        if (status == 0)
            status =
                tc_mconnection_receive(&node->packets, tc_bytes_slice(&node->plain), &node->out, &node->frames, &err);
        node->plain.len = 0;
        if (status)
            w->closed[a->conn & 1] = true; /* as with a real node, where the end of the connection is the next event */
    } else if (a->kind == TC_ACT_OBSERVE && a->observation->kind == TC_OBS_MESSAGE) {
        append(w->seen, sizeof w->seen, a->observation->message.message->type);
    } else if (a->kind == TC_ACT_OBSERVE && a->observation->kind == TC_OBS_LINK_UP) {
        w->links_up++;
    } else if (a->kind == TC_ACT_OBSERVE && a->observation->kind == TC_OBS_BROKEN) {
        snprintf(w->broken, sizeof w->broken, "%s", a->observation->text);
    } else if (a->kind == TC_ACT_DECISION) {
        w->decisions_effective += a->decision->effective;
    }
}

static void step(struct world *w, struct tc_event event)
{
    struct tc_actions acts;
    event.now_ns = w->now_ns += 1000;
    assert_int_equal(tc_engine_step(w->e, &event, &acts), 0);
    for (size_t i = 0; i < acts.count; i++)
        handle_action(w, &acts.items[i]);
}

/* Passes the nodes' bytes to the engine until none are left. */
static void exchange_with_engine(struct world *w)
{
    for (int i = 0; i < EVENTS_MAX; i++) {
        const uint32_t side = w->nodes[0].wire.len > 0 ? 0 : 1;
        struct tc_bytes wire = w->nodes[side].wire;
        if (wire.len == 0)
            break;
        w->nodes[side].wire = (struct tc_bytes){0};
        step(w, (struct tc_event){.kind = TC_EV_BYTES, .conn = side, .bytes = tc_bytes_slice(&wire)});
        tc_bytes_free(&wire);
    }
    for (uint32_t side = 0; side < 2; side++)
        if (w->closed[side])
            step(w, (struct tc_event){.kind = TC_EV_CLOSED, .conn = side, .reset = true});
}

static void connect_nodes(struct world *w, uint32_t generation)
{
    for (uint32_t side = 0; side < 2; side++) {
        if (generation > 0)
            node_close(&w->nodes[side]);
        node_open(&w->nodes[side], (uint8_t)(side + 1));
        w->closed[side] = false;
    }
    step(w, (struct tc_event){.kind = TC_EV_ACCEPTED, .conn = 0, .from = 0, .to = 1, .generation = generation});
    step(w, (struct tc_event){.kind = TC_EV_DIALLED, .conn = 1});
    exchange_with_engine(w);
}

static struct world *open_world(void)
{
    struct world *w = calloc(1, sizeof *w);
    uint8_t seed[TC_SECRET_SEED_SIZE];
    assert_non_null(w);
    strcpy(w->cluster.id, "test-chain");
    w->cluster.n = 4;
    w->cluster.f = 1;
    w->env = (struct tc_protocol_env){.cluster = &w->cluster, .keys = tc_keyring_new(TC_SCHEME_ED25519)};
    for (uint32_t node = 0; node < 4; node++) {
        tc_keyring_derive_seed(77, node, seed);
        assert_int_equal(tc_keyring_add_secret(w->env.keys, node, seed), 0);
    }
    tc_arena_init(&w->arena, 16u << 20);
    w->ledger.traitors_max = 1;
    w->handler = (struct tc_handler){.self = w, .name = "test", .kinds = ~0u, .calls = ~0u, .call = answer};
    const struct tc_engine_config config = {.protocol = &tc_cometbft,
                                            .env = w->env,
                                            .transport = {&tc_link_transport, w, configure},
                                            .handler = &w->handler,
                                            .ledger = &w->ledger,
                                            .seed = 1,
                                            .observe = true,
                                            .nodes_untold = true};
    w->e = tc_engine_new(&config);
    assert_non_null(w->e);
    return w;
}

static void close_world(struct world *w)
{
    for (int side = 0; side < 2; side++)
        node_close(&w->nodes[side]);
    tc_engine_free(w->e);
    tc_keyring_free(w->env.keys);
    tc_arena_free(&w->arena);
    free(w);
}

static void begin_attack(struct world *w)
{
    step(w, (struct tc_event){.kind = TC_EV_PHASE, .phase = TC_RUN_DURING});
}

/* Sends these frames from `side` in one write. */
static void send_frames(struct world *w, uint32_t side, struct tc_slice frames)
{
    struct tc_bytes packets = {0};
    while (frames.len > 0) {
        const int64_t len = tc_mconnection_frame(frames);
        assert_true(len > 0);
        assert_int_equal(tc_mconnection_send((struct tc_slice){frames.data, (size_t)len}, &packets), 0);
        frames = (struct tc_slice){frames.data + len, frames.len - (size_t)len};
    }
    assert_int_equal(tc_secret_seal(&w->nodes[side].secret, tc_bytes_slice(&packets), &w->nodes[side].wire), 0);
    tc_bytes_free(&packets);
    exchange_with_engine(w);
}

/* ---- messages ---- */

static void *make(struct world *w, const ProtobufCMessageDescriptor *descriptor)
{
    ProtobufCMessage *m = tc_arena_alloc(&w->arena, descriptor->sizeof_message);
    assert_non_null(m);
    protobuf_c_message_init(descriptor, m);
    return m;
}

static Cometbft__Block *block(struct world *w)
{
    Cometbft__Block *b = make(w, &cometbft__block__descriptor);
    b->header = make(w, &cometbft__header__descriptor);
    b->header->version = make(w, b->header->base.descriptor->fields[0].descriptor);
    b->header->chain_id = w->cluster.id;
    b->header->height = 5;
    b->header->time = make(w, &cometbft__timestamp__descriptor);
    b->header->time->seconds = 1700000000;
    b->header->last_block_id = make(w, &cometbft__block_id__descriptor);
    b->header->last_block_id->part_set_header = make(w, &cometbft__part_set_header__descriptor);
    b->data = make(w, &cometbft__data__descriptor);
    b->evidence = make(w, &cometbft__evidence_list__descriptor);
    return b;
}

static struct tc_slice make_part_frame(struct world *w, Cometbft__Part *part)
{
    struct tc_message built;
    struct tc_slice frame;
    assert_int_equal(tc_cometbft_build(&tc_cometbft, "block-part", &w->arena, &built), 0);
    Cometbft__BlockPart *body = built.statements[0].fields.base;
    body->height = 5;
    body->part = part;
    assert_int_equal(tc_cometbft_encode(&tc_cometbft, &built, &w->arena, &frame), 0);
    return frame;
}

/* A proposal of node 0 for height 5, and the single part of its block. */
static void propose(struct world *w, struct tc_slice *proposal, struct tc_slice *part)
{
    struct tc_slice bytes;
    struct tc_message built, own;
    Cometbft__Part *parts;
    size_t count;
    Cometbft__Block *b = block(w);
    assert_int_equal(tc_cometbft_build(&tc_cometbft, "proposal", &w->arena, &built), 0);
    Cometbft__Proposal *body = built.statements[0].fields.base;
    body->type = TC_COMETBFT_PROPOSAL;
    body->height = 5;
    body->pol_round = -1;
    body->timestamp = b->header->time;
    body->block_id = make(w, &cometbft__block_id__descriptor);
    body->block_id->part_set_header = make(w, &cometbft__part_set_header__descriptor);
    body->block_id->hash = (ProtobufCBinaryData){32, tc_arena_alloc(&w->arena, 32)};
    assert_int_equal(tc_cometbft_header_hash(b->header, &w->arena, body->block_id->hash.data), 0);
    assert_int_equal(tc_fields_pack(&b->base, &w->arena, &bytes), 0);
    assert_int_equal(tc_cometbft_block_parts(bytes, &w->arena, &parts, &count, body->block_id->part_set_header), 0);
    assert_int_equal(count, 1);
    built.from = 0;
    assert_int_equal(tc_cometbft_sign(&tc_cometbft, &w->env, &built, 0, &w->arena, &own), 0);
    *proposal = own.frame;
    *part = make_part_frame(w, &parts[0]);
}

static struct tc_slice make_step_frame(struct world *w, int64_t height)
{
    struct tc_message built;
    struct tc_slice frame;
    assert_int_equal(tc_cometbft_build(&tc_cometbft, "new-round-step", &w->arena, &built), 0);
    ((Cometbft__NewRoundStep *)built.statements[0].fields.base)->height = height;
    assert_int_equal(tc_cometbft_encode(&tc_cometbft, &built, &w->arena, &frame), 0);
    return frame;
}

static void connect_and_identify(struct world *w)
{
    connect_nodes(w, 0);
    assert_int_equal(w->links_up, 1);
    for (uint32_t side = 0; side < 2; side++) {
        struct tc_bytes info = node_info(&w->nodes[side]);
        send_frames(w, side, tc_bytes_slice(&info));
        tc_bytes_free(&info);
    }
    for (int side = 0; side < 2; side++) {
        assert_true(w->nodes[side].frames.len > 0); /* the other node's NodeInfo */
        w->nodes[side].frames.len = 0;
    }
}

/* ---- tests ---- */

static void test_messages_are_forwarded(void **state)
{
    struct world *w = open_world();
    connect_and_identify(w);
    const struct tc_slice first = make_step_frame(w, 5);
    send_frames(w, 0, first);
    assert_int_equal(w->nodes[1].frames.len, first.len);
    assert_memory_equal(w->nodes[1].frames.data, first.data, first.len);
    assert_string_equal(w->seen, "node-info node-info new-round-step ");
    assert_string_equal(w->broken, "");
    close_world(w);
}

/* Before the attack, as between correct nodes, no message is held. */
/* Nobody needs to dial it: it dials all others itself. */
static void test_a_node_that_dials_after_its_exit_is_up(void **state)
{
    struct world *w = open_world();
    step(w, (struct tc_event){.kind = TC_EV_NODE_EXIT, .node = 0, .status = -9});
    assert_true(tc_nodeset_has(&tc_engine_faults(w->e)->down, 0));
    connect_nodes(w, 0);
    assert_int_equal(w->links_up, 1);
    assert_false(tc_nodeset_has(&tc_engine_faults(w->e)->down, 0));
    close_world(w);
}

static void test_proposal_is_not_kept_before_the_attack(void **state)
{
    struct world *w = open_world();
    struct tc_slice proposal, part;
    connect_and_identify(w);
    propose(w, &proposal, &part);
    send_frames(w, 0, proposal);
    assert_int_equal(w->nodes[1].frames.len, proposal.len);
    close_world(w);
}

static void test_proposal_waits_for_its_block(void **state)
{
    struct world *w = open_world();
    struct tc_slice proposal, part;
    connect_and_identify(w);
    begin_attack(w);
    w->offered[0] = 0;
    propose(w, &proposal, &part);
    send_frames(w, 0, proposal);
    assert_int_equal(w->nodes[1].frames.len, 0); /* the block is not complete yet */
    send_frames(w, 0, part);
    assert_int_equal(w->nodes[1].frames.len, proposal.len + part.len);
    assert_memory_equal(w->nodes[1].frames.data, proposal.data, proposal.len);
    assert_memory_equal(w->nodes[1].frames.data + proposal.len, part.data, part.len);
    assert_string_equal(w->offered, "proposal "); /* one message to the script */
    assert_int_equal(w->statements, 2);
    close_world(w);
}

static void test_complete_proposal_can_be_replaced(void **state)
{
    struct world *w = open_world();
    struct tc_slice proposal, part;
    struct tc_message m = {.from = 0, .to = 1};
    connect_and_identify(w);
    begin_attack(w);
    w->swap = true;
    propose(w, &proposal, &part);
    send_frames(w, 0, proposal);
    send_frames(w, 0, part);
    assert_int_equal(tc_engine_error(w->e)->code, 0);
    assert_int_equal(tc_cometbft_decode(&tc_cometbft, tc_bytes_slice(&w->nodes[1].frames), &w->arena, &m), 0);
    tc_cometbft_attribute(&tc_cometbft, &w->env, &m);
    assert_string_equal(m.type, "proposal");
    assert_int_equal(m.statement_count, 2);
    assert_int_equal(m.statements[0].signer, 0);
    assert_int_equal(tc_cometbft_verify(&tc_cometbft, &w->env, &m.statements[0]), 0);
    struct tc_message before = {0};
    assert_int_equal(tc_cometbft_decode(&tc_cometbft, proposal, &w->arena, &before), 0);
    assert_memory_not_equal(m.statements[0].value.bytes, before.statements[0].value.bytes, 32);
    assert_int_equal(w->decisions_effective, 1);
    close_world(w);
}

/* The node moves on to the next height, so the block stays incomplete: the held proposal is forwarded unchanged. */
static void test_proposal_without_its_block_is_forwarded(void **state)
{
    struct world *w = open_world();
    struct tc_slice proposal, part;
    connect_and_identify(w);
    begin_attack(w);
    propose(w, &proposal, &part);
    const struct tc_slice later = make_step_frame(w, 6);
    send_frames(w, 0, proposal);
    assert_int_equal(w->nodes[1].frames.len, 0);
    send_frames(w, 0, later);
    assert_int_equal(w->nodes[1].frames.len, proposal.len + later.len);
    assert_memory_equal(w->nodes[1].frames.data, proposal.data, proposal.len);
    close_world(w);
}

static void test_end_of_the_attack_releases_the_proposal(void **state)
{
    struct world *w = open_world();
    struct tc_slice proposal, part;
    connect_and_identify(w);
    begin_attack(w);
    propose(w, &proposal, &part);
    send_frames(w, 0, proposal);
    step(w, (struct tc_event){.kind = TC_EV_PHASE, .phase = TC_RUN_AFTER});
    assert_int_equal(w->nodes[1].frames.len, proposal.len);
    close_world(w);
}

/* The connection to a peer that violates the protocol is closed, with an observation; the run continues, and the peer
 * may connect again. */
static void test_connection_to_a_broken_peer_is_closed(void **state)
{
    struct world *w = open_world();
    uint8_t junk[TC_SECRET_SEALED_SIZE] = {1};
    connect_and_identify(w);
    step(w, (struct tc_event){.kind = TC_EV_BYTES, .conn = 0, .bytes = {junk, sizeof junk}});
    assert_non_null(strstr(w->broken, "does not decrypt"));
    w->broken[0] = 0;
    connect_nodes(w, 1);
    assert_int_equal(w->links_up, 2);
    assert_string_equal(w->broken, "");
    close_world(w);
}

static void break_handshake(enum tc_handshake_fault fault, const char *broken, bool refused)
{
    struct world *w = open_world();
    connect_and_identify(w);
    w->op = (struct tc_op){.verb = TC_HANDSHAKE, .from = 0, .to = 1, .handshake = (uint8_t)fault, .times = 1};
    begin_attack(w);
    assert_int_equal(w->decisions_effective, 0);
    connect_nodes(w, 1);
    assert_int_equal(w->decisions_effective, 1);
    assert_string_equal(w->broken, broken);
    assert_int_equal(w->closed[1], refused); /* the honest node closed the connection */
    assert_int_not_equal(w->nodes[1].secret.state, TC_SECRET_OPEN);
    const uint32_t before = w->links_up;
    w->broken[0] = 0;
    connect_nodes(w, 2); /* the script asked for one failure only */
    assert_int_equal(w->links_up, before + 1);
    assert_string_equal(w->broken, "");
    assert_int_equal(w->nodes[1].secret.state, TC_SECRET_OPEN);
    close_world(w);
}

static void test_handshakes_fail_when_a_script_asks(void **state)
{
    break_handshake(TC_HANDSHAKE_EPHEMERAL_WITHHELD, "the ephemeral key is withheld on purpose", false);
    break_handshake(TC_HANDSHAKE_EPHEMERAL_BAD, "", true);
    break_handshake(TC_HANDSHAKE_AUTH_WITHHELD, "the proof of identity is withheld on purpose", false);
    break_handshake(TC_HANDSHAKE_AUTH_BAD, "", true);
    break_handshake(TC_HANDSHAKE_AUTH_GARBLED, "", true);
}

static void test_invalid_handshake_operations_are_rejected(void **state)
{
    static const struct tc_op ops[] = {
        {.verb = TC_HANDSHAKE, .from = 0, .to = 1, .handshake = TC_HANDSHAKE_HONEST, .times = 1},
        {.verb = TC_HANDSHAKE, .from = 0, .to = 1, .handshake = TC_HANDSHAKE_COUNT, .times = 1},
        {.verb = TC_HANDSHAKE, .from = 0, .to = 1, .handshake = TC_HANDSHAKE_AUTH_BAD, .times = 0},
        {.verb = TC_HANDSHAKE, .from = TC_NODE_NONE, .to = 1, .handshake = TC_HANDSHAKE_AUTH_BAD, .times = 1},
    };
    for (size_t i = 0; i < sizeof ops / sizeof *ops; i++) {
        struct world *w = open_world();
        connect_and_identify(w);
        w->op = ops[i];
        begin_attack(w);
        const struct tc_slice first = make_step_frame(w, 5);
        send_frames(w, 0, first); /* the link still works */
        assert_int_equal(w->nodes[1].frames.len, first.len);
        assert_int_equal(w->decisions_effective, 0);
        close_world(w);
    }
}

/* A transaction of the largest size that CometBFT accepts. */
static void test_large_transactions_are_sent(void **state)
{
    struct world *w = open_world();
    struct tc_message built;
    ProtobufCBinaryData transaction = {.len = 1u << 20, .data = tc_arena_zalloc(&w->arena, 1u << 20)};
    assert_int_equal(tc_cometbft_build(&tc_cometbft, "transactions", &w->arena, &built), 0);
    Cometbft__Txs *body = built.statements[0].fields.base;
    body->txs = &transaction;
    body->n_txs = 1;
    w->op = (struct tc_op){.verb = TC_SEND, .from = 0, .to = 1};
    assert_int_equal(tc_cometbft_encode(&tc_cometbft, &built, &w->arena, &w->op.frame), 0);
    connect_and_identify(w);
    begin_attack(w);
    assert_int_equal(w->nodes[1].frames.len, w->op.frame.len);
    assert_memory_equal(w->nodes[1].frames.data, w->op.frame.data, w->op.frame.len);
    assert_int_equal(w->decisions_effective, 1);
    close_world(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_messages_are_forwarded),
        cmocka_unit_test(test_a_node_that_dials_after_its_exit_is_up),
        cmocka_unit_test(test_proposal_is_not_kept_before_the_attack),
        cmocka_unit_test(test_proposal_waits_for_its_block),
        cmocka_unit_test(test_complete_proposal_can_be_replaced),
        cmocka_unit_test(test_proposal_without_its_block_is_forwarded),
        cmocka_unit_test(test_end_of_the_attack_releases_the_proposal),
        cmocka_unit_test(test_connection_to_a_broken_peer_is_closed),
        cmocka_unit_test(test_handshakes_fail_when_a_script_asks),
        cmocka_unit_test(test_invalid_handshake_operations_are_rejected),
        cmocka_unit_test(test_large_transactions_are_sent),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
