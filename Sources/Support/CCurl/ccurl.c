#include "ccurl.h"

#include <curl/curl.h>
#include <dlfcn.h>
#include <openssl/ssl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define FUNCTIONS(F) \
    F(global_init) F(easy_init) F(easy_cleanup) F(easy_reset) F(easy_setopt) F(easy_perform) F(easy_getinfo) F(easy_strerror) \
    F(slist_append) F(slist_free_all)
#define DECLARE(name) static __typeof__(curl_##name) *name;
FUNCTIONS(DECLARE)

// Common servers close an idle connection after a minute; closing first avoids sending a request at that moment.
enum { redirects_max = 5, idle_seconds_max = 30 };

struct ccurl_session {
    CURL *handle;
    struct curl_slist *headers, *recipients;
    FILE *message;
    ccurl_receiver receiver;
    void *owner;
    CURLcode code;
    char error[CURL_ERROR_SIZE];
};

const char *ccurl_load(void) {
    void *library = dlopen("libcurl.so.4", RTLD_NOW);
    if (!library) return dlerror();
#define LOOK_UP(name) \
    if (!(name = (__typeof__(name))dlsym(library, "curl_" #name))) return dlerror();
    FUNCTIONS(LOOK_UP)
    // Otherwise OpenSSL frees its state at exit, while requests may still be running.
    OPENSSL_init_ssl(OPENSSL_INIT_NO_ATEXIT, NULL);
    CURLcode code = global_init(CURL_GLOBAL_DEFAULT);
    return code ? easy_strerror(code) : NULL;
}

ccurl_session *ccurl_new(void) {
    ccurl_session *session = calloc(1, sizeof *session);
    if (!session || !(session->handle = easy_init())) abort();
    return session;
}

static void clear_request(ccurl_session *session) {
    slist_free_all(session->headers);
    slist_free_all(session->recipients);
    if (session->message) fclose(session->message);
    session->headers = session->recipients = NULL;
    session->message = NULL;
}

void ccurl_free(ccurl_session *session) {
    easy_cleanup(session->handle);
    clear_request(session);
    free(session);
}

void ccurl_begin(ccurl_session *session, const char *url, long timeout_milliseconds, const char *no_proxy) {
    CURL *handle = session->handle;
    easy_reset(handle);
    clear_request(session);
    easy_setopt(handle, CURLOPT_URL, url);
    easy_setopt(handle, CURLOPT_TIMEOUT_MS, timeout_milliseconds);
    // Otherwise libcurl waits at most two minutes for an SMTP reply, whatever the timeout.
    easy_setopt(handle, CURLOPT_SERVER_RESPONSE_TIMEOUT, timeout_milliseconds / 1000 + 1);
    // A long download, such as a backup, must notice a dead link before its timeout.
    easy_setopt(handle, CURLOPT_TCP_KEEPALIVE, 1L);
    easy_setopt(handle, CURLOPT_TCP_KEEPIDLE, 15L);
    easy_setopt(handle, CURLOPT_TCP_KEEPINTVL, 5L);
    easy_setopt(handle, CURLOPT_NOPROXY, no_proxy);
    easy_setopt(handle, CURLOPT_NOSIGNAL, 1L);
    easy_setopt(handle, CURLOPT_USERAGENT, "weir");
    easy_setopt(handle, CURLOPT_SUPPRESS_CONNECT_HEADERS, 1L);
    // This also restricts redirects. The option's successor requires 7.85, and Ubuntu 22.04 has 7.81.
#pragma clang diagnostic ignored "-Wdeprecated-declarations"
    easy_setopt(handle, CURLOPT_PROTOCOLS, (long)(CURLPROTO_HTTP | CURLPROTO_HTTPS));
    easy_setopt(handle, CURLOPT_MAXREDIRS, (long)redirects_max);
    // Browsers turn these into a GET, whose success would hide that the body was dropped.
    easy_setopt(handle, CURLOPT_POSTREDIR, (long)(CURL_REDIR_POST_301 | CURL_REDIR_POST_302));
}

void ccurl_set_method(ccurl_session *session, const char *method, const void *body, size_t count) {
    CURL *handle = session->handle;
    bool is_get = !strcmp(method, "GET") && !count, is_head = !strcmp(method, "HEAD"), is_post = !strcmp(method, "POST");
    if (is_head) {
        easy_setopt(handle, CURLOPT_NOBODY, 1L);
    } else if (!is_get) {
        easy_setopt(handle, CURLOPT_POSTFIELDSIZE_LARGE, (curl_off_t)count);
        easy_setopt(handle, CURLOPT_COPYPOSTFIELDS, count ? body : "");
    }
    // After a 303, libcurl would repeat any other method, such as DELETE, at the new location.
    if (is_get || is_head || is_post) {
        easy_setopt(handle, CURLOPT_FOLLOWLOCATION, 1L);
    } else {
        easy_setopt(handle, CURLOPT_CUSTOMREQUEST, method);
    }
}

void ccurl_disable_redirects(ccurl_session *session) { easy_setopt(session->handle, CURLOPT_FOLLOWLOCATION, 0L); }

void ccurl_set_direct(ccurl_session *session) {
    ccurl_disable_redirects(session);
    easy_setopt(session->handle, CURLOPT_HTTP_VERSION, (long)CURL_HTTP_VERSION_1_1);
    easy_setopt(session->handle, CURLOPT_MAXAGE_CONN, (long)idle_seconds_max);
}

void ccurl_add_header(ccurl_session *session, const char *line) {
    if (!(session->headers = slist_append(session->headers, line))) abort();
}

void ccurl_set_mail(ccurl_session *session, const char *sender, const void *message, size_t count) {
    CURL *handle = session->handle;
    // The stream appends a zero byte.
    session->message = fmemopen(NULL, count + 1, "w+");
    if (!session->message || fwrite(message, 1, count, session->message) != count) abort();
    rewind(session->message);
    easy_setopt(handle, CURLOPT_PROTOCOLS, (long)(CURLPROTO_SMTP | CURLPROTO_SMTPS));
    easy_setopt(handle, CURLOPT_MAIL_FROM, sender);
    easy_setopt(handle, CURLOPT_MAIL_RCPT_ALLLOWFAILS, 1L);
    easy_setopt(handle, CURLOPT_UPLOAD, 1L);
    easy_setopt(handle, CURLOPT_READDATA, session->message);
    // Destinations on one server may differ in their TLS requirements, and servers limit idle connections.
    easy_setopt(handle, CURLOPT_FORBID_REUSE, 1L);
}

void ccurl_set_mail_security(ccurl_session *session, bool requires_tls, const char *user, const char *password) {
    CURL *handle = session->handle;
    easy_setopt(handle, CURLOPT_USE_SSL, (long)(requires_tls ? CURLUSESSL_ALL : CURLUSESSL_NONE));
    if (!user) return;
    easy_setopt(handle, CURLOPT_USERNAME, user);
    easy_setopt(handle, CURLOPT_PASSWORD, password);
    // libcurl would prefer Kerberos where a server offers it, and fail without a ticket.
    easy_setopt(handle, CURLOPT_LOGIN_OPTIONS, "AUTH=PLAIN;AUTH=LOGIN");
}

void ccurl_add_recipient(ccurl_session *session, const char *address) {
    if (!(session->recipients = slist_append(session->recipients, address))) abort();
    easy_setopt(session->handle, CURLOPT_MAIL_RCPT, session->recipients);
}

void ccurl_set_trust(ccurl_session *session, const char *file, const char *directory) {
    if (file) easy_setopt(session->handle, CURLOPT_CAINFO, file);
    if (file || directory) easy_setopt(session->handle, CURLOPT_CAPATH, directory);
}

static void set_blob(ccurl_session *session, CURLoption option, const void *bytes, size_t count) {
    struct curl_blob blob = {(void *)bytes, count, CURL_BLOB_COPY};
    easy_setopt(session->handle, option, &blob);
}

void ccurl_set_authorities(ccurl_session *session, const void *pem, size_t count, bool is_exclusive) {
    easy_setopt(session->handle, CURLOPT_CAINFO, (char *)NULL);
    if (is_exclusive) easy_setopt(session->handle, CURLOPT_CAPATH, (char *)NULL);
    set_blob(session, CURLOPT_CAINFO_BLOB, pem, count);
}

void ccurl_set_certificate(ccurl_session *session, const void *certificate, size_t count, const void *key, size_t key_count) {
    set_blob(session, CURLOPT_SSLCERT_BLOB, certificate, count);
    set_blob(session, CURLOPT_SSLKEY_BLOB, key, key_count);
}

static bool report(ccurl_session *session, ccurl_event event, const char *bytes, size_t count) {
    return session->receiver(session->owner, event, bytes, count);
}

static int on_sending(void *session, char *remote, char *local, int remote_port, int local_port) {
    return report(session, ccurl_sending, NULL, 0) ? CURL_PREREQFUNC_OK : CURL_PREREQFUNC_ABORT;
}

static size_t on_header(char *bytes, size_t size, size_t count, void *session) {
    return report(session, ccurl_header_line, bytes, size * count) ? size * count : 0;
}

static size_t on_body(char *bytes, size_t size, size_t count, void *session) {
    return report(session, ccurl_body_part, bytes, size * count) ? size * count : 0;
}

static int on_progress(void *session, curl_off_t to_receive, curl_off_t received, curl_off_t to_send, curl_off_t sent) {
    return !report(session, ccurl_progress, NULL, 0);
}

ccurl_outcome ccurl_perform(ccurl_session *session, ccurl_receiver receiver, void *owner) {
    CURL *handle = session->handle;
    session->receiver = receiver;
    session->owner = owner;
    session->error[0] = 0;
    easy_setopt(handle, CURLOPT_HTTPHEADER, session->headers);
    easy_setopt(handle, CURLOPT_ERRORBUFFER, session->error);
    easy_setopt(handle, CURLOPT_PREREQFUNCTION, on_sending);
    easy_setopt(handle, CURLOPT_PREREQDATA, session);
    easy_setopt(handle, CURLOPT_HEADERFUNCTION, on_header);
    easy_setopt(handle, CURLOPT_HEADERDATA, session);
    easy_setopt(handle, CURLOPT_WRITEFUNCTION, on_body);
    easy_setopt(handle, CURLOPT_WRITEDATA, session);
    easy_setopt(handle, CURLOPT_XFERINFOFUNCTION, on_progress);
    easy_setopt(handle, CURLOPT_XFERINFODATA, session);
    easy_setopt(handle, CURLOPT_NOPROGRESS, 0L);
    switch (session->code = easy_perform(handle)) {
    case CURLE_OK: return ccurl_done;
    case CURLE_OPERATION_TIMEDOUT: return ccurl_timed_out;
    case CURLE_PEER_FAILED_VERIFICATION:
    case CURLE_SSL_CONNECT_ERROR: return ccurl_tls_failed;
    default: return ccurl_failed;
    }
}

const char *ccurl_error(ccurl_session *session) {
    // The details of an invalid URL may quote it, and it may be a secret.
    return session->error[0] && session->code != CURLE_URL_MALFORMAT ? session->error : easy_strerror(session->code);
}

long ccurl_status(ccurl_session *session) {
    long status = 0;
    easy_getinfo(session->handle, CURLINFO_RESPONSE_CODE, &status);
    return status;
}

const char *ccurl_url(ccurl_session *session) {
    char *url = NULL;
    easy_getinfo(session->handle, CURLINFO_EFFECTIVE_URL, &url);
    return url ? url : "";
}
