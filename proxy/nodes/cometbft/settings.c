/* Reads the settings that a run needs: from config.toml, then from the environment, then from flags, as the node's own
 * reader (viper) does. Like it, ignores the case of keys; Tendermint v0.35 wrote them with hyphens. Syntax that is no
 * TOML is skipped, because the node has accepted the file. */
#include "settings.h"
#include "numbers.h"
#include "proxy/base/bytes.h"
#include "proxy/base/clean.h"
#include "proxy/base/order.h"
#include "proxy/wire/keys/fields_walk.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#define NAME_MAX 64 /* bytes of a key's name with its section, and the NUL */

#define LITERAL(text)                                                                                                  \
    {                                                                                                                  \
        (const uint8_t *)(text), sizeof(text) - 1                                                                      \
    }

enum kind { DURATION = 0, SWITCH, SIZE, TEXT, PATH, COUNT };

/* Values of the keys. A round has three timeouts; v2 has one key for both kinds of votes. */
struct values {
    uint64_t propose, prevote, precommit, vote, commit, interval;
    uint64_t propose_delta, prevote_delta, precommit_delta, vote_delta;
    uint64_t empty_blocks, pex, seed_mode, duplicate_ip, strict_book, outbound, packet;
    struct tc_node_files files;
    struct tc_cometbft_places *places;
    uint64_t in_file;        /* bit i: the file has keys[i] */
    char (*names)[NAME_MAX]; /* of the keys in this node, in lower case and without hyphens */
    size_t decoded;          /* bytes of places->decoded that are used */
};

const struct tc_node_files tc_cometbft_files = {
    .link_key = "config/node_key.json",
    .signing_key = "config/priv_validator_key.json",
    .signing_state = "data/priv_validator_state.json",
    .genesis = "config/genesis.json",
    .address_book = "config/addrbook.json",
    .data = "data",
};

static const struct values defaults = {
    .propose = 3 * TC_SECOND_NS,
    .prevote = TC_SECOND_NS,
    .precommit = TC_SECOND_NS,
    .commit = TC_SECOND_NS,
    .propose_delta = TC_SECOND_NS / 2,
    .prevote_delta = TC_SECOND_NS / 2,
    .precommit_delta = TC_SECOND_NS / 2,
    .empty_blocks = true,
    .pex = true,
    .strict_book = true,
    .outbound = 10,
    .packet = 1024,
};

#define KEY(name, kind, member, is_flag)                                                                               \
    {                                                                                                                  \
        name, kind, is_flag, offsetof(struct values, member)                                                           \
    }
#define PLACE(name, member, is_flag)                                                                                   \
    {                                                                                                                  \
        name, TEXT, is_flag, offsetof(struct tc_cometbft_places, member)                                               \
    }

static const struct key {
    const char *name;
    enum kind kind;
    bool is_flag; /* of the stock program's command `start` */
    size_t offset;
} keys[] = {
    KEY("consensus.timeout_propose", DURATION, propose, false),
    KEY("consensus.timeout_propose_delta", DURATION, propose_delta, false),
    KEY("consensus.timeout_prevote", DURATION, prevote, false),
    KEY("consensus.timeout_prevote_delta", DURATION, prevote_delta, false),
    KEY("consensus.timeout_precommit", DURATION, precommit, false),
    KEY("consensus.timeout_precommit_delta", DURATION, precommit_delta, false),
    KEY("consensus.timeout_vote", DURATION, vote, false),
    KEY("consensus.timeout_vote_delta", DURATION, vote_delta, false),
    KEY("consensus.timeout_commit", DURATION, commit, false),
    KEY("consensus.create_empty_blocks", SWITCH, empty_blocks, true),
    KEY("consensus.create_empty_blocks_interval", DURATION, interval, true),
    KEY("p2p.pex", SWITCH, pex, true),
    KEY("p2p.seed_mode", SWITCH, seed_mode, true),
    KEY("p2p.allow_duplicate_ip", SWITCH, duplicate_ip, false),
    KEY("p2p.addr_book_strict", SWITCH, strict_book, false),
    KEY("p2p.max_num_outbound_peers", COUNT, outbound, false),
    KEY("p2p.addr_book_file", PATH, files.address_book, false),
    KEY("node_key_file", PATH, files.link_key, false),
    KEY("priv_validator_key_file", PATH, files.signing_key, false),
    KEY("priv_validator_state_file", PATH, files.signing_state, false),
    KEY("genesis_file", PATH, files.genesis, false),
    KEY("db_dir", PATH, files.data, true),
    KEY("p2p.max_packet_msg_payload_size", SIZE, packet, false),
    PLACE("p2p.laddr", listen, true),
    PLACE("p2p.external_address", external, true),
    PLACE("p2p.persistent_peers", persistent_peers, true),
    PLACE("p2p.seeds", seeds, true),
    PLACE("p2p.private_peer_ids", private_peers, true),
    PLACE("rpc.laddr", rpc, true),
    PLACE("proxy_app", application, true),
    PLACE("priv_validator_laddr", signer, true),
    PLACE("moniker", moniker, true),
    PLACE("version", version, false),
};

