#include "names.h"

#include "characters.h"
#include "order.h"
#include "words.h"

#include <stdio.h>
#include <string.h>

#define LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"

static const char *const kinds[TC_KIND_COUNT] = {
    "other", "request", "propose", "vote", "certificate", "new_view", "view_change", "checkpoint", "reply", "sync",
};
static const char *const phases[TC_PHASE_OWN] = {"", "prepare", "precommit", "commit", "decide", "prevote"};
static const char *const hows[TC_HOW_COUNT] = {"",       "all",      "suffix",  "torn",  "truncate", "flip",
                                               "blocks", "snapshot", "queries", "exact", "off"};
static const char *const observations[TC_OBS_COUNT] = {
    "message",   "executed", "view",      "stable",      "requested",    "replied",  "complaint", "node_up",
    "node_exit", "link_up",  "link_down", "spliced",     "overflow",     "phase",    "faults",    "note",
    "halted",    "broken",   "accused",   "member",      "unread",       "panicked", "bypass",    "check",
    "history",   "fact",     "disk",      "transaction", "outage_event", "clock",    "undecoded",
};
static const char *const outcomes[TC_OUTCOME_COUNT] = {"shown", "open", "broken"};
static const char *const run_phases[TC_RUN_PHASE_COUNT] = {"before", "during", "after", "ended"};
static const char *const origins[] = {"executed", "replayed", "transferred", "tentative"};

static const char *find_name(const char *const *words, size_t count, size_t index)
{
    return index < count && words[index] ? words[index] : "?";
}

const char *tc_kind_name(enum tc_kind kind)
{
    return find_name(kinds, TC_KIND_COUNT, (size_t)kind);
}

const char *tc_phase_name(enum tc_phase phase)
{
    return find_name(phases, TC_PHASE_OWN, (size_t)phase);
}

const char *tc_verb_name(enum tc_verb verb)
{
    return verb < TC_VERB_COUNT ? tc_action_name(verb) : "?";
}

const char *tc_how_name(enum tc_how how)
{
    return find_name(hows, TC_HOW_COUNT, (size_t)how);
}

int tc_how_parse(enum tc_verb verb, const char *word)
{
    static const enum tc_verb owners[TC_HOW_COUNT] = {
        [TC_HOW_ALL] = TC_POWER_OFF,    [TC_HOW_SUFFIX] = TC_POWER_OFF, [TC_HOW_TORN] = TC_POWER_OFF,
        [TC_HOW_TRUNCATE] = TC_DAMAGE,  [TC_HOW_FLIP] = TC_DAMAGE,      [TC_HOW_BLOCKS] = TC_JOIN,
        [TC_HOW_SNAPSHOT] = TC_JOIN,    [TC_HOW_QUERIES] = TC_BURST,    [TC_HOW_EXACT] = TC_OUTAGE,
        [TC_HOW_OFF] = TC_WATCH_WRITES,
    };
    const int how = TC_FIND_WORD(hows, TC_HOW_COUNT, word);
    return how <= TC_HOW_ANY || owners[how] == verb ? how : -1;
}

const char *tc_disk_call_name(enum tc_disk_call call)
{
    static const char *const names[TC_DISK_CALL_COUNT] = {"",         "write",  "sync",  "create",
                                                          "truncate", "rename", "remove"};
    return find_name(names, TC_DISK_CALL_COUNT, (size_t)call);
}

const char *tc_outage_event_name(enum tc_outage_event event)
{
    static const char *const names[TC_OUTAGE_EVENT_COUNT] = {"began", "ended", "back", "lost", "unused", "decided"};
    return find_name(names, TC_OUTAGE_EVENT_COUNT, (size_t)event);
}

const char *tc_observation_name(enum tc_observation_kind kind)
{
    return find_name(observations, TC_OBS_COUNT, (size_t)kind);
}

const char *tc_run_phase_name(enum tc_run_phase phase)
{
    return find_name(run_phases, TC_RUN_PHASE_COUNT, (size_t)phase);
}

const char *tc_execution_origin_name(enum tc_execution_origin origin)
{
    return find_name(origins, sizeof origins / sizeof *origins, (size_t)origin);
}

int tc_kind_parse(const char *word)
{
    return TC_FIND_WORD(kinds, TC_KIND_COUNT, word);
}

int tc_phase_parse(const char *word)
{
    return TC_FIND_WORD(phases, TC_PHASE_OWN, word);
}

bool tc_is_replica_name(const char *name)
{
    const size_t len = name ? strspn(name, LETTERS "0123456789._-") : 0;
    if (len == 0 || len >= TC_NAME_MAX || name[len] || strcspn(name, LETTERS) == len)
        return false;
    const bool is_client = name[0] == 'c' && len > 1 && strspn(name + 1, "0123456789") == len - 1;
    return !is_client;
}

const char *tc_node_name(uint32_t node, char buffer[static 8])
{
    if (node >= TC_NODES_MAX)
        snprintf(buffer, 8, "-");
    else if (node >= TC_CLIENT_FIRST)
        snprintf(buffer, 8, "c%u", (unsigned)(node - TC_CLIENT_FIRST) & 0xffu);
    else
        snprintf(buffer, 8, "%u", (unsigned)node & 0xffu);
    return buffer;
}

const char *tc_value_brief(const struct tc_value *value, char buffer[static TC_VALUE_BRIEF_MAX])
{
    const uint8_t *bytes = value->bytes;
    size_t len = TC_VALUE_SIZE, printable = 0;
    char digits[65];
    while (len > 0 && bytes[len - 1] == 0)
        len--;
    while (printable < len && bytes[printable] >= ' ' && bytes[printable] <= '~' && bytes[printable] != '"')
        printable++;
    if (value->state != TC_VALUE_BYTES)
        snprintf(buffer, TC_VALUE_BRIEF_MAX, "%s", value->state == TC_VALUE_NIL ? "nil" : "nothing");
    else if (len == 0 || len > TC_VALUE_SIZE / 2)
        snprintf(buffer, TC_VALUE_BRIEF_MAX, "%02x%02x…%02x", bytes[0], bytes[1], bytes[TC_VALUE_SIZE - 1]);
    else if (printable == len)
        snprintf(buffer, TC_VALUE_BRIEF_MAX, "\"%.*s\"", (int)len, (const char *)bytes);
    else
        snprintf(buffer, TC_VALUE_BRIEF_MAX, "%.32s", tc_value_text(value, len, digits));
    return buffer;
}

const char *tc_value_text(const struct tc_value *value, size_t digest_bytes, char buffer[static 65])
{
    if (value->state != TC_VALUE_BYTES) {
        memcpy(buffer, value->state == TC_VALUE_NIL ? "nil" : "", value->state == TC_VALUE_NIL ? 4 : 1);
        return buffer;
    }
    return tc_hex_write(buffer, value->bytes, tc_min(digest_bytes, TC_VALUE_SIZE));
}

const char *tc_outcome_name(enum tc_outcome outcome)
{
    return (unsigned)outcome < TC_OUTCOME_COUNT ? outcomes[outcome] : "?";
}

bool tc_outcome_parse(const char *name, enum tc_outcome *outcome)
{
    for (int i = 0; name && i < TC_OUTCOME_COUNT; i++) {
        *outcome = (enum tc_outcome)i;
        if (strcmp(name, outcomes[i]) == 0)
            return true;
    }
    return false;
}
