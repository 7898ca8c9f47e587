/* Reads keys in DER: PKCS#8 (RFC 5958), SEC1 (RFC 5915), public keys and certificates (RFC 5280). */
#ifndef TC_KEY_READ_H
#define TC_KEY_READ_H

#include "text.h"

/* Errors as tc_key_text_read. */
int tc_key_der_read(struct tc_slice der, struct tc_key_text *out, struct tc_error *err);

/* TC_EUSAGE: the key is encrypted. */
int tc_key_refuse_password(struct tc_error *err);

#endif
