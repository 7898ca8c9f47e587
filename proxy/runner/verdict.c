/* Turns the parts of a command's work into its verdict and exit code. */
#include "verdict.h"

#include <assert.h>

#define STATUS_ROW(ident, exit_code, can_be_named) {exit_code, can_be_named},
static const struct {
    int exit_code;
    bool can_be_named;
} statuses[] = {TC_PART_STATUSES(STATUS_ROW)};

void tc_parts_add(struct tc_parts *parts, enum tc_part_status status, bool is_named, uint64_t count)
{
    assert(status < TC_PART_STATUS_COUNT);
    (is_named ? parts->named : parts->unnamed)[status] += count;
}

void tc_parts_add_error(struct tc_parts *parts, int exit_code)
{
    if (parts->unnamed[TC_PART_ERROR]++ == 0 && exit_code > statuses[TC_PART_OPEN].exit_code)
        parts->error_exit = exit_code;
}

void tc_parts_add_exit(struct tc_parts *parts, int exit_code)
{
    enum tc_part_status status = TC_PART_HELD;
    while (status < TC_PART_STATUS_COUNT && statuses[status].exit_code != exit_code)
        status++;
    if (status == TC_PART_STATUS_COUNT || status == TC_PART_ERROR)
        tc_parts_add_error(parts, exit_code);
    else
        tc_parts_add(parts, status, false, 1);
}

enum tc_part_status tc_parts_judge(const struct tc_parts *parts)
{
    for (enum tc_part_status status = TC_PART_STATUS_COUNT - 1; status > TC_PART_HELD; status--)
        if (parts->unnamed[status] > 0 || (parts->named[status] > 0 && !statuses[status].can_be_named))
            return status;
    const uint64_t checked = parts->unnamed[TC_PART_HELD] + parts->named[TC_PART_HELD] + parts->named[TC_PART_VIOLATED];
    return checked > 0 ? TC_PART_HELD : TC_PART_OPEN;
}

int tc_parts_exit_code(const struct tc_parts *parts)
{
    const enum tc_part_status status = tc_parts_judge(parts);
    return status == TC_PART_ERROR && parts->error_exit ? parts->error_exit : statuses[status].exit_code;
}