#define KEY_COUNT (sizeof keys / sizeof *keys)
_Static_assert(KEY_COUNT <= 64, "struct values has one bit for each key");

/* ---- values ---- */

static bool is_any_word(struct tc_slice text, const char *const words[static 6])
{
    bool found = false;
    for (size_t i = 0; i < 6; i++)
        found |= tc_slice_is(text, words[i]);
    return found;
}

/* An empty text leaves the default. False: the text is too long. */
static bool set_path(char path[static TC_SETTINGS_PATH_MAX], struct tc_slice text)
{
    if (text.len > 0 && text.len < TC_SETTINGS_PATH_MAX) {
        memcpy(path, text.data, text.len);
        path[text.len] = '\0';
    }
    return text.len < TC_SETTINGS_PATH_MAX;
}

/* False: the node would reject the value; the setting stays as it was. */
static bool set_value(struct values *values, const struct key *key, struct tc_slice text)
{
    static const char *const yes[] = {"true", "True", "TRUE", "t", "T", "1"};
    static const char *const no[] = {"false", "False", "FALSE", "f", "F", "0"};
    uint64_t value = 0;
    bool is_valid = false;
    switch (key->kind) {
    case DURATION:
        is_valid = tc_cometbft_integer(text, &value) || tc_cometbft_duration(text, &value);
        break;
    case SWITCH:
        value = is_any_word(text, yes);
        is_valid = value || is_any_word(text, no);
        break;
    case SIZE:
        is_valid = tc_cometbft_integer(text, &value) && value > 0 && value <= UINT32_MAX;
        break;
    case COUNT:
        is_valid = tc_cometbft_integer(text, &value);
        value = value < UINT32_MAX ? value : UINT32_MAX;
        break;
    case TEXT:
        memcpy((char *)values->places + key->offset, &text, sizeof text);
        return true;
    case PATH:
        return set_path((char *)values + key->offset, text);
    }
    if (is_valid)
        memcpy((char *)values + key->offset, &value, sizeof value);
    return is_valid;
}

/* A name that is too long is cut, and then matches no key. */
static void fold_name(struct tc_slice name, char folded[static NAME_MAX])
{
    memset(folded, 0, NAME_MAX);
    for (size_t i = 0; i < name.len && i + 1 < NAME_MAX; i++)
        folded[i] = (char)(name.data[i] == '-' ? '_' : tolower(name.data[i]));
}

static const struct key *find_key(const struct values *values, struct tc_slice name)
{
    char folded[NAME_MAX];
    fold_name(name, folded);
    for (size_t i = 0; i < KEY_COUNT; i++)
        if (strcmp(folded, values->names[i]) == 0)
            return &keys[i];
    return NULL;
}

/* `renamed` is as tc_protocol.setting_names. */
static int name_keys(struct values *values, const char *renamed, struct tc_error *err)
{
    for (size_t i = 0; i < KEY_COUNT; i++)
        fold_name(tc_slice_of(keys[i].name), values->names[i]);
    for (struct tc_slice lines = tc_slice_of(renamed ? renamed : ""); lines.len > 0;) {
        struct tc_slice own = tc_slice_cut(&lines, '\n');
        const struct tc_slice usual = tc_slice_cut(&own, '=');
        size_t i = 0;
        while (i < KEY_COUNT && !tc_slice_is(usual, keys[i].name))
            i++;
        if (i == KEY_COUNT)
            return tc_error_set(err, TC_EUSAGE,
                                "`config` of the protocol file: expected a setting that turncoat reads, such as "
                                "consensus.timeout_commit, found %.*s",
                                (int)usual.len, (const char *)usual.data);
        fold_name(own, values->names[i]);
    }
    return 0;
}

