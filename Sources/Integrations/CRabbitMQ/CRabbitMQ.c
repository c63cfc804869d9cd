#include "CRabbitMQ.h"

#include <amqp.h>
#include <amqp_framing.h>
#include <amqp_ssl_socket.h>
#include <amqp_tcp_socket.h>
#include <openssl/ssl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/time.h>

// The broker drops a connection whose client is silent for longer: then a frozen client can send nothing more on it.
enum { HEARTBEAT_SECONDS = 10, CHANNEL = 1 };

struct hf_amqp {
    amqp_connection_state_t connection;
    amqp_socket_t *socket; // belongs to the connection
    struct timeval patience;
    amqp_message_t message; // the last one of hf_amqp_get
    int has_message;
    uint64_t tag;
    int is_open;
    char error[512];
};

hf_amqp *hf_amqp_create(void) {
    hf_amqp *visit = calloc(1, sizeof(hf_amqp));
    if (visit) visit->connection = amqp_new_connection();
    if (visit && visit->connection) return visit;
    free(visit);
    return NULL;
}

const char *hf_amqp_error(const hf_amqp *visit) { return visit->error; }

static void forget_message(hf_amqp *visit) {
    if (visit->has_message) amqp_destroy_message(&visit->message);
    visit->has_message = 0;
}

void hf_amqp_close(hf_amqp *visit) {
    forget_message(visit);
    if (visit->is_open) amqp_connection_close(visit->connection, AMQP_REPLY_SUCCESS);
    amqp_destroy_connection(visit->connection);
    free(visit);
}

static int fail(hf_amqp *visit, int result, const char *text, size_t length) {
    snprintf(visit->error, sizeof visit->error, "%.*s", (int)(length < 500 ? length : 500), text);
    if (result == HF_AMQP_LOST) visit->is_open = 0; // no answer to a farewell either
    return result;
}

static int lost(hf_amqp *visit, int status) {
    const char *text = amqp_error_string2(status);
    return fail(visit, HF_AMQP_LOST, text, strlen(text));
}

// Translates a broker's reply. With most refusals, the broker closes the channel or the connection.
static int judge(hf_amqp *visit, amqp_rpc_reply_t reply) {
    switch (reply.reply_type) {
        case AMQP_RESPONSE_NORMAL: return HF_AMQP_OK;
        case AMQP_RESPONSE_SERVER_EXCEPTION: break;
        default: return lost(visit, reply.library_error);
    }
    uint16_t code;
    amqp_bytes_t text;
    if (reply.reply.id == AMQP_CHANNEL_CLOSE_METHOD) {
        const amqp_channel_close_t *close = reply.reply.decoded;
        code = close->reply_code, text = close->reply_text;
    } else if (reply.reply.id == AMQP_CONNECTION_CLOSE_METHOD) {
        const amqp_connection_close_t *close = reply.reply.decoded;
        code = close->reply_code, text = close->reply_text;
        visit->is_open = 0;
    } else {
        return lost(visit, AMQP_STATUS_UNEXPECTED_STATE);
    }
    int result = code == AMQP_NOT_FOUND ? HF_AMQP_MISSING
        : code == AMQP_RESOURCE_LOCKED  ? HF_AMQP_LOCKED
        : code == AMQP_CONNECTION_FORCED || code == AMQP_INTERNAL_ERROR ? HF_AMQP_LOST
                                        : HF_AMQP_REFUSED;
    return fail(visit, result, text.bytes, text.len);
}

