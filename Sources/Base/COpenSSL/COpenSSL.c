#include "COpenSSL.h"

#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/rand.h>

// Fetched once and kept: with EVP_sha256() every digest would search the providers again, under their locks.
static EVP_MD *algorithm;
static EVP_CIPHER *cipher;
static CRYPTO_ONCE once = CRYPTO_ONCE_STATIC_INIT;

static void fetch(void) {
    // Unless somebody was first, libcrypto stays usable until the process ends: a thread may still digest in exit().
    OPENSSL_init_crypto(OPENSSL_INIT_NO_ATEXIT, NULL);
    algorithm = EVP_MD_fetch(NULL, "SHA256", NULL);
    cipher = EVP_CIPHER_fetch(NULL, "AES-256-GCM", NULL);
}

static const EVP_MD *sha256(void) { return CRYPTO_THREAD_run_once(&once, fetch) ? algorithm : NULL; }

int hf_sha1(const uint8_t *bytes, size_t count, uint8_t *digest) {
    return EVP_Digest(bytes, count, digest, NULL, EVP_sha1(), NULL) == 1;
}

int hf_sha256(const uint8_t *bytes, size_t count, uint8_t *digest) {
    const EVP_MD *type = sha256();
    return type && EVP_Digest(bytes, count, digest, NULL, type, NULL) == 1;
}

EVP_MD_CTX *hf_sha256_create(void) {
    const EVP_MD *type = sha256();
    EVP_MD_CTX *context = EVP_MD_CTX_new();
    if (type && context && EVP_DigestInit_ex(context, type, NULL) == 1) return context;
    EVP_MD_CTX_free(context);
    return NULL;
}

int hf_sha256_update(EVP_MD_CTX *context, const uint8_t *bytes, size_t count) {
    return EVP_DigestUpdate(context, bytes, count) == 1;
}

int hf_sha256_final(EVP_MD_CTX *context, uint8_t *digest) { return EVP_DigestFinal_ex(context, digest, NULL) == 1; }

void hf_sha256_free(EVP_MD_CTX *context) { EVP_MD_CTX_free(context); }

int hf_hmac_sha256(const uint8_t *key, size_t key_count, const uint8_t *bytes, size_t count, uint8_t *code) {
    const size_t room = HF_SHA256_BYTES;
    return EVP_Q_mac(NULL, "HMAC", NULL, "SHA256", NULL, key, key_count, bytes, count, code, room, NULL) != NULL;
}

int hf_constant_time_equal(const uint8_t *left, const uint8_t *right, size_t count) {
    return CRYPTO_memcmp(left, right, count) == 0;
}

// Runs the cipher in one direction. It writes the tag when it encrypts, and checks the tag when it decrypts.
static int gcm(int encrypts, const uint8_t *key, const uint8_t *nonce, const uint8_t *context, int context_count,
               const uint8_t *input, int count, uint8_t *output, uint8_t *tag) {
    EVP_CIPHER_CTX *state = EVP_CIPHER_CTX_new();
    int length = 0;
    int done = state && cipher && EVP_CipherInit_ex2(state, cipher, key, nonce, encrypts, NULL) == 1 &&
               EVP_CipherUpdate(state, NULL, &length, context, context_count) == 1 &&
               (count == 0 || EVP_CipherUpdate(state, output, &length, input, count) == 1) &&
               (encrypts || EVP_CIPHER_CTX_ctrl(state, EVP_CTRL_AEAD_SET_TAG, HF_TAG_BYTES, tag) == 1) &&
               EVP_CipherFinal_ex(state, output + count, &length) == 1 &&
               (!encrypts || EVP_CIPHER_CTX_ctrl(state, EVP_CTRL_AEAD_GET_TAG, HF_TAG_BYTES, tag) == 1);
    EVP_CIPHER_CTX_free(state);
    return done;
}

int hf_seal(const uint8_t *key, const uint8_t *context, int context_count, const uint8_t *bytes, int count,
            uint8_t *sealed) {
    uint8_t *body = sealed + HF_NONCE_BYTES;
    return CRYPTO_THREAD_run_once(&once, fetch) && RAND_bytes(sealed, HF_NONCE_BYTES) == 1 &&
           gcm(1, key, sealed, context, context_count, bytes, count, body, body + count);
}

int hf_open(const uint8_t *key, const uint8_t *context, int context_count, const uint8_t *sealed, int count,
            uint8_t *bytes) {
    const uint8_t *body = sealed + HF_NONCE_BYTES;
    return CRYPTO_THREAD_run_once(&once, fetch) &&
           gcm(0, key, sealed, context, context_count, body, count, bytes, (uint8_t *)body + count);
}

int hf_base64_encode(const uint8_t *bytes, int count, uint8_t *text) { return EVP_EncodeBlock(text, bytes, count); }

int hf_base64_decode(const uint8_t *text, int count, uint8_t *bytes) {
    int length = count >= 4 && count % 4 == 0 ? EVP_DecodeBlock(bytes, text, count) : -1;
    return length < 3 ? -1 : length - (text[count - 1] == '=') - (text[count - 2] == '=');
}