/* ---- the file ---- */

struct reader {
    struct tc_key_walk walk;
    const uint8_t *begin; /* of the file */
    struct values *values;
    struct tc_error *err;
    int status;
};

/* Lets a text outlast the walk: it points into the file, or to a copy if it had escapes. False: there is no room. */
static bool keep_text(struct values *values, struct tc_slice written, struct tc_slice *text)
{
    const uint8_t *kept = memmem(written.data, written.len, text->data, text->len);
    if (!kept && text->len <= sizeof values->places->decoded - values->decoded) {
        kept = memcpy(values->places->decoded + values->decoded, text->data, text->len);
        values->decoded += text->len;
    }
    text->data = kept;
    return kept != NULL;
}

static void read_value(void *self, const char *path, struct tc_slice text)
{
    static const char *const expected[] = {"a duration like \"1m30s\"",   "true or false",
                                           "a number of bytes",           "a text of at most 16 KiB",
                                           "a path of at most 255 bytes", "a number of peers"};
    struct reader *r = self;
    const struct key *key = find_key(r->values, tc_slice_of(path));
    if (!key || r->status < 0)
        return;
    const struct tc_slice written = tc_slice_trim(r->walk.written);
    const int first = written.len > 0 ? written.data[0] : 0;
    const bool is_single = first != '[' && first != '{';
    if (is_single && first != '"' && first != '\'') /* TOML needs no blank before a comment */
        text = tc_slice_cut(&text, '#');
    r->values->in_file |= UINT64_C(1) << (key - keys);
    if (is_single && keep_text(r->values, written, &text) && set_value(r->values, key, text))
        return;
    unsigned line = 1;
    for (const uint8_t *at = r->begin; at < written.data; at++)
        line += *at == '\n';
    if (is_single)
        r->status = tc_error_set(r->err, TC_EUSAGE, "line %u: %s: expected %s, found %.*s", line, key->name,
                                 expected[key->kind], (int)tc_min(written.len, 64), (const char *)written.data);
    else
        r->status = tc_error_set(r->err, TC_EUSAGE, "line %u: %s: expected one value, found a %s", line, key->name,
                                 first == '{' ? "table" : "list");
}

static int read_file(struct tc_slice text, struct values *values, struct tc_error *err)
{
    const int rc = tc_clean("its text", &text, err);
    if (rc < 0 || text.len == 0)
        return rc;
    uint8_t *room = malloc(2 * text.len);
    if (!room)
        return tc_error_set(err, TC_EMEMORY, "no memory for the settings");
    struct reader r = {.begin = text.data, .values = values, .err = err};
    r.walk = (struct tc_key_walk){.visit = read_value, .self = &r, .scratch = room, .listed = room + text.len};
    tc_key_walk_lines(&r.walk, text);
    free(room);
    return r.status;
}

/* ---- environment and flags ---- */

/* Removes `name` from the beginning of the text, if it stands there as in the name of a variable. */
static bool take_variable_part(struct tc_slice *text, const char *name)
{
    size_t i = 0;
    for (; name[i]; i++)
        if (i == text->len || text->data[i] != (strchr(".-", name[i]) ? '_' : toupper((uint8_t)name[i])))
            return false;
    *text = tc_slice_after(*text, i);
    return true;
}

/* The value of the last variable for this key; empty: none. The stock program also takes CMTP2P_PEX, and prefers it. */
static struct tc_slice find_variable(const struct tc_cometbft_start *start, const char *name)
{
    struct tc_slice usual = {0}, joined = {0};
    for (struct tc_slice row = start->environment; row.len > 0;) {
        struct tc_slice text = tc_slice_cut(&row, '\0');
        if (!take_variable_part(&text, start->program ? start->program : "CMT"))
            continue;
        const bool is_usual = take_variable_part(&text, "_");
        if (take_variable_part(&text, name) && take_variable_part(&text, "="))
            *(is_usual ? &usual : &joined) = text;
    }
    return joined.len > 0 && !start->program ? joined : usual;
}