int hf_amqp_use_tls(
    hf_amqp *visit, const char *host, const char *authorities, const char *system_file, const char *certificate,
    const char *key) {
    visit->socket = amqp_ssl_socket_new(visit->connection);
    if (!visit->socket) return lost(visit, AMQP_STATUS_NO_MEMORY);
    SSL_CTX *context = amqp_ssl_socket_get_context(visit->socket);
    if (!authorities) {
        SSL_CTX_set_default_verify_paths(context);
        if (system_file) SSL_CTX_load_verify_file(context, system_file);
    } else if (amqp_ssl_socket_set_cacert(visit->socket, authorities) != AMQP_STATUS_OK) {
        return fail(visit, HF_AMQP_REFUSED, "the file of ssl_ca_certs has no certificates in PEM form", 500);
    }
    if (certificate && amqp_ssl_socket_set_key(visit->socket, certificate, key) != AMQP_STATUS_OK) {
        return fail(visit, HF_AMQP_REFUSED, "ssl_certfile and ssl_keyfile are no certificate with its key", 500);
    }
    // librabbitmq itself finds no IP addresses in certificates, but OpenSSL does.
    X509_VERIFY_PARAM *expected = SSL_CTX_get0_param(context);
    if (!X509_VERIFY_PARAM_set1_ip_asc(expected, host)) X509_VERIFY_PARAM_set1_host(expected, host, 0);
    amqp_ssl_socket_set_verify_hostname(visit->socket, 0);
    amqp_ssl_socket_set_verify_peer(visit->socket, 1);
    return HF_AMQP_OK;
}

int hf_amqp_connect(
    hf_amqp *visit, const char *host, int port, const char *user, const char *password, const char *virtual_host,
    int seconds) {
    visit->patience = (struct timeval){.tv_sec = seconds};
    if (!visit->socket) visit->socket = amqp_tcp_socket_new(visit->connection);
    if (!visit->socket) return lost(visit, AMQP_STATUS_NO_MEMORY);
    int status = amqp_socket_open_noblock(visit->socket, host, port, &visit->patience);
    if (status == AMQP_STATUS_SSL_PEER_VERIFY_FAILED) {
        return fail(visit, HF_AMQP_LOST, "the server's certificate is not trusted or does not name this host", 500);
    }
    if (status == AMQP_STATUS_OK) status = amqp_set_handshake_timeout(visit->connection, &visit->patience);
    if (status == AMQP_STATUS_OK) status = amqp_set_rpc_timeout(visit->connection, &visit->patience);
    if (status != AMQP_STATUS_OK) return lost(visit, status);
    amqp_rpc_reply_t reply = amqp_login(
        visit->connection, virtual_host, AMQP_DEFAULT_MAX_CHANNELS, AMQP_DEFAULT_FRAME_SIZE, HEARTBEAT_SECONDS,
        AMQP_SASL_METHOD_PLAIN, user, password);
    // Older brokers just close the connection of a wrong user.
    if (reply.reply_type == AMQP_RESPONSE_LIBRARY_EXCEPTION &&
        (reply.library_error == AMQP_STATUS_CONNECTION_CLOSED || reply.library_error == AMQP_STATUS_SOCKET_ERROR)) {
        return fail(visit, HF_AMQP_LOST, "the broker ended the login: user, password or virtual host is wrong", 500);
    }
    int result = judge(visit, reply);
    if (result != HF_AMQP_OK) return result;
    visit->is_open = 1;
    amqp_channel_open(visit->connection, CHANNEL);
    result = judge(visit, amqp_get_rpc_reply(visit->connection));
    if (result != HF_AMQP_OK) return result;
    amqp_confirm_select(visit->connection, CHANNEL);
    return judge(visit, amqp_get_rpc_reply(visit->connection));
}

int hf_amqp_declare(hf_amqp *visit, const char *queue, int kind, int32_t expiry, uint32_t *count) {
    amqp_table_entry_t entry = {
        .key = amqp_cstring_bytes("x-expires"), .value = {.kind = AMQP_FIELD_KIND_I32, .value.i32 = expiry}};
    amqp_table_t arguments = {.num_entries = expiry > 0 ? 1 : 0, .entries = &entry};
    const amqp_queue_declare_ok_t *answer = amqp_queue_declare(
        visit->connection, CHANNEL, amqp_cstring_bytes(queue), kind == HF_AMQP_LOOK, kind == HF_AMQP_KEEP,
        kind == HF_AMQP_CLAIM, 0, arguments);
    int result = judge(visit, amqp_get_rpc_reply(visit->connection));
    *count = answer ? answer->message_count : 0;
    return result;
}

int hf_amqp_delete(hf_amqp *visit, const char *queue) {
    amqp_queue_delete(visit->connection, CHANNEL, amqp_cstring_bytes(queue), 0, 0);
    return judge(visit, amqp_get_rpc_reply(visit->connection));
}

