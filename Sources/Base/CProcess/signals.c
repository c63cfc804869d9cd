#define _GNU_SOURCE
#include "CProcess.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <sys/prctl.h>
#include <unistd.h>

// A self-pipe for each signal. Signals are numbered 1...64 on Linux.
static struct {
    atomic_int to_write;  // descriptor + 1; 0: not caught
    int to_read;
    atomic_bool was_typed;
    struct sigaction before;
} caught[65];
static pthread_mutex_t changes = PTHREAD_MUTEX_INITIALIZER;

static void on_signal(int signal, siginfo_t *origin, void *context) {
    (void)context;
    int before = errno;
    if (origin->si_code == SI_KERNEL) atomic_store(&caught[signal].was_typed, true);
    int descriptor = atomic_load(&caught[signal].to_write) - 1;
    if (descriptor >= 0) {
        // A full pipe means that thousands were not looked at yet: one more says nothing new.
        ssize_t ignored = write(descriptor, "!", 1);
        (void)ignored;
    }
    errno = before;
}

int cprocess_catch(int signal) {
    if (signal < 1 || signal > 64) return -EINVAL;
    pthread_mutex_lock(&changes);
    int ends[2] = {-1, -1};
    int error = 0;
    if (atomic_load(&caught[signal].to_write) != 0) {
        error = EBUSY;
    } else if (pipe2(ends, O_CLOEXEC | O_NONBLOCK) != 0) {
        error = errno;
    } else {
        caught[signal].to_read = ends[0];
        atomic_store(&caught[signal].to_write, ends[1] + 1);
        struct sigaction action = {.sa_sigaction = on_signal, .sa_flags = SA_RESTART | SA_SIGINFO};
        sigemptyset(&action.sa_mask);
        if (sigaction(signal, &action, &caught[signal].before) != 0) {
            error = errno;
            atomic_store(&caught[signal].to_write, 0);
            close(ends[0]);
            close(ends[1]);
        }
    }
    pthread_mutex_unlock(&changes);
    return error ? -error : ends[0];
}

void cprocess_release(int signal) {
    pthread_mutex_lock(&changes);
    int descriptor = atomic_exchange(&caught[signal].to_write, 0) - 1;
    if (descriptor >= 0) {
        sigaction(signal, &caught[signal].before, NULL);
        close(descriptor);
        close(caught[signal].to_read);
    }
    pthread_mutex_unlock(&changes);
}

bool cprocess_was_typed(int signal) { return signal >= 1 && signal <= 64 && atomic_load(&caught[signal].was_typed); }

void cprocess_raise_by_default(int number) {
    struct sigaction usual = {.sa_handler = SIG_DFL}, own;
    bool is_changed = sigaction(number, &usual, &own) == 0;
    sigset_t one, before;
    sigemptyset(&one);
    sigaddset(&one, number);
    pthread_sigmask(SIG_UNBLOCK, &one, &before);
    raise(number);
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    if (is_changed) sigaction(number, &own, NULL);
}

_Noreturn void cprocess_end_by(int number) {
    prctl(PR_SET_DUMPABLE, 0);  // whoever got the signal first has dumped its core
    cprocess_raise_by_default(number);
    _exit(128 + number);
}
