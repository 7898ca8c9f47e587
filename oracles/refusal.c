/* A replica refuses to start if it ends with an error before it has decided again. Many programs report corrupt data
 * by a panic or an exception, so that counts, unless the runtime raised it. An empty disk is no corrupt data: a panic
 * on it is a crash. A replica that is to join must not refuse an empty disk, but the fault may be its command's. */
#include "refusal.h"

#include "proxy/base/words.h"

#define NOT_EXECUTED 126 /* a shell exits with this or 127 if it cannot start its command */

void tc_refusal_record_start(struct tc_refusal *refusal, const struct tc_observation *start, bool is_wiped)
{
    if (start->erased_by)
        refusal->erased_by = start->erased_by;
    else if (is_wiped && !refusal->was_wiped) /* older recordings lack the field */
        refusal->erased_by = TC_WIPE;
    refusal->was_wiped = is_wiped;
}

/* A replica may report old decisions again while it reads its files, before it comes to the damage. */
void tc_refusal_record_decision(struct tc_refusal *refusal, const struct tc_observation *executed)
{
    if (executed->executed.origin == TC_EXEC_REPLAYED ||
        (refusal->erased_by == TC_DAMAGE && executed->executed.sequence <= refusal->sequence))
        return;
    refusal->erased_by = 0;
    refusal->sequence = executed->executed.sequence;
}

static bool is_raised_by_runtime(const char *words)
{
    static const char *const signs[] = {"runtime error:",
                                        "fatal error: ",
                                        "index out of bounds",
                                        "out of range for slice",
                                        "with overflow",
                                        "NullPointerException",
                                        "OutOfBoundsException",
                                        "OutOfMemoryError",
                                        "IndexError",
                                        "KeyError",
                                        "TypeError",
                                        "MemoryError",
                                        "Sanitizer",
                                        NULL};
    return tc_has_any(words, signs);
}

enum tc_excuse_kind tc_refusal_find_excuse(const struct tc_refusal *refusal, const struct tc_observation *failure,
                                           const char **words)
{
    const bool has_text = failure->text && *failure->text, is_exit = failure->kind == TC_OBS_NODE_EXIT;
    const bool has_panicked = !is_exit || has_text || (failure->exit.place && *failure->exit.place);
    const bool is_empty = refusal->erased_by == TC_WIPE || refusal->erased_by == TC_JOIN;
    const int status = is_exit ? failure->exit.status : 1;
    *words = has_text ? failure->text : failure->exit.message ? failure->exit.message : "";
    if (!refusal->erased_by || failure->kind == TC_OBS_PANICKED || status < 0 || status >= TC_STATUS_SIGNALLED ||
        failure->exit.is_endless || is_raised_by_runtime(*words) || (is_empty && has_panicked))
        return TC_EXCUSE_KINDS;
    if (status > 0 && status < NOT_EXECUTED && **words && refusal->erased_by != TC_JOIN)
        return TC_EXCUSE_REFUSED;
    return is_empty ? TC_EXCUSE_EMPTY_DISK : TC_EXCUSE_KINDS;
}
