/* What a replica prints when it panics, which explains its exit where turncoat does not know its log:
 *
 *   panic: runtime error: index out of range [7]              Go; "fatal error: …" likewise
 *   thread 'main' panicked at src/main.rs:7:9:                Rust: the next line says why
 *   thread 'main' panicked at 'divided by 0', src/main.rs:7:9 Rust before 1.73 */
#include "internal.h"
#include "proxy/base/nodeset.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

static bool has_words(struct tc_slice line, const char *begins, const char *contains)
{
    const size_t len = strlen(begins);
    return line.len > len && memcmp(line.data, begins, len) == 0 &&
           memmem(line.data, line.len, contains, strlen(contains));
}

void tc_live_panic_begin(struct tc_live *live, uint16_t node)
{
    if (node >= TC_REPLICAS_MAX)
        return;
    live->panics[node][0] = '\0';
    tc_nodeset_remove(&live->failed_beside, node);
}

void tc_live_panic_read(struct tc_live_source *source, struct tc_slice line)
{
    if (source->path || source->node >= TC_REPLICAS_MAX)
        return;
    char *text = source->live->panics[source->node];
    const bool in_rust = has_words(line, "thread '", " panicked at "),
               begins = in_rust || has_words(line, "panic: ", "") || has_words(line, "fatal error: ", "");
    if (!source->in_panic && (!begins || text[0])) /* the first one is the cause of others */
        return;
    snprintf(text, sizeof source->live->panics[0], "%.*s", (int)line.len, (const char *)line.data);
    for (char *at = text; *at; at++)
        if (iscntrl((unsigned char)*at))
            *at = ' ';
    source->in_panic = in_rust && line.data[line.len - 1] == ':';
}

const char *tc_live_panic_text(const struct tc_live *live, uint16_t node)
{
    return node < TC_REPLICAS_MAX ? live->panics[node] : "";
}
