#define _GNU_SOURCE
#include "start.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

#ifndef CLOSE_RANGE_CLOEXEC
#define CLOSE_RANGE_CLOEXEC (1U << 2)
#endif

// What this process was started with.
static struct {
    int *descriptors;  // above 2, in their order
    size_t count;
    sigset_t ignored, blocked;
    int niceness;
    struct rlimit files;  // the number of open files, once this process has raised its own
} inherited;

static int compare(const void *left, const void *right) { return *(const int *)left - *(const int *)right; }

// A socket that got the number of a closed standard stream would receive what this process or a child prints. Reading
// and writing fail as if the stream were still closed.
static void occupy_closed_streams(void) {
    for (int stream = 0; stream < 3; stream++) {
        if (fcntl(stream, F_GETFD) < 0 && errno == EBADF) open("/dev/null", stream == 0 ? O_WRONLY : O_RDONLY);
    }
}

// Before main: later this process has descriptors of its own, not all of them close-on-exec, and ignores SIGPIPE.
__attribute__((constructor)) static void remember_inheritance(void) {
    occupy_closed_streams();
    inherited.niceness = getpriority(PRIO_PROCESS, 0);
    sigprocmask(SIG_BLOCK, NULL, &inherited.blocked);
    sigemptyset(&inherited.ignored);
    for (int number = 1; number < NSIG; number++) {
        struct sigaction action;
        if (sigaction(number, NULL, &action) == 0 && action.sa_handler == SIG_IGN) {
            sigaddset(&inherited.ignored, number);
        }
    }
    DIR *directory = opendir("/proc/self/fd");
    if (directory == NULL) return;
    size_t room = 0;
    for (struct dirent *entry; (entry = readdir(directory)) != NULL;) {
        int descriptor = atoi(entry->d_name);
        if (descriptor < 3) continue;
        int flags = fcntl(descriptor, F_GETFD);
        if (flags < 0 || (flags & FD_CLOEXEC) != 0) continue;
        if (inherited.count == room) {
            room = room == 0 ? 16 : 2 * room;
            int *larger = realloc(inherited.descriptors, room * sizeof *larger);
            if (larger == NULL) break;
            inherited.descriptors = larger;
        }
        inherited.descriptors[inherited.count++] = descriptor;
    }
    closedir(directory);
    if (inherited.count > 1) qsort(inherited.descriptors, inherited.count, sizeof(int), compare);
}

// From `first` to `last`, now or on exec.
static void close_range_of(unsigned first, unsigned last, bool on_exec) {
    if (first > last || syscall(SYS_close_range, first, last, on_exec ? CLOSE_RANGE_CLOEXEC : 0) == 0) return;
    // Before Linux 5.11: one by one, within the limit that this process was given.
    struct rlimit limit;
    unsigned end = getrlimit(RLIMIT_NOFILE, &limit) == 0 && limit.rlim_cur < 65536 ? (unsigned)limit.rlim_cur : 65536;
    for (unsigned descriptor = first; descriptor < end && descriptor <= last; descriptor++) {
        if (!on_exec) {
            close((int)descriptor);
        } else {
            int flags = fcntl((int)descriptor, F_GETFD);
            if (flags >= 0) fcntl((int)descriptor, F_SETFD, flags | FD_CLOEXEC);
        }
    }
}

void process_close_from(int first) { close_range_of((unsigned)first, ~0U, false); }

void process_close_others_on_exec(bool keep_inherited) {
    unsigned next = 3;
    for (size_t index = 0; keep_inherited && index < inherited.count; index++) {
        close_range_of(next, (unsigned)inherited.descriptors[index] - 1, true);
        next = (unsigned)inherited.descriptors[index] + 1;
    }
    close_range_of(next, ~0U, true);
}

void process_reset_signals(bool as_inherited) {
    // Handlers are gone with exec, but ignored signals and the mask stay.
    for (int number = 1; number < NSIG; number++) {
        if (number == SIGKILL || number == SIGSTOP) continue;
        signal(number, as_inherited && sigismember(&inherited.ignored, number) == 1 ? SIG_IGN : SIG_DFL);
    }
    sigset_t none;
    sigemptyset(&none);
    sigprocmask(SIG_SETMASK, as_inherited ? &inherited.blocked : &none, NULL);
}

// Under root, libdispatch gives its threads another niceness, and a child has that of the thread that forked it.
void process_reset_niceness(void) { setpriority(PRIO_PROCESS, 0, inherited.niceness); }

void cprocess_raise_file_limit(void) {
    struct rlimit limit;
    if (getrlimit(RLIMIT_NOFILE, &limit) != 0 || limit.rlim_cur == limit.rlim_max) return;
    inherited.files = limit;
    limit.rlim_cur = limit.rlim_max;
    setrlimit(RLIMIT_NOFILE, &limit);
}

void process_reset_file_limit(void) {
    if (inherited.files.rlim_cur > 0) setrlimit(RLIMIT_NOFILE, &inherited.files);
}

bool cprocess_was_ignored(int signal) { return sigismember(&inherited.ignored, signal) == 1; }
