/* The note by which a run's page finds the page of its gate. The links themselves are declared in blocks.h. */
#ifndef TC_HTML_LINKS_H
#define TC_HTML_LINKS_H

#include "proxy/base/files/files.h"
#include "reports/buf.h"

#define TC_HTML_GATE_FILE  TC_FILES_GATE /* in the directory of a gate's run: gate-NAME/TIME-SEED */
#define TC_HTML_UNFIT_FILE "unfit.txt"   /* beside it, if the attack was refused: why it does not fit the cluster */

/* Notes in the directory of a run to which gate it belongs; both are OUT/NAME/TIME-SEED. TC_EIO, TC_EMEMORY. */
int tc_html_mark_gate(const char *dir, const char *gate_dir, struct tc_error *err);

/* Reads that note into `gate`, which the caller frees in any case. False: there is none, or it names no gate. */
bool tc_html_read_gate(const char *dir, struct tc_buf *gate);

#endif
