#define _GNU_SOURCE
#include "start.h"

#include "processes.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <stdint.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

struct failure {
    int32_t stage;
    int32_t error;
};

_Noreturn void process_fail(int report, enum cprocess_stage stage) {
    struct failure failure = {stage, errno};
    ssize_t ignored = write(report, &failure, sizeof failure);
    (void)ignored;
    _exit(127);
}

// Some variables are meant for one process, which they name by its number: those of socket activation and of watchdogs
// (sd_listen_fds(3), sd_watchdog_enabled(3)). What names the holder is to name its command.
static void name_command(char **environment, pid_t holder) {
    static const char *const names[] = {"LISTEN_PID=", "WATCHDOG_PID=", "SYSTEMD_EXEC_PID="};
    static char entries[3][40];
    char before[24], after[24];
    const char *old = process_decimal(before + sizeof before, (unsigned long long)holder);
    const char *new = process_decimal(after + sizeof after, (unsigned long long)getpid());
    for (; *environment != NULL; environment++) {
        for (int index = 0; index < 3; index++) {
            size_t length = strlen(names[index]);
            if (strncmp(*environment, names[index], length) != 0 || strcmp(*environment + length, old) != 0) continue;
            memcpy(entries[index], names[index], length);
            memcpy(entries[index] + length, new, strlen(new) + 1);
            *environment = entries[index];
        }
    }
}

// A failure is not reported: the parent tells the guard again, and replaces one that is gone.
static void tell_guard(int group_guard, char sign, pid_t group) {
    if (group_guard < 0) return;
    char line[24];
    char *start = process_decimal(line + sizeof line, (unsigned long long)group);
    line[sizeof line - 1] = '\n';
    *--start = ' ';
    *--start = sign;
    cprocess_write(group_guard, start, (size_t)(line + sizeof line - start));
}

// Runs in the child with all signals blocked. Async-signal-safe calls only.
_Noreturn void process_become(const struct cprocess_request *request, pid_t parent, int report) {
    if (request->dies_with_parent) {
        if (prctl(PR_SET_PDEATHSIG, SIGKILL) != 0) process_fail(report, CPROCESS_STAGE_PARENT);
        // The parent may have died before the line above; then nobody would ever send the signal.
        if (getppid() != parent) _exit(127);
    }
    if (request->own_session) {
        if (setsid() < 0) process_fail(report, CPROCESS_STAGE_GROUP);
    } else if (request->own_group) {
        if (setpgid(0, 0) != 0) process_fail(report, CPROCESS_STAGE_GROUP);
    }
    tell_guard(request->group_guard, '+', getpid());
    if (request->leaves_terminal) {
        int terminal = open("/dev/tty", O_RDONLY | O_NOCTTY | O_NONBLOCK | O_CLOEXEC);
        if (terminal >= 0) {
            ioctl(terminal, TIOCNOTTY);
            close(terminal);
        }
    }

    // First away from 0, 1, 2, so that no dup2 below overwrites a source that is still needed.
    int sources[3];
    for (int index = 0; index < 3; index++) {
        int source = request->streams[index];
        if (source < 0) {
            source = open("/dev/null", (index == 0 ? O_RDONLY : O_WRONLY) | O_CLOEXEC);
            if (source < 0) process_fail(report, CPROCESS_STAGE_STREAMS);
        }
        sources[index] = fcntl(source, F_DUPFD_CLOEXEC, 3);
        if (sources[index] < 0) process_fail(report, CPROCESS_STAGE_STREAMS);
    }
    for (int index = 0; index < 3; index++) {
        if (dup2(sources[index], index) < 0) process_fail(report, CPROCESS_STAGE_STREAMS);
    }
    if (request->directory && chdir(request->directory) != 0) process_fail(report, CPROCESS_STAGE_DIRECTORY);
    process_close_others_on_exec(request->supervision != NULL);
    process_reset_signals(request->supervision != NULL);
    process_reset_niceness();
    process_reset_file_limit();
    if (request->supervision) name_command(request->environment, request->supervision->holder);
    execve(request->path, request->arguments, request->environment);
    process_fail(report, CPROCESS_STAGE_EXECUTE);
}

struct cprocess_started cprocess_start(const struct cprocess_request *request) {
    struct cprocess_started started = {.pid = -1, .pidfd = -1, .failed = CPROCESS_STAGE_FORK, .error = 0};
    int pipes[2];
    if (pipe2(pipes, O_CLOEXEC) != 0) {
        started.error = errno;
        return started;
    }
    // The report must survive the dup2 of the standard streams even in a parent that closed its own.
    int report = fcntl(pipes[1], F_DUPFD_CLOEXEC, 3);
    int duplicated = errno;
    close(pipes[1]);
    if (report < 0) {
        started.error = duplicated;
        close(pipes[0]);
        return started;
    }

    // No handler of ours may run in the child.
    sigset_t all, before;
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    pid_t parent = getpid();
    pid_t pid = fork();
    if (pid == 0 && request->supervision) process_supervise(request, report);
    if (pid == 0) process_become(request, parent, report);
    int forked = errno;
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    close(report);
    if (pid < 0) {
        started.error = forked;
        close(pipes[0]);
        return started;
    }

    // The child cannot be collected by anyone else before this: the number names it for certain.
    started.pidfd = cprocess_open(pid);
    struct failure failure;
    ssize_t count;
    do count = read(pipes[0], &failure, sizeof failure);
    while (count < 0 && errno == EINTR);
    close(pipes[0]);

    if (count == (ssize_t)sizeof failure) {
        started.failed = (enum cprocess_stage)failure.stage;
        started.error = failure.error;
    } else if (started.pidfd < 0) {
        started.error = -started.pidfd;
        kill(pid, SIGKILL);
    } else {
        started.pid = pid;
        started.failed = CPROCESS_STAGE_NONE;
        return started;
    }
    // Once the child is collected, its number may be given to another process.
    tell_guard(request->group_guard, '-', pid);
    siginfo_t ended;
    while (waitid(P_PID, (id_t)pid, &ended, WEXITED) != 0 && errno == EINTR) {
    }
    if (started.pidfd >= 0) close(started.pidfd);
    started.pidfd = -1;
    return started;
}