// Publisher confirms: the broker answers basic.ack or basic.nack. It sends hardly anything else meanwhile.
static int await_confirmation(hf_amqp *visit) {
    for (;;) {
        amqp_frame_t frame;
        int status = amqp_simple_wait_frame_noblock(visit->connection, &frame, &visit->patience);
        if (status != AMQP_STATUS_OK) return lost(visit, status);
        if (frame.frame_type != AMQP_FRAME_METHOD) continue;
        switch (frame.payload.method.id) {
            case AMQP_BASIC_ACK_METHOD: return HF_AMQP_OK;
            case AMQP_BASIC_NACK_METHOD: return HF_AMQP_NACKED;
            case AMQP_CHANNEL_CLOSE_METHOD:
            case AMQP_CONNECTION_CLOSE_METHOD: {
                amqp_rpc_reply_t reply = {
                    .reply_type = AMQP_RESPONSE_SERVER_EXCEPTION, .reply = frame.payload.method};
                return judge(visit, reply);
            }
            default: break;
        }
    }
}

int hf_amqp_send(hf_amqp *visit, const hf_amqp_message *message) {
    amqp_pool_t pool;
    init_amqp_pool(&pool, 4096);
    amqp_basic_properties_t properties = {
        ._flags = AMQP_BASIC_CONTENT_TYPE_FLAG | AMQP_BASIC_CONTENT_ENCODING_FLAG | AMQP_BASIC_HEADERS_FLAG |
            AMQP_BASIC_DELIVERY_MODE_FLAG | AMQP_BASIC_PRIORITY_FLAG | AMQP_BASIC_CORRELATION_ID_FLAG |
            AMQP_BASIC_REPLY_TO_FLAG | AMQP_BASIC_TIMESTAMP_FLAG,
        .content_type = amqp_cstring_bytes("application/json"),
        .content_encoding = amqp_cstring_bytes("utf-8"),
        .delivery_mode = AMQP_DELIVERY_PERSISTENT,
        .priority = 0,
        .correlation_id = amqp_cstring_bytes(message->id),
        .reply_to = amqp_cstring_bytes(message->reply_to),
        .timestamp = message->time,
    };
    size_t offset = 0;
    amqp_bytes_t headers = {.len = message->headers_length, .bytes = (void *)message->headers};
    int status = amqp_decode_table(headers, &pool, &properties.headers, &offset);
    if (status == AMQP_STATUS_OK) {
        amqp_bytes_t body = {.len = message->body_length, .bytes = (void *)message->body};
        status = amqp_basic_publish(
            visit->connection, CHANNEL, amqp_empty_bytes, amqp_cstring_bytes(message->queue), 0, 0, &properties, body);
    }
    empty_amqp_pool(&pool);
    return status == AMQP_STATUS_OK ? await_confirmation(visit) : lost(visit, status);
}

int hf_amqp_get(hf_amqp *visit, const char *queue, const void **body, size_t *length, uint64_t *time) {
    forget_message(visit);
    amqp_maybe_release_buffers(visit->connection);
    amqp_rpc_reply_t reply = amqp_basic_get(visit->connection, CHANNEL, amqp_cstring_bytes(queue), 0);
    int result = judge(visit, reply);
    if (result != HF_AMQP_OK) return result;
    if (reply.reply.id == AMQP_BASIC_GET_EMPTY_METHOD) return HF_AMQP_EMPTY;
    visit->tag = ((const amqp_basic_get_ok_t *)reply.reply.decoded)->delivery_tag;
    result = judge(visit, amqp_read_message(visit->connection, CHANNEL, &visit->message, 0));
    if (result != HF_AMQP_OK) return result;
    visit->has_message = 1;
    *body = visit->message.body.bytes;
    *length = visit->message.body.len;
    int has_time = (visit->message.properties._flags & AMQP_BASIC_TIMESTAMP_FLAG) != 0;
    *time = has_time ? visit->message.properties.timestamp : 0;
    return HF_AMQP_OK;
}

int hf_amqp_drop(hf_amqp *visit) {
    int status = amqp_basic_ack(visit->connection, CHANNEL, visit->tag, 0);
    return status == AMQP_STATUS_OK ? HF_AMQP_OK : lost(visit, status);
}
