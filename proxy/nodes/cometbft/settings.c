/* Reads the settings that a run needs: from config.toml, then from the environment, then from flags, as the node's own
 * reader (viper) does. Like it, ignores the case of keys; Tendermint v0.35 wrote them with hyphens. Syntax that is no
 * TOML is skipped, because the node has accepted the file. */
#include "settings.h"
#include "numbers.h"
#include "proxy/base/bytes.h"

#include <ctype.h>
#include <string.h>

#define NAME_MAX  64 /* largest name of a section or key */
#define DEPTH_MAX 64 /* of nested lists and tables */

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
    uint64_t in_file; /* bit i: the file has keys[i] */
    size_t decoded;   /* bytes of places->decoded that are used */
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

/* ---- text ---- */

static bool is_blank(uint8_t byte)
{
    return byte == ' ' || byte == '\t' || byte == '\r';
}

static bool is_any_word(struct tc_slice text, const char *const words[static 6])
{
    bool found = false;
    for (size_t i = 0; i < 6; i++)
        found |= tc_slice_is(text, words[i]);
    return found;
}

/* Appends a name in lower case, with underscores for hyphens and without quotation marks. Longer names are cut and then
 * match no key. */
static void append_name(char name[static 2 * NAME_MAX], struct tc_slice text)
{
    size_t len = strlen(name);
    for (size_t i = 0; i < text.len && len + 1 < 2 * NAME_MAX; i++) {
        const uint8_t byte = text.data[i];
        if (byte == '"' || byte == '\'' || is_blank(byte))
            continue;
        name[len++] = byte >= 'A' && byte <= 'Z' ? (char)(byte - 'A' + 'a') : byte == '-' ? '_' : (char)byte;
    }
    name[len] = '\0';
}

/* ---- values ---- */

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

static const struct key *find_key(const char *name)
{
    for (size_t i = 0; i < KEY_COUNT; i++)
        if (strcmp(name, keys[i].name) == 0)
            return &keys[i];
    return NULL;
}

/* ---- the file ---- */

struct reader {
    struct tc_slice rest;
    uint32_t line;
    struct values *values;
    struct tc_error *err;
};

static void advance(struct reader *r, size_t len)
{
    for (; len > 0 && r->rest.len > 0; len--) {
        r->line += r->rest.data[0] == '\n';
        r->rest = tc_slice_after(r->rest, 1);
    }
}

static bool take(struct reader *r, const char *word)
{
    const bool found = tc_slice_has_prefix(r->rest, word);
    advance(r, found ? strlen(word) : 0);
    return found;
}

static bool is_at_any(const struct reader *r, const char *bytes)
{
    return r->rest.len > 0 && r->rest.data[0] != '\0' && strchr(bytes, r->rest.data[0]);
}

/* Takes the text before the next of these bytes. */
static struct tc_slice take_until(struct reader *r, const char *ends)
{
    const struct tc_slice begin = r->rest;
    while (r->rest.len > 0 && !is_at_any(r, ends))
        advance(r, 1);
    return tc_slice_trim((struct tc_slice){begin.data, begin.len - r->rest.len});
}

/* Skips what stands between values: blanks, line breaks, commas and comments. False: the text has ended. */
static bool skip_gaps(struct reader *r)
{
    while (is_at_any(r, " \t\r\n,#"))
        if (take(r, "#"))
            take_until(r, "\n");
        else
            advance(r, 1);
    return r->rest.len > 0;
}

/* Takes a string of any of the four kinds. Returns what stands between its quotation marks. */
static struct tc_slice take_string(struct reader *r)
{
    const bool has_escapes = tc_slice_has_prefix(r->rest, "\"");
    const char *const three = has_escapes ? "\"\"\"" : "'''";
    const bool is_long = tc_slice_has_prefix(r->rest, three);
    const char *const marks = is_long ? three : three + 2;
    take(r, marks);
    if (is_long && !take(r, "\r\n"))
        take(r, "\n");
    const struct tc_slice begin = r->rest;
    while (r->rest.len > 0 && !tc_slice_has_prefix(r->rest, marks) && (is_long || !is_at_any(r, "\n")))
        advance(r, has_escapes && is_at_any(r, "\\") ? 2 : 1);
    const struct tc_slice text = {begin.data, begin.len - r->rest.len};
    while (is_at_any(r, three)) /* the text may end with marks of its own */
        advance(r, 1);
    return text;
}

/* Takes a name, parts of which may be strings, and appends it to `name`. */
static void take_name(struct reader *r, char name[static 2 * NAME_MAX])
{
    append_name(name, take_until(r, "\"'=]}#\n"));
    while (is_at_any(r, "\"'")) {
        append_name(name, take_string(r));
        append_name(name, take_until(r, "\"'=]}#\n"));
    }
}

/* Joins the lines of a string that end with a backslash. False: it has another escape, which no address needs, or there
 * is no room. */
static bool join_lines(struct values *values, struct tc_slice *text)
{
    struct reader r = {.rest = *text};
    uint8_t *const room = values->places->decoded;
    const size_t begin = values->decoded;
    while (r.rest.len > 0) {
        if (take(&r, "\\") && !is_at_any(&r, " \t\r\n"))
            return false;
        while (is_at_any(&r, " \t\r\n"))
            advance(&r, 1);
        for (; r.rest.len > 0 && !is_at_any(&r, "\\"); advance(&r, 1)) {
            if (values->decoded == sizeof values->places->decoded)
                return false;
            room[values->decoded++] = r.rest.data[0];
        }
    }
    *text = (struct tc_slice){room + begin, values->decoded - begin};
    return true;
}

