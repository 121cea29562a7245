// libcurl, loaded at the first request: it brings about thirty libraries, which a process that sends no requests does not need.
// Its options are set through a variadic function, which Swift cannot call.
#ifndef CCURL_H
#define CCURL_H

#include <stdbool.h>
#include <stddef.h>

/// One request at a time; it keeps its connections open for the next.
typedef struct ccurl_session ccurl_session;

typedef enum {
    /// The request is about to be sent: once, and again after a redirect or when a reused connection was closed without a response.
    ccurl_sending,
    ccurl_header_line,
    ccurl_body_part,
    /// At least once per second.
    ccurl_progress,
} ccurl_event;

typedef enum { ccurl_done, ccurl_timed_out, ccurl_tls_failed, ccurl_failed } ccurl_outcome;

/// Returning false ends the transfer.
typedef bool (*ccurl_receiver)(void *owner, ccurl_event event, const char *bytes, size_t count);

/// Returns NULL if the library was loaded, else the reason why not. Call it once, before the other functions.
const char *ccurl_load(void);

ccurl_session *ccurl_new(void);
void ccurl_free(ccurl_session *session);

/// Prepares a new request. All functions copy their arguments.
void ccurl_begin(ccurl_session *session, const char *url, long timeout_milliseconds, const char *no_proxy);
void ccurl_set_method(ccurl_session *session, const char *method, const void *body, size_t count);
void ccurl_add_header(ccurl_session *session, const char *line);
/// Call it after `ccurl_set_method`.
void ccurl_disable_redirects(ccurl_session *session);
/// No redirects, and HTTP/1.1, in which a request that times out takes its connection with it. Call it after `ccurl_set_method`.
void ccurl_set_direct(ccurl_session *session);
/// Makes the request an e-mail, instead of `ccurl_set_method`. The server's replies are reported as header lines, and `ccurl_sending`
/// follows the authentication. `user` and `password` may be NULL.
void ccurl_set_mail(ccurl_session *session, const char *sender, const void *message, size_t count);
void ccurl_set_mail_security(ccurl_session *session, bool requires_tls, const char *user, const char *password);
/// The e-mail is sent if the server accepts any recipient.
void ccurl_add_recipient(ccurl_session *session, const char *address);
/// NULL for both selects the system's trust store.
void ccurl_set_trust(ccurl_session *session, const char *file, const char *directory);
/// These take the contents of PEM files. A connection is reused only with the contents that it was opened with.
/// The authorities replace the file of `ccurl_set_trust` and, if they are exclusive, its directory.
void ccurl_set_authorities(ccurl_session *session, const void *pem, size_t count, bool is_exclusive);
void ccurl_set_certificate(ccurl_session *session, const void *certificate, size_t count, const void *key, size_t key_count);

/// Blocks until the transfer has ended.
ccurl_outcome ccurl_perform(ccurl_session *session, ccurl_receiver receiver, void *owner);
/// Why the last transfer failed; valid until the next request.
const char *ccurl_error(ccurl_session *session);
/// Status and URL of the last response.
long ccurl_status(ccurl_session *session);
const char *ccurl_url(ccurl_session *session);

#endif
