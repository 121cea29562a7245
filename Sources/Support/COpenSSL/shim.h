/* Makes OpenSSL (TLS) visible to Swift. Needs 3.0 or later. Much of its interface is macros, which Swift cannot import: inline
   functions stand in for them. */
#ifndef WEIR_COPENSSL_SHIM_H
#define WEIR_COPENSSL_SHIM_H

#include <openssl/err.h>
#include <openssl/hmac.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

/* A new context, for sessions that are neither compressed nor negotiated again. Distributions refuse RSA keys below 2048 bits unless
   told otherwise, but clusters may have them since they were set up; below 1024 is refused. */
static inline SSL_CTX *weir_ssl_context(int minimum_version) {
    SSL_CTX *context = SSL_CTX_new(TLS_method());
    if (context) {
        SSL_CTX_set_min_proto_version(context, minimum_version);
        SSL_CTX_set_security_level(context, 1);
        SSL_CTX_set_options(context, SSL_OP_NO_COMPRESSION | SSL_OP_NO_RENEGOTIATION);
    }
    return context;
}

static inline EVP_PKEY *weir_generate_p256_key(void) { return EVP_PKEY_Q_keygen(NULL, NULL, "EC", "P-256"); }

/* With it, a pre-shared key is always combined with an ephemeral one, whatever the system's configuration says. */
static inline void weir_ssl_require_forward_secrecy(SSL_CTX *context) { SSL_CTX_clear_options(context, SSL_OP_ALLOW_NO_DHE_KEX); }

static inline int weir_ssl_set_server_name(SSL *session, const char *name) { return SSL_set_tlsext_host_name(session, name); }

/* Chooses what a server speaks of what its client offers (ALPN, RFC 7301): HTTP/2, else HTTP/1.1, else whatever it tries. */
static inline int weir_ssl_choose_http(
    SSL *session, const unsigned char **chosen, unsigned char *count, const unsigned char *offered, unsigned int offered_count,
    void *unused) {
    static const unsigned char known[] = "\x02h2\x08http/1.1";
    int result = SSL_select_next_proto((unsigned char **)chosen, count, known, sizeof known - 1, offered, offered_count);
    (void)session, (void)unused;
    return result == OPENSSL_NPN_NEGOTIATED ? SSL_TLSEXT_ERR_OK : SSL_TLSEXT_ERR_NOACK;
}

#endif
