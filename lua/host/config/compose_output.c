#include "compose_output.h"

#include <stdio.h>
#include <string.h>

/* The NAME=value with the longest value that `text` begins with; NULL if there is none. */
static const char *find_secret(const char *secrets, const char *text, size_t *len)
{
    const char *found = NULL;
    *len = 1;
    for (const char *pair = secrets; pair && *pair; pair += strlen(pair) + 1) {
        const char *value = pair + strcspn(pair, "=") + 1;
        if (strlen(value) > *len && strncmp(text, value, strlen(value)) == 0) {
            found = pair;
            *len = strlen(value);
        }
    }
    return found;
}

const char *tc_compose_hide_secrets(const struct tc_cluster_spec *spec, const char *word, char *out, size_t size)
{
    out[0] = '\0';
    for (size_t used = 0, len; *word && used < size; word += len) {
        const char *pair = find_secret(spec->base_secrets, word, &len);
        if (pair)
            used += (size_t)snprintf(out + used, size - used, "${%.*s}", (int)strcspn(pair, "="), pair);
        else
            used += (size_t)snprintf(out + used, size - used, "%c", *word);
    }
    return out;
}

void tc_compose_print_notes(const struct tc_cluster_spec *spec)
{
    for (const char *note = spec->base_notes; note && *note; note += strlen(note) + 1)
        printf("%-9s %s\n", note == spec->base_notes ? "compose" : "", note);
}

const char *tc_compose_join_notes(const struct tc_cluster_spec *spec)
{
    static char line[2048];
    size_t used = 0;
    line[0] = '\0';
    for (const char *note = spec->base_notes; note && *note && used < sizeof line; note += strlen(note) + 1)
        used += (size_t)snprintf(line + used, sizeof line - used, "%s%s", used ? "; " : "Compose: ", note);
    return line;
}