static int read_scalar(struct reader *r, const char *name)
{
    static const char *const expected[] = {"a duration like \"1m30s\"",
                                           "true or false",
                                           "a number of bytes",
                                           "a text of at most 16 KiB without escapes",
                                           "a path of at most 255 bytes without escapes",
                                           "a number of peers"};
    const struct reader before = *r;
    struct tc_slice text = is_at_any(r, "\"'") ? take_string(r) : take_until(r, ",]}#\n");
    const struct tc_slice written = tc_slice_trim((struct tc_slice){before.rest.data, before.rest.len - r->rest.len});
    const struct key *key = find_key(name);
    if (!key)
        return 0;
    r->values->in_file |= UINT64_C(1) << (key - keys);
    const bool has_escapes = tc_slice_has_prefix(written, "\"") && text.len > 0 && memchr(text.data, '\\', text.len);
    if ((!has_escapes || join_lines(r->values, &text)) && set_value(r->values, key, text))
        return 0;
    return tc_error_set(r->err, TC_EUSAGE, "line %u: %s: expected %s, found %.*s", before.line, name,
                        expected[key->kind], (int)(written.len < 64 ? written.len : 64), (const char *)written.data);
}

static int read_entry(struct reader *r, const char *table, uint32_t depth);

/* What stands in a list matches no key. */
static int read_value(struct reader *r, const char *name, uint32_t depth)
{
    int rc = 0;
    const bool is_table = take(r, "{");
    if (!is_table && !take(r, "["))
        return read_scalar(r, name);
    if (find_key(name))
        return tc_error_set(r->err, TC_EUSAGE, "line %u: %s: expected one value, found a %s", r->line, name,
                            is_table ? "table" : "list");
    if (depth == DEPTH_MAX)
        return tc_error_set(r->err, TC_EUSAGE, "line %u: expected at most %d nested values", r->line, DEPTH_MAX);
    while (rc == 0 && skip_gaps(r) && !is_at_any(r, "]}"))
        rc = is_table ? read_entry(r, name, depth + 1) : read_value(r, "[", depth + 1);
    advance(r, 1);
    return rc;
}

/* Reads `key = value` of a table; "": the file's own. */
static int read_entry(struct reader *r, const char *table, uint32_t depth)
{
    char name[2 * NAME_MAX] = "";
    append_name(name, tc_slice_of(table));
    append_name(name, (struct tc_slice){(const uint8_t *)".", *table != '\0'});
    take_name(r, name);
    if (!take(r, "="))
        return 0;
    while (is_at_any(r, " \t"))
        advance(r, 1);
    return read_value(r, name, depth);
}

static int read_file(struct tc_slice text, struct values *values, struct tc_error *err)
{
    struct reader r = {text, 1, values, err};
    char table[2 * NAME_MAX] = "";
    int rc = 0;
    take(&r, "\xef\xbb\xbf"); /* a byte-order mark */
    while (rc == 0 && skip_gaps(&r)) {
        if (take(&r, "[")) {
            table[0] = '\0';
            take_name(&r, table); /* that of a list of tables keeps its second [, and matches no key */
        } else {
            rc = read_entry(&r, table, 0);
        }
        take_until(&r, "\n");
    }
    return rc;
}

/* ---- environment and flags ---- */

static struct tc_slice take_text(struct tc_slice *row)
{
    const uint8_t *end = row->len ? memchr(row->data, '\0', row->len) : NULL;
    const struct tc_slice text = {row->data, end ? (size_t)(end - row->data) : row->len};
    if (row->len > 0)
        *row = tc_slice_after(*row, text.len + (end != NULL));
    return text;
}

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
static struct tc_slice find_variable(const struct tc_cometbft_start *start, const struct key *key)
{
    struct tc_slice usual = {0}, joined = {0};
    for (struct tc_slice row = start->environment; row.len > 0;) {
        struct tc_slice text = take_text(&row);
        if (!take_variable_part(&text, start->program ? start->program : "CMT"))
            continue;
        const bool is_usual = take_variable_part(&text, "_");
        if (take_variable_part(&text, key->name) && take_variable_part(&text, "="))
            *(is_usual ? &usual : &joined) = text;
    }
    return joined.len > 0 && !start->program ? joined : usual;
}

/* The node looks only for the variables of keys that it knows from the file or as flags. A value that it rejects is
 * ignored here and in flags: the node ends with a message of its own. */
static void read_environment(const struct tc_cometbft_start *start, struct values *values)
{
    for (size_t i = 0; i < KEY_COUNT; i++) {
        const struct tc_slice text = find_variable(start, &keys[i]);
        if (text.len > 0 && (keys[i].is_flag || (values->in_file & UINT64_C(1) << i)))
            (void)set_value(values, &keys[i], text);
    }
}

/* Chains add flags of their own, so any key may be one. A switch takes a value only after =. */
static void read_flags(struct tc_slice row, struct values *values)
{
    while (row.len > 0) {
        char name[2 * NAME_MAX] = "";
        struct reader r = {.rest = take_text(&row)};
        if (take(&r, "--"))
            append_name(name, take_until(&r, "="));
        const struct key *key = find_key(name);
        if (!key)
            continue;
        if (!take(&r, "="))
            r.rest = key->kind == SWITCH ? (struct tc_slice)LITERAL("true") : take_text(&row);
        (void)set_value(values, key, r.rest);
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
    const int rc = read_file(text, &values, err);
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
