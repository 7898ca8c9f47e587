#include "html_links.h"

#include "blocks.h"
#include "reports/out.h"

#include <fnmatch.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>

#define DEPTH_MAX 4u /* of a run below the directory of its hunt, probe or sweep */
#define GATE_MAX  512u
#define DATED     "[0-9][0-9][0-9][0-9][0-9][0-9][0-9][0-9]T[0-9][0-9][0-9][0-9][0-9][0-9]Z-*"

int tc_html_mark_gate(const char *dir, const char *gate_dir, struct tc_error *err)
{
    TC_AUTO(tc_buf) text = {0};
    const char *last = strrchr(gate_dir, '/');
    const char *slash = last ? memrchr(gate_dir, '/', (size_t)(last - gate_dir)) : NULL;
    tc_buf_format(&text, "%s\n", slash ? slash + 1 : gate_dir);
    return tc_out_file(dir, TC_HTML_GATE_FILE, &text, err);
}

bool tc_html_read_gate(const char *dir, struct tc_buf *gate)
{
    struct tc_error err = {0};
    if (tc_out_read(dir, TC_HTML_GATE_FILE, GATE_MAX, gate, &err) < 0 || gate->len == 0)
        return false;
    gate->data[gate->len = strcspn(gate->data, "\r\n")] = '\0';
    return fnmatch("gate-*/" DATED, gate->data, FNM_PATHNAME) == 0;
}

/* Adds a link that leads `up` directories upwards, and then along `path`. */
static void link_upwards(struct tc_doc *parent, uint32_t up, const char *path, const char *file, const char *text)
{
    TC_AUTO(tc_buf) target = {0};
    tc_buf_add(&target, up == 0 ? "./" : "");
    for (uint32_t i = 0; i < up; i++)
        tc_buf_add(&target, "../");
    tc_buf_format(&target, "%s%s", path, file);
    tc_doc_link(parent, tc_buf_get(&target), text);
}

bool tc_page_link(struct tc_doc *parent, const char *dir, const char *file, const char *text)
{
    char from[PATH_MAX + 1], to[PATH_MAX];
    size_t shared = 0;
    uint32_t up = 0;
    if (!realpath(dir, from) || !realpath(file, to))
        return false;
    memcpy(from + strlen(from), "/", 2);
    for (size_t i = 0; from[i] && from[i] == to[i]; i++)
        shared = from[i] == '/' ? i + 1 : shared;
    for (const char *at = from + shared; *at; at++)
        up += *at == '/';
    link_upwards(parent, up, to + shared, "", text);
    return true;
}

void tc_page_link_owners(struct tc_doc *mast, const char *dir)
{
    static const char *const owners[][2] = {{"hunt[-/]*", "its hunt"}, {"probe[-/]*", "its probe"}};
    char path[PATH_MAX];
    char *name = dir && realpath(dir, path) ? strrchr(path, '/') : NULL;
    uint32_t depth = 0;
    for (; name && depth <= DEPTH_MAX && fnmatch(DATED, name + 1, 0) != 0; depth++) {
        *name = '\0';
        name = strrchr(path, '/');
    }
    if (!name || depth > DEPTH_MAX)
        return;
    const char *parent = memrchr(path, '/', (size_t)(name - path));
    const char *owner = "its sweep";
    for (size_t i = 0; parent && i < sizeof owners / sizeof *owners; i++)
        owner = fnmatch(owners[i][0], parent + 1, 0) == 0 ? owners[i][1] : owner;
    if (depth > 0)
        link_upwards(mast, depth, "", "report.html", owner);
    TC_AUTO(tc_buf) gate = {0};
    if (tc_html_read_gate(path, &gate))
        link_upwards(mast, depth + 2, gate.data, "/report.html", "its gate");
    link_upwards(mast, depth + 2, "", "index.html", "all runs");
}
