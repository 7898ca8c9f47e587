/* Makes the identity of a finding. */
#include "identity.h"

#include <string.h>

#include "text.h"

static bool has_telling_cause(const struct tc_finding *f)
{
    return f->cause[0] && strcmp(f->cause, "unjustified") != 0 && strcmp(f->cause, f->oracle) != 0 &&
           strcmp(f->cause, f->rule) != 0;
}

void tc_finding_identify(const struct tc_finding *finding, char id[static TC_IDENTITY_MAX])
{
    struct tc_text t = tc_text_begin(id, TC_IDENTITY_MAX);
    tc_text_add(&t, "%s/", finding->oracle);
    if (finding->signature[0])
        tc_text_add(&t, "%s", finding->signature);
    else if (has_telling_cause(finding))
        tc_text_add(&t, "%s%s%s", finding->rule, finding->rule[0] ? "/" : "", finding->cause);
    else
        tc_text_add(&t, "%s", finding->rule[0] ? finding->rule : "violated");
    for (char *at = id; *at; at++)
        if ((unsigned char)*at < ' ')
            *at = ' ';
}

bool tc_finding_has_same_identity(const struct tc_finding *a, const struct tc_finding *b)
{
    char one[TC_IDENTITY_MAX], other[TC_IDENTITY_MAX];
    tc_finding_identify(a, one);
    tc_finding_identify(b, other);
    return strcmp(one, other) == 0;
}
