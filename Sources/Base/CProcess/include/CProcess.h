#ifndef HOLDFAST_CPROCESS_H
#define HOLDFAST_CPROCESS_H

// Starting and reaping child processes. Between fork and exec only async-signal-safe calls are allowed
// (signal-safety(7)), and the Swift runtime makes no such promise: that stretch is therefore written in C.

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

// The terms on which a program runs that must not outlive a lease, see supervisor.c.
struct cprocess_supervision {
    int control;                    // the supervisor's end of `cprocess_control`
    pid_t holder;                   // the calling process
    int64_t until;                  // as for `cprocess_run_until`
    int64_t grace;                  // nanoseconds from SIGTERM to SIGKILL
};

struct cprocess_request {
    const char *path;               // of the executable, found already
    char *const *arguments;         // NULL-terminated, the first is the name the child sees
    char **environment;             // NULL-terminated "NAME=value"
    const char *directory;          // NULL: the parent's
    int streams[3];                 // descriptors for 0, 1, 2; -1: /dev/null
    bool own_group;                 // leads a process group of its own
    bool own_session;               // leads a session of its own, away from any terminal
    bool leaves_terminal;           // has no controlling terminal, even within this session
    bool dies_with_parent;          // SIGKILL as soon as the calling *thread* ends
    int group_guard;                // gets the line "+ GROUP" before the program runs, "- GROUP" if it cannot; -1: none
    const struct cprocess_supervision *supervision;  // NULL: none
};

// Where a start failed.
enum cprocess_stage {
    CPROCESS_STAGE_NONE = 0,
    CPROCESS_STAGE_FORK,
    CPROCESS_STAGE_STREAMS,
    CPROCESS_STAGE_GROUP,
    CPROCESS_STAGE_DIRECTORY,
    CPROCESS_STAGE_PARENT,
    CPROCESS_STAGE_EXECUTE,
};

struct cprocess_started {
    pid_t pid;                      // the supervisor's, if there is one; it ends as the program does
    int pidfd;                      // becomes readable when the child ends; the caller closes it
    enum cprocess_stage failed;     // NONE: started
    int error;                      // errno of the failed stage
};

// Returns once the child runs its new image or has failed to. Every descriptor except 0, 1, 2 is closed for it, and no
// signal is ignored or blocked; a supervised program gets what this process was started with, as from env(1).
struct cprocess_started cprocess_start(const struct cprocess_request *request);

// Two ends, one for the caller and one for a supervisor. Returns 0 or errno.
int cprocess_control(int ends[2]);

// The command may run until then, in nanoseconds of CLOCK_BOOTTIME; it is killed if nobody says more in time.
void cprocess_run_until(int control, int64_t until);

// Asks the command and all that it has started to end, and ends by force what is left when the grace is over.
void cprocess_end(int control);

// Hands on to the command, from now on, every signal that this process gets and a program can handle, except those of
// its own faults. What was caught before is not caught any more.
void cprocess_hand_signals_on(int control);

// Ends by force all that the calling process has started, directly or not. Returns how many were still there, or -1
// where /proc is not mounted: call it until there are none.
int cprocess_end_descendants(void);

// From now on what loses its parent below this process becomes its child.
void cprocess_adopt_orphans(void);

// Whether it does: this process asked for it, or is the first of its container.
bool cprocess_adopts_orphans(void);

// Collects the ended children of this process except its `own`.
void cprocess_collect_orphans(const pid_t *own, size_t count);

// Lets this process open as many files as the system allows. The programs that it starts keep the lower limit.
void cprocess_raise_file_limit(void);

// Whether this process was started with the signal ignored, as nohup(1) does.
bool cprocess_was_ignored(int signal);

// Collects an ended child, or with `keep` only looks at it, which keeps its number taken. Returns 1 when it had ended
// (value: exit code, or the signal if `signalled`), 0 when it still runs, -errno otherwise.
int cprocess_reap(int pidfd, bool keep, bool *signalled, int *value);

// Sends a signal to exactly the process that `pidfd` was opened for. Returns 0 or errno.
int cprocess_signal(int pidfd, int signal);

// A descriptor for a process that need not be our child, or -errno.
int cprocess_open(pid_t pid);

// Catches a signal from now on: each makes one byte readable at the descriptor returned (-errno on failure, EBUSY when
// it is caught already). `cprocess_release` brings back what was before and closes the descriptor.
int cprocess_catch(int signal);
void cprocess_release(int signal);

// Whether a terminal has sent the signal while it was caught.
bool cprocess_was_typed(int signal);

// Gives this process a signal with its default effect, even if the signal is caught or ignored.
void cprocess_raise_by_default(int signal);

// Ends this process by a signal, as it has ended another: callers can tell that from an exit status.
_Noreturn void cprocess_end_by(int signal);

// write(2) that reports a closed pipe as EPIPE and never raises SIGPIPE in the process. Returns bytes or -errno.
ssize_t cprocess_write(int descriptor, const void *bytes, size_t count);

// epoll(7), each descriptor for one event at a time. All return 0 or a count, or -errno.
int cprocess_events_create(void);
int cprocess_events_watch(int events, int descriptor, bool to_write);
void cprocess_events_forget(int events, int descriptor);
int cprocess_events_wait(int events, int *descriptors, int count);

// A descriptor that makes `cprocess_events_wait` return, or -errno, and its use. It stays watched.
int cprocess_wakeup_create(int events);
void cprocess_wakeup_signal(int wakeup);
void cprocess_wakeup_consume(int wakeup);

// A close-on-exec pipe. Returns 0 or errno.
int cprocess_pipe(int ends[2]);

// What this program was built from: "commit 0123456789ab", or what commit.c says without one.
void cprocess_commit(char text[64]);

void cprocess_name_thread(const char *name);

// Makes ended children wait to be collected, even if this process was started with SIGCHLD ignored.
void cprocess_keep_children(void);

#endif
