// Replaces the functions for which a program linked on Debian 12 would need a glibc newer than 2.34.

#include <errno.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/random.h>

#define PRIVATE __attribute__((visibility("hidden")))

// glibc 2.35 gave both a new version, which only reports errors in another way.
double first_hypot(double x, double y);
float first_hypotf(float x, float y);
#if defined(__x86_64__)
#define FIRST "GLIBC_2.2.5"
#else
#define FIRST "GLIBC_2.17"
#endif
__asm__(".symver first_hypot, hypot@" FIRST);
__asm__(".symver first_hypotf, hypotf@" FIRST);

PRIVATE double hypot(double x, double y) { return first_hypot(x, y); }
PRIVATE float hypotf(float x, float y) { return first_hypotf(x, y); }

// glibc has both since 2.36. Expat salts its hash tables with the first, and std::random_device uses the second.
PRIVATE void arc4random_buf(void *buffer, size_t length) {
    while (getrandom(buffer, length, 0) != (ssize_t)length) {
        if (errno != EINTR) abort();
    }
}

PRIVATE uint32_t arc4random(void) {
    uint32_t value;
    arc4random_buf(&value, sizeof value);
    return value;
}
