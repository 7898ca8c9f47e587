#include "queue.h"

#include <assert.h>

#define CALM_PER_JOB 3

/* ---- budgets ---- */

uint64_t tc_budget_spent_ns(const struct tc_budget *budget, uint64_t now_ns)
{
    return budget->earlier_ns + (budget->has_begun ? now_ns - budget->began_ns : 0);
}

static uint64_t find_own_left_ns(const struct tc_budget *budget, uint64_t now_ns)
{
    const uint64_t spent_ns = tc_budget_spent_ns(budget, now_ns);
    if (budget->limit_ns == 0)
        return TC_NEVER_NS;
    return spent_ns < budget->limit_ns ? budget->limit_ns - spent_ns : 0;
}

uint64_t tc_budget_left_ns(const struct tc_budget *budget, uint64_t now_ns)
{
    uint64_t least_ns = TC_NEVER_NS;
    for (; budget; budget = budget->parent)
        if (find_own_left_ns(budget, now_ns) < least_ns)
            least_ns = find_own_left_ns(budget, now_ns);
    return least_ns;
}

static bool is_in_last_share(const struct tc_budget *budget, uint64_t now_ns)
{
    for (; budget; budget = budget->parent)
        if (find_own_left_ns(budget, now_ns) <= budget->limit_ns / TC_QUEUE_TRIAGE_SHARE)
            return true;
    return false;
}

static void begin_budgets(struct tc_budget *budget, uint64_t now_ns)
{
    for (; budget && !budget->has_begun; budget = budget->parent) {
        budget->has_begun = true;
        budget->began_ns = now_ns;
    }
}

/* ---- entries ---- */

void tc_test_queue_init(struct tc_test_queue *queue, uint32_t jobs)
{
    assert(jobs > 0 && jobs <= TC_QUEUE_JOBS_MAX);
    *queue = (struct tc_test_queue){.jobs = jobs};
    TAILQ_INIT(&queue->waiting);
    TAILQ_INIT(&queue->waiting_triage);
    TAILQ_INIT(&queue->ended);
}

void tc_test_queue_add(struct tc_queue_entry *entry)
{
    assert(entry->_state == TC_ENTRY_HELD);
    if (!entry->series)
        return;
    entry->_has_predecessor = entry->series->_last != NULL;
    if (entry->_has_predecessor)
        entry->series->_last->_successor = entry;
    entry->series->_last = entry;
}

static struct tc_queue_list *get_waiting(struct tc_test_queue *queue, const struct tc_queue_entry *entry)
{
    return entry->is_triage ? &queue->waiting_triage : &queue->waiting;
}

static bool starts_before(const struct tc_queue_entry *entry, const struct tc_queue_entry *other)
{
    return entry->need != other->need ? entry->need < other->need : entry->rank < other->rank;
}

void tc_test_queue_submit(struct tc_test_queue *queue, struct tc_queue_entry *entry)
{
    struct tc_queue_list *list = get_waiting(queue, entry);
    struct tc_queue_entry *before = TAILQ_LAST(list, tc_queue_list);
    assert(entry->_state == TC_ENTRY_HELD);
    while (before && starts_before(entry, before))
        before = TAILQ_PREV(before, tc_queue_list, _link);
    if (before)
        TAILQ_INSERT_AFTER(list, before, entry, _link);
    else
        TAILQ_INSERT_HEAD(list, entry, _link);
    entry->_state = TC_ENTRY_WAITING;
}

/* Triage that needs more than a core would idle the others, so it gets no share before the end. */
static struct tc_queue_entry *choose_entry(const struct tc_test_queue *queue, uint64_t now_ns)
{
    struct tc_queue_entry *triage = TAILQ_FIRST(&queue->waiting_triage), *other = TAILQ_FIRST(&queue->waiting);
    if (!triage || !other)
        return triage ? triage : other;
    if (triage->need < other->need || is_in_last_share(triage->budget, now_ns))
        return triage;
    const bool has_time = (TC_QUEUE_TRIAGE_SHARE - 1) * queue->triaged_ns <= queue->searched_ns;
    const bool has_job = 2 * queue->running_triage < queue->jobs;
    return triage->need == TC_BATCH_NEEDS_CORE && has_time && has_job ? triage : other;
}

static bool has_room(const struct tc_test_queue *queue, enum tc_batch_need need)
{
    const uint32_t calm = CALM_PER_JOB * queue->jobs;
    if (queue->running == 0)
        return true;
    if (need != queue->running_need || need == TC_BATCH_NEEDS_MACHINE || queue->running == TC_QUEUE_JOBS_MAX)
        return false;
    return queue->running < (need == TC_BATCH_NEEDS_CALM ? calm : queue->jobs);
}

struct tc_queue_entry *tc_test_queue_start(struct tc_test_queue *queue, uint64_t now_ns)
{
    struct tc_queue_entry *entry = choose_entry(queue, now_ns);
    if (!entry || !has_room(queue, entry->need))
        return NULL;
    TAILQ_REMOVE(get_waiting(queue, entry), entry, _link);
    entry->_state = TC_ENTRY_RUNNING;
    entry->_began_ns = now_ns;
    begin_budgets(entry->budget, now_ns);
    queue->running++;
    queue->running_triage += entry->is_triage;
    queue->running_need = entry->need;
    return entry;
}

void tc_test_queue_end(struct tc_test_queue *queue, struct tc_queue_entry *entry, uint64_t now_ns)
{
    assert(entry->_state != TC_ENTRY_ENDED);
    if (entry->_state == TC_ENTRY_WAITING)
        TAILQ_REMOVE(get_waiting(queue, entry), entry, _link);
    if (entry->_state == TC_ENTRY_RUNNING) {
        assert(queue->running > 0);
        queue->running--;
        queue->running_triage -= entry->is_triage;
        *(entry->is_triage ? &queue->triaged_ns : &queue->searched_ns) += now_ns - entry->_began_ns;
    }
    entry->_state = TC_ENTRY_ENDED;
    if (!entry->_has_predecessor)
        TAILQ_INSERT_TAIL(&queue->ended, entry, _link);
}

struct tc_queue_entry *tc_test_queue_take(struct tc_test_queue *queue)
{
    struct tc_queue_entry *entry = TAILQ_FIRST(&queue->ended);
    if (!entry)
        return NULL;
    TAILQ_REMOVE(&queue->ended, entry, _link);
    struct tc_queue_entry *next = entry->_successor;
    if (next)
        next->_has_predecessor = false;
    if (next && next->_state == TC_ENTRY_ENDED)
        TAILQ_INSERT_HEAD(&queue->ended, next, _link);
    if (!next && entry->series)
        entry->series->_last = NULL;
    return entry;
}
