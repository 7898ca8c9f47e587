/* Parses log lines of CometBFT. From v0.34 to v1.0 the messages differ only in the case of their first letter, so case
 * is ignored; v0.40 adds blocks that are fetched while the node votes ("ingested verified block"). */
#include "lines.h"

#include "reference/node/lines.h"
#include "reference/node/lines_log.h"
#include "rpc_parts.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define REASON_MAX 4096
#define WORDS_MAX  512

/* The parsed parts of a line. */
struct entry {
    struct tc_log_line line;
    char height[24], hash[80], reason[REASON_MAX];
};

/* Reads a decision. Cosmos SDK v0.46 and v0.47 print "hash={}": without the hash, the height cannot be compared. */
static int read_execution(const struct entry *entry, struct tc_observation *out)
{
    char *end;
    const uint64_t height = strtoull(entry->height, &end, 10);
    if (entry->height[0] == '-' || *end || height == 0 || height > INT64_MAX)
        return TC_EUNSUPPORTED;
    if (strcmp(entry->hash, "{}") == 0)
        return TC_LINE_NO_VALUE;
    out->kind = TC_OBS_EXECUTED;
    out->executed.sequence = height;
    out->executed.origin = TC_EXEC_EXECUTED;
    out->executed.value = tc_rpc_hash(entry->hash + (strncasecmp(entry->hash, "0x", 2) == 0 ? 2 : 0));
    return out->executed.value.state == TC_VALUE_BYTES ? 0 : TC_EUNSUPPORTED;
}

/* Makes the text "CONSENSUS FAILURE!!!: reason". If the reason is cut, it still names a full disk, which it may do
 * last. */
static int read_failure(enum tc_observation_kind kind, const struct entry *entry, struct tc_arena *arena,
                        struct tc_observation *out)
{
    char *text = tc_arena_alloc(arena, WORDS_MAX);
    if (!text)
        return TC_EUNSUPPORTED;
    const char *reason = entry->reason, *disk = strcasestr(reason, "no space left on device");
    if (disk && disk - reason > WORDS_MAX / 2 - 32)
        reason = disk;
    snprintf(text, WORDS_MAX, "%.*s%s%.*s", WORDS_MAX / 2 - 1, entry->line.message, *reason ? ": " : "",
             WORDS_MAX / 2 - 4, reason);
    out->kind = kind;
    out->text = text;
    return 0;
}

/* A node rejects invalid messages of a peer by a panic that it always catches: the peer is at fault. */
static bool is_refusal(const char *reason)
{
    static const char *const refusals[] = {"rejected msg on", "unmarshaling message", "unwrapping message",
                                           "Unknown channel"};
    for (size_t i = 0; i < sizeof refusals / sizeof *refusals; i++)
        if (strcasestr(reason, refusals[i]))
            return true;
    return false;
}

/* Caught panics are logged as errors. A panic in a peer's handshake is logged as the reason of its rejection.
 * "recovered in runTx" is how a Cosmos SDK application rejects a transaction, for example one that is out of gas. */
static bool is_caught_panic(const struct entry *entry)
{
    if (is_refusal(entry->reason) || strcasestr(entry->line.message, "recovered in runTx"))
        return false;
    if (strcasestr(entry->line.message, "rejected"))
        return strstr(entry->reason, "recovered from panic") != NULL;
    const char level = entry->line.level;
    return (!level || level == 'E' || level == 'F' || level == 'P') && strcasestr(entry->line.message, "panic");
}

static bool has_prefix(const char *text, const char *beginning)
{
    return strncasecmp(text, beginning, strlen(beginning)) == 0;
}

static int read_message(const struct entry *entry, struct tc_arena *arena, struct tc_observation *out)
{
    const char *message = entry->line.message;
    if (entry->line.is_bare)
        return message[0] ? read_failure(TC_OBS_HALTED, entry, arena, out) : TC_EUNSUPPORTED;
    if (has_prefix(message, "finalizing commit of block"))
        return read_execution(entry, out);
    if (has_prefix(message, "CONSENSUS FAILURE"))
        return read_failure(TC_OBS_HALTED, entry, arena, out);
    if (has_prefix(message, "SwitchToConsensus") || has_prefix(message, "ABCI Handshake App Info") ||
        has_prefix(message, "ingested verified block"))
        return TC_LINE_FETCHED;
    return is_caught_panic(entry) ? read_failure(TC_OBS_PANICKED, entry, arena, out) : TC_LINE_KNOWN;
}

static bool contains(struct tc_slice line, const char *text, size_t len)
{
    return memmem(line.data, line.len, text, len) != NULL;
}

/* Searches for the relevant messages before parsing, which takes ten times as long and is not needed for most lines.
 * The first letter is left out, because its case depends on the version. */
static bool may_be_relevant(struct tc_slice line)
{
    static const char *const parts[] = {
        "inalizing commit of block", "ONSENSUS FAILURE",       "anic",        "witchToConsensus",
        "BCI Handshake App Info",    "ngested verified block", "atal error: "};
    for (size_t i = 0; i < sizeof parts / sizeof *parts; i++)
        if (contains(line, parts[i], strlen(parts[i])))
            return true;
    return false;
}

/* Every line of CometBFT names a module: module=state, "module":"state", or with the quotes escaped. */
static bool is_cometbft(struct tc_slice line)
{
    return contains(line, "module=", 7) || contains(line, "\"module\":", 9) || contains(line, "\\\"module\\\":", 11);
}

int tc_cometbft_line_parse(struct tc_slice line, struct tc_arena *arena, struct tc_observation *out,
                           struct tc_error *err)
{
    struct entry entry;
    char panic[REASON_MAX], error[REASON_MAX];
    const struct tc_log_field fields[] = {{"height", entry.height, sizeof entry.height},
                                          {"hash", entry.hash, sizeof entry.hash},
                                          {"err", entry.reason, sizeof entry.reason},
                                          {"panic", panic, sizeof panic},
                                          {"error", error, sizeof error}};
    *out = (struct tc_observation){.node = TC_NODE_NONE, .peer = TC_NODE_NONE, .text = ""};
    if (!may_be_relevant(line))
        return is_cometbft(line) ? TC_LINE_KNOWN : TC_EUNSUPPORTED;
    const int rc = tc_log_line_read(line, &entry.line, fields, sizeof fields / sizeof *fields, err);
    if (rc < 0)
        return rc;
    if (!entry.reason[0])
        memcpy(entry.reason, panic[0] ? panic : error, sizeof entry.reason);
    return read_message(&entry, arena, out);
}
