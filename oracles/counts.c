#include "counts.h"
#include "bounded_recovery.h"

bool tc_recovery_has_work(const struct tc_oracle *o)
{
    return !o->ended && (is_due(o) || tc_work_is_excused(o->work));
}
