#include "history.h"
#include "proxy/base/array.h"
#include "proxy/protocol/protocol.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct client {
    uint64_t last_at; /* of its latest return that was printed together with the call */
    uint32_t open;    /* 1 + its operation in progress; 0: none */
    bool is_late;
};

static void note_unread(struct tc_history *history, const char *why, const char *text)
{
    if (history->unread++ == 0)
        snprintf(history->why, sizeof history->why, "%s%s", why, text);
}

static void note_dropped(struct tc_history *history, const struct tc_history_entry *entry)
{
    if (history->dropped++ == 0 || entry->call_at < history->dropped_at)
        history->dropped_at = entry->call_at;
}

static bool has_room(struct tc_history *history)
{
    return history->count < TC_HISTORY_MAX && TC_RESERVE(history->operations, history->size, history->count + 1);
}

static void note_answer(struct tc_history *history, const struct tc_history_entry *entry)
{
    bool fresh;
    history->has_tests |= entry->code == TC_KV_DELETE || entry->code == TC_KV_COMPARE_AND_SWAP;
    if (entry->result != 0)
        (void)tc_table_put(history->read, tc_random_mix(entry->key, entry->result), &fresh);
}

static void add_return(struct tc_history *history, struct client *client, const struct tc_observation *o)
{
    struct tc_history_operation *op = client && client->open ? &history->operations[client->open - 1] : NULL;
    if (!op || o->history.return_at < op->entry.call_at) {
        if (history->dropped == 0)
            note_unread(history, "a return has no call before it: ", o->text);
        return;
    }
    const size_t len = strlen(op->text);
    client->open = 0;
    op->entry.has_return = true;
    op->entry.return_at = o->history.return_at;
    op->entry.result = o->history.result;
    op->entry.is_unknown = o->history.is_unknown;
    op->entry.has_found = o->history.has_found;
    op->entry.found = o->history.found;
    op->time_ns = o->time_ns;
    note_answer(history, &op->entry);
    snprintf(op->text + len, sizeof op->text - len, " | %s", o->text);
}

void tc_history_add(struct tc_history *history, const struct tc_observation *o)
{
    const struct tc_history_entry *entry = &o->history;
    bool fresh;
    if (!history->clients)
        history->clients = tc_table_new(TC_HISTORY_MAX, sizeof(struct client));
    if (!history->read)
        history->read = tc_table_new(TC_HISTORY_MAX, sizeof(bool));
    struct client *client = history->clients ? tc_table_find(history->clients, entry->client) : NULL;
    if (!entry->has_call) {
        if (entry->has_return)
            add_return(history, client, o);
        else
            note_unread(history, "", o->text);
        return;
    }
    if (client) /* it has given up an operation that is still open */
        client->open = 0;
    if (!history->clients || !history->read || !has_room(history)) {
        note_dropped(history, entry);
        return;
    }
    client = tc_table_put(history->clients, entry->client, &fresh);
    struct tc_history_operation *op = &history->operations[history->count++];
    *op = (struct tc_history_operation){.entry = *entry, .time_ns = o->time_ns, .node = o->node};
    snprintf(op->text, entry->has_return ? sizeof op->text : sizeof op->text / 2, "%s", o->text);
    client->open = entry->has_return ? 0 : history->count;
    client->is_late = entry->has_return;
    history->is_late |= entry->has_return;
    note_answer(history, entry);
    if (entry->has_return && entry->return_at > client->last_at)
        client->last_at = entry->return_at;
}

void tc_history_free(struct tc_history *history)
{
    free(history->operations);
    tc_table_free(history->clients);
    tc_table_free(history->read);
}

static int compare_moments(const void *a, const void *b)
{
    const struct tc_history_moment *x = a, *y = b;
    if (x->at != y->at)
        return x->at < y->at ? -1 : 1;
    return x->ends != y->ends ? x->ends - y->ends : (x->operation > y->operation) - (x->operation < y->operation);
}

struct tc_history_moment *tc_history_order(const struct tc_history *history, size_t *count)
{
    struct tc_history_moment *moments = malloc((2 * (size_t)history->count + 1) * sizeof *moments);
    *count = 0;
    if (!moments)
        return NULL;
    for (uint32_t i = 0; i < history->count; i++) {
        const struct tc_history_entry *entry = &history->operations[i].entry;
        moments[(*count)++] = (struct tc_history_moment){entry->call_at, i, false};
        if (entry->has_return && !entry->is_unknown)
            moments[(*count)++] = (struct tc_history_moment){entry->return_at, i, true};
    }
    qsort(moments, *count, sizeof *moments, compare_moments);
    return moments;
}

bool tc_history_may_matter(const struct tc_history *history, const struct tc_history_entry *entry)
{
    return entry->code != TC_KV_GET &&
           (history->has_tests || tc_table_find(history->read, tc_random_mix(entry->key, entry->value)));
}

static bool is_written(const struct tc_history *history, uint64_t key, uint64_t value)
{
    for (uint32_t i = 0; i < history->count; i++)
        if (history->operations[i].entry.key == key && history->operations[i].entry.value == value)
            return true;
    return false;
}

bool tc_history_may_lack(const struct tc_history *history, const struct tc_history_operation *operation)
{
    const struct tc_history_entry *entry = &operation->entry;
    const struct client *client;
    if (history->unread > 0 || (history->dropped > 0 && entry->return_at >= history->dropped_at))
        return true;
    for (uint32_t i = 0; (client = tc_table_row(history->clients, i)) != NULL; i++)
        if (client->is_late && client->last_at <= entry->return_at &&
            client != tc_table_find(history->clients, entry->client))
            return true;
    /* a client may have printed no line at all */
    return history->is_late && entry->result != 0 && !is_written(history, entry->key, entry->result);
}
