// Net-SNMP keeps SNMPv3 users, engine times and request IDs in globals without locks, so every call into it holds one mutex. Its
// synchronous functions, including engine discovery, would wait with that mutex held; this file waits itself.
#define _GNU_SOURCE
#include "csnmp.h"

#include <net-snmp/net-snmp-config.h>
#include <net-snmp/net-snmp-includes.h>

#include <dlfcn.h>
#include <fcntl.h>
#include <net-snmp/library/large_fd_set.h>
#include <net-snmp/library/lcd_time.h>
#include <poll.h>
#include <pthread.h>

#define FUNCTIONS(F) \
    F(free_etimelist) F(generate_Ku) F(init_callbacks) F(init_snmpv3) F(netsnmp_container_init_list) F(netsnmp_ds_set_boolean) F(netsnmp_ds_set_string) \
    F(netsnmp_large_fd_set_cleanup) F(netsnmp_large_fd_set_init) F(netsnmp_large_fd_setfd) F(netsnmp_register_loghandler) \
    F(sc_get_auth_oid) F(sc_get_priv_oid) F(snmp_add_null_var) F(snmp_api_errstring) F(snmp_call_callbacks) F(snmp_clone_pdu) \
    F(snmp_errstring) F(snmp_free_pdu) F(snmp_pdu_create) F(snmp_sess_async_send) F(snmp_sess_close) F(snmp_sess_init) \
    F(snmp_sess_open) F(snmp_sess_read2) F(snmp_sess_session) F(snmp_sess_timeout) F(snmp_sess_transport) F(snmpv3_get_report_type) \
    F(usm_create_user_from_session) F(usm_free_user) F(usm_get_userList) F(usm_lookup_auth_type) \
    F(usm_lookup_priv_type) F(usm_remove_user) F(search_enginetime_list) F(set_enginetime)
#define DECLARE(name) __typeof__(name) *name;
static struct {
    FUNCTIONS(DECLARE)
} lib;

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static netsnmp_session defaults;
static int open_count;

struct csnmp_credentials {
    /// The template of its sessions.
    netsnmp_session settings;
};

struct csnmp_session {
    void *handle;
    int is_waiting;
    netsnmp_pdu *response;
    /// The agent's boots and time, while the mutex is not held.
    enginetime clock;
    int has_clock;
};

