/* protobuf-c on an arena. */
#include "fields_alloc.h"
#include <string.h>

/* Default values that the schema gives to fields. */
static void set_defaults(const ProtobufCMessageDescriptor *descriptor, ProtobufCMessage *message)
{
    for (unsigned i = 0; i < descriptor->n_fields; i++) {
        const ProtobufCFieldDescriptor *field = &descriptor->fields[i];
        void *into = (uint8_t *)message + field->offset;
        if (!field->default_value)
            continue;
        if (field->type == PROTOBUF_C_TYPE_STRING) /* protobuf-c knows an absent text by its address */
            memcpy(into, &field->default_value, sizeof field->default_value);
        else
            memcpy(into, field->default_value, tc_fields_element_size(field));
    }
}

ProtobufCMessage *tc_fields_init(const ProtobufCMessageDescriptor *descriptor, ProtobufCMessage *message)
{
    memset(message, 0, descriptor->sizeof_message);
    message->descriptor = descriptor;
    if (TC_FIELDS_HAVE_DEFAULTS(descriptor))
        set_defaults(descriptor, message);
    return message;
}
