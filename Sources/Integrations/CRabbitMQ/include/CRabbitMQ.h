// A short visit to an AMQP 0-9-1 broker with librabbitmq: connect, look at queues, send a message, leave.
//
// The only place that knows librabbitmq's structs. Every function blocks, at most for the seconds that were given to
// hf_amqp_connect, so call them on a thread that may block. A visit belongs to one thread at a time (librabbitmq's
// rule: "you cannot share a socket, an amqp_connection_state_t, or a channel between threads"). After any result below
// HF_AMQP_OK the visit is over: only hf_amqp_error and hf_amqp_close may follow.
#ifndef HOLDFAST_CRABBITMQ_H
#define HOLDFAST_CRABBITMQ_H

#include <stddef.h>
#include <stdint.h>

enum {
    HF_AMQP_OK = 0,
    HF_AMQP_EMPTY = 1,    ///< hf_amqp_get: there is no message left
    HF_AMQP_NACKED = 2,   ///< hf_amqp_send: one of the queues did not take the message
    HF_AMQP_LOST = -1,    ///< no connection, or no answer in time
    HF_AMQP_REFUSED = -2, ///< the broker refused the login, the queue or the message
    HF_AMQP_MISSING = -3, ///< there is no such queue
    HF_AMQP_LOCKED = -4,  ///< the queue belongs to another connection
};

enum {
    HF_AMQP_LOOK = 0,  ///< the queue must be there
    HF_AMQP_KEEP = 1,  ///< a durable queue, made if it is missing
    HF_AMQP_CLAIM = 2, ///< a queue that belongs to this connection and is gone with it
};

typedef struct hf_amqp hf_amqp;

/// NULL when out of memory.
hf_amqp *hf_amqp_create(void);
/// Also ends the connection. What hf_amqp_get returned is in its queue again.
void hf_amqp_close(hf_amqp *visit);
const char *hf_amqp_error(const hf_amqp *visit);

/// Makes `hf_amqp_connect` use TLS. The server's certificate must be trusted and name `host`.
/// `authorities`: a PEM file with those that sign it; NULL means those that the system trusts.
/// `system_file`: where the system keeps those, which OpenSSL knows only for the distribution that built it; or NULL.
/// `certificate`, `key`: PEM files of this client; NULL if it has none.
int hf_amqp_use_tls(
    hf_amqp *visit, const char *host, const char *authorities, const char *system_file, const char *certificate,
    const char *key);

int hf_amqp_connect(
    hf_amqp *visit, const char *host, int port, const char *user, const char *password, const char *virtual_host,
    int seconds);

/// `expiry`: the milliseconds without use after which the broker deletes the queue; 0 keeps it. `count` gets the number
/// of its messages.
int hf_amqp_declare(hf_amqp *visit, const char *queue, int kind, int32_t expiry, uint32_t *count);

typedef struct hf_amqp_message {
    const char *queue;
    const char *id;       ///< the correlation id
    const char *reply_to; ///< the queue for answers
    uint64_t time;        ///< seconds since 1970
    const void *headers;  ///< a field table in AMQP's encoding, with its length
    size_t headers_length;
    const void *body; ///< JSON
    size_t body_length;
} hf_amqp_message;

/// Sends a persistent message, and returns when the broker has taken responsibility for it in every queue.
int hf_amqp_send(hf_amqp *visit, const hf_amqp_message *message);

/// Reads the next message without taking it away. `body` is valid until the next call; `time` is 0 if it has none.
int hf_amqp_get(hf_amqp *visit, const char *queue, const void **body, size_t *length, uint64_t *time);

/// Takes the last message of hf_amqp_get out of its queue.
int hf_amqp_drop(hf_amqp *visit);

int hf_amqp_delete(hf_amqp *visit, const char *queue);

#endif
