/* 'turncoat new adapter'. */
#ifndef TC_CLI_NEW_ADAPTER_H
#define TC_CLI_NEW_ADAPTER_H

#include "proxy/base/error.h"

/* For the operand NAME.go or NAME.rs, makes the folder NAME with a module or crate of its own, and prints the next
 * steps. It changes no file of the project around it, and leaves nothing behind after an error. TC_EUSAGE: the folder
 * exists, the library is not beside `lua_dir`, or Go or Cargo cannot read that project. TC_EIO, TC_EMEMORY. */
int tc_new_adapter(const char *lua_dir, const char *operand, struct tc_error *err);

#endif