const char *csnmp_load(void) {
    // The structures in the headers belong to this version of the library.
    void *library = dlopen("libnetsnmp.so.40", RTLD_NOW);
    if (!library) return dlerror();
#define LOOK_UP(name) \
    if (!(lib.name = (__typeof__(lib.name))dlsym(library, #name))) return dlerror();
    FUNCTIONS(LOOK_UP)
    // Not init_snmp, which also reads MIBs and configuration files, writes to /var/lib/snmp and changes the locale.
    lib.netsnmp_ds_set_string(NETSNMP_DS_LIBRARY_ID, NETSNMP_DS_LIB_APPTYPE, "weir");
    lib.netsnmp_ds_set_boolean(NETSNMP_DS_LIBRARY_ID, NETSNMP_DS_LIB_DONT_READ_CONFIGS, 1);
    lib.netsnmp_ds_set_boolean(NETSNMP_DS_LIBRARY_ID, NETSNMP_DS_LIB_DONT_PERSIST_STATE, 1);
    lib.netsnmp_register_loghandler(NETSNMP_LOGHANDLER_NONE, LOG_DEBUG);
    lib.init_callbacks();
    lib.netsnmp_container_init_list();
    lib.snmp_sess_init(&defaults);
    lib.init_snmpv3("weir");
    lib.snmp_call_callbacks(SNMP_CALLBACK_LIBRARY, SNMP_CALLBACK_POST_PREMIB_READ_CONFIG, NULL);
    lib.snmp_call_callbacks(SNMP_CALLBACK_LIBRARY, SNMP_CALLBACK_POST_READ_CONFIG, NULL);
    return NULL;
}

csnmp_credentials *csnmp_new_credentials(void) {
    csnmp_credentials *credentials = malloc(sizeof *credentials);
    if (credentials) credentials->settings = defaults;
    return credentials;
}

const char *csnmp_set_community(csnmp_credentials *credentials, int version, const char *community) {
    netsnmp_session *settings = &credentials->settings;
    settings->version = version == 1 ? SNMP_VERSION_1 : SNMP_VERSION_2c;
    settings->community = (u_char *)strdup(community);
    settings->community_len = strlen(community);
    return settings->community_len ? NULL : "snmp.community is empty";
}

static int derive_key(const netsnmp_session *settings, const char *password, u_char *key, size_t *size) {
    return lib.generate_Ku(settings->securityAuthProto, (u_int)settings->securityAuthProtoLen, (const u_char *)password, strlen(password), key,
                           size) == SNMPERR_SUCCESS;
}

const char *csnmp_set_user(csnmp_credentials *credentials, const char *user, const char *auth_protocol, const char *auth_password,
                           const char *priv_protocol, const char *priv_password) {
    netsnmp_session *settings = &credentials->settings;
    if (!*user) return "SNMPv3 requires snmp.user";
    settings->version = SNMP_VERSION_3;
    settings->securityModel = SNMP_SEC_MODEL_USM;
    settings->securityName = strdup(user);
    settings->securityNameLen = strlen(user);
    settings->securityLevel = SNMP_SEC_LEVEL_NOAUTH;
    if (!*auth_password) return *priv_password ? "snmp.privpasswd requires snmp.authpasswd" : NULL;

    settings->securityLevel = SNMP_SEC_LEVEL_AUTHNOPRIV;
    const int auth = lib.usm_lookup_auth_type(auth_protocol);
    if (auth <= NETSNMP_USMAUTH_NOAUTH) return "Net-SNMP does not support this snmp.authprotocol";
    settings->securityAuthProto = lib.sc_get_auth_oid(auth, &settings->securityAuthProtoLen);
    settings->securityAuthKeyLen = USM_AUTH_KU_LEN;
    if (!derive_key(settings, auth_password, settings->securityAuthKey, &settings->securityAuthKeyLen)) return "snmp.authpasswd needs at least 8 characters";
    if (!*priv_password) return NULL;

    settings->securityLevel = SNMP_SEC_LEVEL_AUTHPRIV;
    const int priv = lib.usm_lookup_priv_type(priv_protocol);
    if (priv <= 0 || !(settings->securityPrivProto = lib.sc_get_priv_oid(priv, &settings->securityPrivProtoLen)))
        return "Net-SNMP does not support this snmp.privprotocol";
    settings->securityPrivKeyLen = USM_PRIV_KU_LEN;
    return derive_key(settings, priv_password, settings->securityPrivKey, &settings->securityPrivKeyLen) ? NULL : "snmp.privpasswd needs at least 8 characters";
}

csnmp_session *csnmp_open(const csnmp_credentials *credentials, const char *peer, long timeout_microseconds, int retries) {
    netsnmp_session wanted = credentials->settings;
    wanted.peername = (char *)peer;
    wanted.timeout = timeout_microseconds;
    wanted.retries = retries;
    csnmp_session *session = calloc(1, sizeof *session);
    if (!session) return NULL;
    pthread_mutex_lock(&lock);
    session->handle = lib.snmp_sess_open(&wanted);
    if (session->handle) {
        open_count++;
        // Opening clears this flag. Without it the library would discover the engine itself, and wait with the mutex held.
        lib.snmp_sess_session(session->handle)->flags |= SNMP_FLAGS_DONT_PROBE;
        fcntl(lib.snmp_sess_transport(session->handle)->sock, F_SETFD, FD_CLOEXEC);
    }
    pthread_mutex_unlock(&lock);
    if (session->handle) return session;
    free(session);
    return NULL;
}

void csnmp_close(csnmp_session *session) {
    pthread_mutex_lock(&lock);
    lib.snmp_sess_close(session->handle);
    // Keys are stored per engine ID, and would accumulate.
    if (--open_count == 0) {
        for (struct usmUser *user; (user = lib.usm_get_userList());) {
            lib.usm_remove_user(user);
            lib.usm_free_user(user);
        }
    }
    pthread_mutex_unlock(&lock);
    free(session);
}

/// The library stores times by engine ID, but devices that were cloned from one image share theirs, and all but the oldest would be
/// outside the time window. So its table has only the entry of the session that holds the mutex.
static void enter(csnmp_session *session) {
    pthread_mutex_lock(&lock);
    if (!session->has_clock) return;
    const netsnmp_session *state = lib.snmp_sess_session(session->handle);
    const u_int length = (u_int)state->securityEngineIDLen;
    lib.set_enginetime(state->securityEngineID, length, session->clock.engineBoot, session->clock.engineTime, 1);
    enginetime *entry = lib.search_enginetime_list(state->securityEngineID, length);
    if (!entry) return;
    session->clock.engineID = entry->engineID;
    session->clock.next = entry->next;
    *entry = session->clock;
}

static void leave(csnmp_session *session) {
    const netsnmp_session *state = lib.snmp_sess_session(session->handle);
    const u_int length = (u_int)state->securityEngineIDLen;
    const enginetime *entry = length ? lib.search_enginetime_list(state->securityEngineID, length) : NULL;
    session->has_clock = entry != NULL;
    if (entry) session->clock = *entry;
    lib.free_etimelist();
    pthread_mutex_unlock(&lock);
}

static int on_event(int event, netsnmp_session *unused, int request, netsnmp_pdu *pdu, void *owner) {
    csnmp_session *session = owner;
    if (event == NETSNMP_CALLBACK_OP_RESEND || event == NETSNMP_CALLBACK_OP_CONNECT) return 1;
    if (!session->response && pdu && (event == NETSNMP_CALLBACK_OP_RECEIVED_MESSAGE || event == NETSNMP_CALLBACK_OP_SEC_ERROR))
        session->response = lib.snmp_clone_pdu(pdu);
    session->is_waiting = 0;
    return 1;
}

/// Takes over the request, and sets `session->response` unless it returns an error. Releases the mutex while it waits.
static const char *exchange(csnmp_session *session, netsnmp_pdu *request) {
    session->response = NULL;
    session->is_waiting = 1;
    if (!lib.snmp_sess_async_send(session->handle, request, on_event, session)) {
        lib.snmp_free_pdu(request);
        return "cannot send the request";
    }
    struct pollfd readable = {lib.snmp_sess_transport(session->handle)->sock, POLLIN, 0};
    while (session->is_waiting) {
        const int milliseconds = (int)(lib.snmp_sess_session(session->handle)->timeout / 1000) + 1;
        leave(session);
        const int is_readable = poll(&readable, 1, milliseconds) > 0;
        enter(session);
        if (is_readable) {
            netsnmp_large_fd_set set;
            lib.netsnmp_large_fd_set_init(&set, readable.fd + 1);
            NETSNMP_LARGE_FD_ZERO(&set);
            lib.netsnmp_large_fd_setfd(readable.fd, &set);
            lib.snmp_sess_read2(session->handle, &set);
            lib.netsnmp_large_fd_set_cleanup(&set);
        }
        if (session->is_waiting) lib.snmp_sess_timeout(session->handle);
    }
    return session->response ? NULL : "no response";
}

/// The library would reuse the keys of an earlier session, which may have had the same user with other passwords.
static void forget_user(const netsnmp_session *state) {
    for (struct usmUser *user = lib.usm_get_userList(); user; user = user->next) {
        if (!user->engineIDLen || user->engineIDLen != state->securityEngineIDLen) continue;
        if (memcmp(user->engineID, state->securityEngineID, user->engineIDLen) || strcmp(user->name, state->securityName)) continue;
        lib.usm_remove_user(user);
        lib.usm_free_user(user);
        return;
    }
}

/// RFC 3414, section 4: the report about an unauthenticated request without a user name contains the engine ID.
static const char *discover_engine(csnmp_session *session) {
    netsnmp_session *state = lib.snmp_sess_session(session->handle);
    if (state->version != SNMP_VERSION_3 || state->securityEngineIDLen) return NULL;
    netsnmp_pdu *probe = lib.snmp_pdu_create(SNMP_MSG_GET);
    probe->version = SNMP_VERSION_3;
    probe->securityName = strdup("");
    probe->securityLevel = SNMP_SEC_LEVEL_NOAUTH;
    probe->securityModel = SNMP_SEC_MODEL_USM;
    const char *error = exchange(session, probe);
    if (error) return error;
    lib.snmp_free_pdu(session->response);
    forget_user(state);
    return state->securityEngineIDLen && lib.usm_create_user_from_session(state) == SNMPERR_SUCCESS ? NULL : "engine ID discovery failed";
}

static const char *deliver(netsnmp_pdu *response, csnmp_receiver receiver, void *owner) {
    if (response->command == SNMP_MSG_REPORT) return lib.snmp_api_errstring(lib.snmpv3_get_report_type(response));
    // How SNMPv1 reports the end of the MIB.
    if (response->errstat == SNMP_ERR_NOSUCHNAME) return NULL;
    if (response->errstat) return lib.snmp_errstring((int)response->errstat);
    for (netsnmp_variable_list *object = response->variables; object && object->type != SNMP_ENDOFMIBVIEW; object = object->next_variable) {
        uint32_t name[MAX_OID_LEN];
        const size_t count = object->name_length < MAX_OID_LEN ? object->name_length : MAX_OID_LEN;
        for (size_t i = 0; i < count; i++) name[i] = (uint32_t)object->name[i];
        if ((object->type == ASN_INTEGER || object->type == ASN_GAUGE) && object->val.integer)
            receiver(owner, name, count, NULL, 0, *object->val.integer);
        else if (object->type == ASN_OCTET_STR && object->val.string)
            receiver(owner, name, count, object->val.string, object->val_len, 0);
        else
            receiver(owner, name, count, (const uint8_t *)"", 0, 0);
    }
    return NULL;
}

const char *csnmp_next(csnmp_session *session, const uint32_t *name, size_t name_count, int count, csnmp_receiver receiver, void *owner,
                       int *concerns_object) {
    // The library formats some messages in one static buffer.
    static _Thread_local char message[128];
    oid wide[MAX_OID_LEN];
    if (name_count > MAX_OID_LEN) return "object identifier too long";
    for (size_t i = 0; i < name_count; i++) wide[i] = name[i];
    enter(session);
    const char *error = discover_engine(session);
    if (!error) {
        const int is_bulk = lib.snmp_sess_session(session->handle)->version != SNMP_VERSION_1 && count > 1;
        netsnmp_pdu *request = lib.snmp_pdu_create(is_bulk ? SNMP_MSG_GETBULK : SNMP_MSG_GETNEXT);
        if (is_bulk) request->non_repeaters = 0, request->max_repetitions = count;
        lib.snmp_add_null_var(request, wide, name_count);
        error = exchange(session, request);
    }
    if (!error) {
        error = deliver(session->response, receiver, owner);
        *concerns_object = session->response->command == SNMP_MSG_RESPONSE && session->response->errstat != SNMP_ERR_AUTHORIZATIONERROR;
        lib.snmp_free_pdu(session->response);
    }
    if (error) snprintf(message, sizeof message, "%s", error);
    leave(session);
    return error ? message : NULL;
}