/* The node looks only for the variables of keys that it knows from the file or as flags. A value that it rejects is
 * ignored here and in flags: the node ends with a message of its own. */
static void read_environment(const struct tc_cometbft_start *start, struct values *values)
{
    for (size_t i = 0; i < KEY_COUNT; i++) {
        const struct tc_slice text = find_variable(start, values->names[i]);
        if (text.len > 0 && (keys[i].is_flag || (values->in_file & UINT64_C(1) << i)))
            (void)set_value(values, &keys[i], text);
    }
}

/* Chains add flags of their own, so any key may be one. A switch takes a value only after =. */
static void read_flags(struct tc_slice row, struct values *values)
{
    while (row.len > 0) {
        struct tc_slice text = tc_slice_cut(&row, '\0');
        const size_t len = text.len;
        const struct tc_slice flag = tc_slice_cut(&text, '=');
        const struct key *key = tc_slice_has_prefix(flag, "--") ? find_key(values, tc_slice_after(flag, 2)) : NULL;
        if (!key)
            continue;
        if (flag.len == len)
            text = key->kind == SWITCH ? tc_slice_of("true") : tc_slice_cut(&row, '\0');
        (void)set_value(values, key, text);
    }
}

/* ---- settings ---- */

static struct tc_settings make_settings(const struct values *v)
{
    const uint64_t votes = v->vote ? 2 * v->vote : v->prevote + v->precommit;
    const uint64_t votes_delta = v->vote ? 2 * v->vote_delta : v->prevote_delta + v->precommit_delta;
    return (struct tc_settings){
        .round_ns = v->propose + votes,
        .round_delta_ns = v->propose_delta + votes_delta,
        .decision_wait_ns = v->commit + v->interval, /* empty blocks are made only after the interval */
        .waits_for_work = !v->empty_blocks && v->interval == 0,
        .finds_peers = v->pex,
        .is_seed = v->seed_mode,
        .refuses_duplicate_ip = !v->duplicate_ip,
        .has_strict_book = v->strict_book,
        .outbound_max = (uint32_t)v->outbound,
        .packet_bytes_max = (uint32_t)v->packet,
        .peer_port = tc_cometbft_port(v->places->listen),
        .rpc_port = tc_cometbft_port(v->places->rpc),
        .signs_remotely = v->places->signer.len > 0,
        .files = v->files,
    };
}

static struct values make_defaults(struct tc_cometbft_places *places)
{
    struct values values = defaults;
    *places = (struct tc_cometbft_places){.listen = LITERAL("tcp://0.0.0.0:26656"),
                                          .rpc = LITERAL("tcp://127.0.0.1:26657"),
                                          .application = LITERAL(TC_COMETBFT_APPLICATION)};
    values.places = places;
    values.files = tc_cometbft_files;
    return values;
}

int tc_cometbft_config_parse(struct tc_slice text, const struct tc_cometbft_start *start, struct tc_settings *settings,
                             struct tc_cometbft_places *places, struct tc_error *err)
{
    struct values values = make_defaults(places);
    char names[KEY_COUNT][NAME_MAX];
    values.names = names;
    int rc = name_keys(&values, start ? start->names : NULL, err);
    if (rc == 0)
        rc = read_file(text, &values, err);
    if (rc < 0)
        return rc;
    if (start) {
        read_environment(start, &values);
        read_flags(start->arguments, &values);
    }
    *settings = make_settings(&values);
    return 0;
}

static int parse_settings(struct tc_slice text, struct tc_settings *settings, struct tc_error *err)
{
    struct tc_cometbft_places places;
    return tc_cometbft_config_parse(text, NULL, settings, &places, err);
}

/* The settings that home.c writes. */
static void make_own_settings(uint64_t view_timeout_ns, struct tc_settings *settings)
{
    struct tc_cometbft_places places;
    struct values values = make_defaults(&places);
    values.propose = view_timeout_ns;
    values.prevote = values.precommit = view_timeout_ns * 3 / 10;
    values.commit = view_timeout_ns / 5;
    values.pex = false;
    values.duplicate_ip = true;
    values.strict_book = false;
    *settings = make_settings(&values);
}

const struct tc_settings_class tc_cometbft_settings = {
    .file = "config/config.toml",
    .parse = parse_settings,
    .started = make_own_settings,
};
