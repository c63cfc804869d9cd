#define _GNU_SOURCE
#include "start.h"

#include "processes.h"

#include <errno.h>
#include <signal.h>
#include <stdatomic.h>
#include <sys/prctl.h>
#include <sys/socket.h>

// How the holder of a lease talks to the supervisor of its command, see supervisor.c.

int cprocess_control(int ends[2]) {
    return socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) == 0 ? 0 : errno;
}

static void tell(int control, const struct cprocess_order *order) {
    // A supervisor that has ended needs no orders, and one that does not read them is not waited for.
    while (send(control, order, sizeof *order, MSG_DONTWAIT | MSG_NOSIGNAL) < 0 && errno == EINTR) {
    }
}

void cprocess_run_until(int control, int64_t until) {
    const struct cprocess_order order = {.kind = CPROCESS_ORDER_RUN, .until = until};
    tell(control, &order);
}

void cprocess_end(int control) {
    const struct cprocess_order order = {.kind = CPROCESS_ORDER_END};
    tell(control, &order);
}

static atomic_int receiver = -1;

static void hand_on(int signal, siginfo_t *info, void *unused) {
    (void)unused;
    int before = errno;
    const struct cprocess_order order = {
        .kind = CPROCESS_ORDER_SIGNAL, .signal = signal, .from_kernel = info->si_code == SI_KERNEL,
        .sender = info->si_code == SI_KERNEL ? 0 : info->si_pid,
    };
    tell(atomic_load(&receiver), &order);
    errno = before;
}

void cprocess_hand_signals_on(int control) {
    // Children's ends and closed pipes are this process's own affair, and so are its faults. The kernel
    // stops the whole group when a member uses the terminal from the background.
    static const int own[] = {
        SIGCHLD, SIGPIPE, SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGTRAP, SIGABRT, SIGSYS, SIGTTIN, SIGTTOU,
    };
    atomic_store(&receiver, control);
    struct sigaction action = {.sa_sigaction = hand_on, .sa_flags = SA_SIGINFO | SA_RESTART};
    sigfillset(&action.sa_mask);
    for (int number = 1; number < NSIG; number++) {
        bool is_own = false;
        for (size_t index = 0; index < sizeof own / sizeof own[0]; index++) is_own |= own[index] == number;
        // SIGKILL, SIGSTOP and those that the C library uses are refused.
        if (!is_own) sigaction(number, &action, NULL);
    }
}
