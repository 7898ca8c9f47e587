#include "views.h"

#include "proxy/protocol/protocol.h"

#define KEPT_MIN   2
#define RAISED_MIN 8

bool tc_views_exist(const struct tc_protocol *protocol)
{
    for (size_t i = 0; i < protocol->row_count; i++) {
        const enum tc_kind kind = protocol->rows[i].kind;
        if (kind == TC_KIND_VOTE || kind == TC_KIND_VIEW_CHANGE || kind == TC_KIND_NEW_VIEW)
            return true;
    }
    return false;
}

void tc_views_sent(struct tc_views *views, const struct tc_statement *s)
{
    const bool is_change = s->kind == TC_KIND_VIEW_CHANGE || s->kind == TC_KIND_NEW_VIEW;
    const bool is_lower = s->has_view && s->has_sequence && s->view < views->view && s->sequence > views->sequence;
    views->has_changes |= s->kind == TC_KIND_VIEW_CHANGE;
    views->has_epochs |= s->epoch > 0;
    views->is_disturbed |= is_change || is_lower;
}

void tc_views_quorum(struct tc_views *views, uint64_t view, uint64_t sequence)
{
    if (views->has_quorum && sequence <= views->sequence)
        return;
    if (views->has_quorum) {
        views->kept = view == views->view && !views->is_disturbed ? views->kept + 1 : 0;
        views->raised = view > views->view ? views->raised + 1 : 0;
        views->has_restarted |= view < views->view;
    }
    if ((views->kept >= KEPT_MIN || views->raised >= RAISED_MIN) && view > views->lasting)
        views->lasting = view;
    views->view = view;
    views->sequence = sequence;
    views->has_quorum = true;
    views->is_disturbed = false;
}

bool tc_views_outlast(const struct tc_views *views, uint64_t view)
{
    return view < views->lasting && !views->has_epochs && (views->has_changes || !views->has_restarted);
}
