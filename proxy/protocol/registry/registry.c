#include "registry.h"

#include "proxy/wire/cometbft/protocol.h"
#include "reference/hotstuff/protocol.h"
#include "reference/hotstuff/replica.h"
#include "reference/pbft/protocol.h"
#include "reference/pbft/replica.h"
#include "reference/tendermint/protocol.h"
#include "reference/tendermint/replica.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

const struct tc_protocol *const tc_protocols[] = {
#define TC_PROTOCOL(protocol, replica, client, bugs, driver) &(protocol),
#include "protocols.def"
#undef TC_PROTOCOL
    NULL};

#define BUILT_IN_COUNT (sizeof tc_protocols / sizeof(const struct tc_protocol *) - 1)
_Static_assert(BUILT_IN_COUNT + TC_PROTOCOLS_ADDED_MAX <= TC_PROTOCOLS_MAX, "raise TC_PROTOCOLS_MAX");

static struct tc_registry_row rows[TC_PROTOCOLS_MAX] = {
#define TC_PROTOCOL(protocol, replica, client, bugs, driver)                                                           \
    {&(protocol), replica, client, bugs, NULL, NULL, false, false},
#include "protocols.def"
#undef TC_PROTOCOL
};
static size_t row_count = BUILT_IN_COUNT;

/* ---- rows ---- */

/* row_count: there is none of this name. */
static size_t find_index(const char *name)
{
    size_t i = 0;
    while (i < row_count && strcmp(rows[i].protocol->name, name) != 0)
        i++;
    return i;
}

static int check_bugs(const struct tc_registry_row *row, struct tc_error *err)
{
    for (size_t i = 0; row->bugs && row->bugs[i].name; i++) {
        if (i == TC_PROTOCOL_BUGS_MAX)
            return tc_error_set(err, TC_ELIMIT, "protocol '%s': expected at most %d seeded bugs, found more",
                                row->protocol->name, TC_PROTOCOL_BUGS_MAX);
        for (size_t other = 0; other < i; other++)
            if (strcmp(row->bugs[other].name, row->bugs[i].name) == 0)
                return tc_error_set(err, TC_EUSAGE, "protocol '%s': two seeded bugs have the name '%s'",
                                    row->protocol->name, row->bugs[i].name);
    }
    return 0;
}

void tc_registry_forget(void)
{
    row_count = BUILT_IN_COUNT;
}

int tc_registry_add(const struct tc_registry_row *row, struct tc_error *err)
{
    assert(row->protocol && row->driver);
    assert(!row->replica == !row->client);
    assert(row->replica || !row->bugs);
    const char *name = row->protocol->name;
    const size_t index = find_index(name);
    if (index < BUILT_IN_COUNT)
        return tc_error_set(err, TC_EUSAGE, "the protocol '%s' exists already: choose another name", name);
    if (index == BUILT_IN_COUNT + TC_PROTOCOLS_ADDED_MAX)
        return tc_error_set(err, TC_ELIMIT, "cannot add the protocol '%s': one command can load at most %d protocols",
                            name, TC_PROTOCOLS_ADDED_MAX);
    const int status = check_bugs(row, err);
    if (status < 0)
        return status;
    rows[index] = *row;
    if (index == row_count)
        row_count++;
    return 0;
}

bool tc_registry_borrow(struct tc_registry_row *row, const char *name)
{
    const size_t index = find_index(name);
    if (index >= BUILT_IN_COUNT || !rows[index].replica)
        return false;
    row->built_in = rows[index].protocol;
    row->replica = rows[index].replica;
    row->client = rows[index].client;
    row->bugs = rows[index].bugs;
    return true;
}

const struct tc_registry_row *tc_registry_at(size_t index)
{
    return index < row_count ? &rows[index] : NULL;
}

const struct tc_registry_row *tc_registry_find(const char *name)
{
    return tc_registry_at(find_index(name));
}

const struct tc_protocol *tc_protocol_find(const char *name)
{
    const struct tc_registry_row *row = tc_registry_find(name);
    return row ? row->protocol : NULL;
}

const struct tc_replica_class *tc_replica_find(const char *protocol)
{
    const struct tc_registry_row *row = tc_registry_find(protocol);
    return row ? row->replica : NULL;
}

/* ---- seeded bugs ---- */

static const struct tc_bug_row *find_bug(const struct tc_registry_row *row, const char *name)
{
    const char *protocol = (row->built_in ? row->built_in : row->protocol)->name;
    for (const struct tc_bug_row *bug = row->bugs; bug && bug->name; bug++)
        if (strcmp(bug->name, name) == 0 && (!bug->only || strcmp(bug->only, protocol) == 0))
            return bug;
    return NULL;
}

const struct tc_bug_row *tc_bug_find(const char *name)
{
    const struct tc_bug_row *bug = NULL;
    for (size_t i = 0; !bug && i < row_count; i++)
        bug = find_bug(&rows[i], name);
    return bug;
}

uint64_t tc_bug_bit_of(const char *protocol, const char *name)
{
    const struct tc_registry_row *row = tc_registry_find(protocol);
    const struct tc_bug_row *bug = row ? find_bug(row, name) : NULL;
    if (!bug)
        return 0;
    assert(bug - row->bugs < TC_PROTOCOL_BUGS_MAX);
    return TC_BUG_BIT(bug - row->bugs);
}

/* Inserts `bug` behind all whose number is not higher, unless its name is in the list. Returns the new count. */
static size_t insert_bug(const struct tc_bug_row **list, size_t count, const struct tc_bug_row *bug)
{
    for (size_t i = 0; i < count; i++)
        if (strcmp(list[i]->name, bug->name) == 0)
            return count;
    assert(count < TC_BUGS_MAX);
    size_t at = count;
    for (; at > 0 && list[at - 1]->number > bug->number; at--)
        list[at] = list[at - 1];
    list[at] = bug;
    return count + 1;
}

size_t tc_bug_list(const struct tc_bug_row *out[static TC_BUGS_MAX])
{
    size_t count = 0;
    for (size_t i = 0; i < row_count; i++)
        for (const struct tc_bug_row *bug = rows[i].bugs; bug && bug->name; bug++)
            count = insert_bug(out, count, bug);
    return count;
}

const char *tc_bug_protocols(const char *name, char text[static TC_BUG_PROTOCOLS_SIZE])
{
    size_t used = 0;
    text[0] = '\0';
    for (size_t i = 0; i < row_count && used < TC_BUG_PROTOCOLS_SIZE; i++)
        if (find_bug(&rows[i], name))
            used += (size_t)snprintf(text + used, TC_BUG_PROTOCOLS_SIZE - used, "%s%s", used > 0 ? " " : "",
                                     rows[i].protocol->name);
    return text;
}
