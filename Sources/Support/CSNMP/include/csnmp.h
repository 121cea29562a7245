// A blocking SNMP client on Net-SNMP, which is loaded at run time. Sessions may be used on different threads.
#ifndef CSNMP_H
#define CSNMP_H

#include <stddef.h>
#include <stdint.h>

typedef struct csnmp_credentials csnmp_credentials;
typedef struct csnmp_session csnmp_session;

/// Loads the library. Returns NULL, or the reason why it cannot be used. Call once, before anything else.
const char *csnmp_load(void);

/// They last as long as the process. Returns NULL if there is no memory.
csnmp_credentials *csnmp_new_credentials(void);

/// Call one of these before any session is open; `version` is 1 or 2. An empty password disables authentication or encryption.
/// They return NULL, or what is wrong.
const char *csnmp_set_community(csnmp_credentials *credentials, int version, const char *community);
const char *csnmp_set_user(csnmp_credentials *credentials, const char *user, const char *auth_protocol, const char *auth_password,
                           const char *priv_protocol, const char *priv_password);

/// `peer` is `udp:ADDRESS:PORT` or `udp6:[ADDRESS]:PORT`. Nothing is sent yet. Returns NULL if there is no socket.
csnmp_session *csnmp_open(const csnmp_credentials *credentials, const char *peer, long timeout_microseconds, int retries);
void csnmp_close(csnmp_session *session);

/// One object of a response. An integer has `bytes` NULL; other types than integers and octet strings are empty strings.
typedef void (*csnmp_receiver)(void *owner, const uint32_t *name, size_t name_count, const uint8_t *bytes, size_t byte_count, long integer);

/// Passes up to `count` objects that follow `name` to `receiver`: none at the end of the MIB. Returns NULL, or the error.
/// Sets `concerns_object` if the agent has accepted the request itself.
const char *csnmp_next(csnmp_session *session, const uint32_t *name, size_t name_count, int count, csnmp_receiver receiver, void *owner,
                       int *concerns_object);

#endif
