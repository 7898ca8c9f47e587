/* Keys in the fields of configuration files: JSON, YAML, TOML, INI, properties, .env, and other lines of name = value.
 * The content decides which it is. A field is written "nodes[1].key" or "nodes.1.key", with places from 0. No I/O. */
#ifndef TC_KEY_FIELDS_H
#define TC_KEY_FIELDS_H

#include "proxy/base/error.h"

/* Copies the value of a field to `value`, which has room for text.len bytes and lies outside the text. A list of bytes
 * gives these bytes; the field "" is the whole file. Of fields with one name the last one counts.
 *
 * TC_EUSAGE: the file is broken or longer than 1 MiB, or has no such text; the message holds none of its values.
 * TC_EMEMORY. `err` may be NULL. */
int tc_key_field_read(struct tc_slice text, const char *field, uint8_t *value, size_t *len, struct tc_error *err);

/* Calls `each`, in the order of the file, with the fields that hold a key or certificate of bundle.h, and with
 * those named like a secret of HMAC. `field` is valid during the call. It examines at most 4096 values, and
 * stops at a mistake in the file. */
void tc_key_fields_each(const uint8_t *text, size_t size, void (*each)(void *self, const char *field), void *self);

#endif
