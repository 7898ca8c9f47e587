#include "write.h"

#include "reports/out.h"
#include "reports/screen.h"

#include <assert.h>
#include <stdio.h>

void tc_doc_print(const struct tc_document *document, bool color)
{
    TC_AUTO(tc_buf) text = {0};
    tc_doc_terminal(document, color, &text);
    if (text.failed)
        fputs("turncoat: no memory to print the result\n", stderr);
    else
        tc_screen_painted(tc_buf_get(&text));
}

int tc_doc_save(const struct tc_document *document, enum tc_format format, const char *dir, struct tc_error *err)
{
    TC_AUTO(tc_buf) text = {0};
    assert(format == TC_PAGE || format == TC_JUNIT);
    if (format == TC_PAGE)
        tc_doc_page(document, &text);
    else
        tc_doc_junit(document, &text);
    return tc_out_file(dir, format == TC_PAGE ? "report.html" : "junit.xml", &text, err);
}
