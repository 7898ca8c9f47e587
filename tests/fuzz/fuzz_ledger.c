/* Any file as a ledger of tests is read with one plan, or refused with a reason. */
#include "proxy/base/files/files.h"
#include "proxy/runner/work/ledger.h"

#include <stdio.h>
#include <stdlib.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct tc_test_ledger ledger = {0};
    struct tc_error err = {0};
    char folder[] = "/tmp/tc-fuzz-XXXXXX", path[64];
    if (!mkdtemp(folder))
        abort();
    (void)snprintf(path, sizeof path, "%s/" TC_TESTS_FILE, folder);
    if (tc_files_create(path, 0600, (const char *)data, size, NULL) < 0)
        abort();
    const int status = tc_test_ledger_read(&ledger, folder, &err);
    if (status == 0 ? json_array_size(ledger.heads) != 1 : !err.text[0])
        abort();
    (void)tc_test_ledger_close(&ledger, NULL);
    tc_files_discard(folder);
    return 0;
}
