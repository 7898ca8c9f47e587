#include "written.h"

#include "proxy/base/words.h"
#include "view.h"

#include <stdio.h>

static void visit_view(const struct tc_commands *c, const struct tc_view *view,
                       void (*visit)(void *self, const char *path), void *self)
{
    char path[TC_PATH_MAX + 16];
    for (size_t i = 0; i <= view->changed_count; i++) {
        const struct tc_view_copy *copy = i < view->changed_count ? &view->changed[i] : &view->root;
        snprintf(path, sizeof path, "%s/changes", copy->by);
        if (copy->by[0])
            visit(self, path);
    }
    if (view->wiped[0])
        visit(self, view->wiped);
    for (size_t i = 0; i < view->bind_count; i++) {
        const struct tc_view_bind *bind = &view->binds[i];
        if (bind->is_read_only || (view->wiped[0] && tc_find_below(bind->by, view->wiped)))
            continue;
        if (!bind->source[0])
            visit(self, bind->by);
        else if (tc_view_find_written(c, NULL, bind->source, path, NULL) > 0)
            visit(self, path);
    }
}

void tc_commands_visit_written(const struct tc_commands *c, uint16_t node, void (*visit)(void *self, const char *path),
                               void *self)
{
    for (uint16_t side = 0; side <= c->views[node]->side_count; side++)
        visit_view(c, c->views[tc_view_of_side(node, side)], visit, self);
}
