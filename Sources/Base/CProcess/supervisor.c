#define _GNU_SOURCE
#include "start.h"

#include "processes.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdint.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/timerfd.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

// The holder (the process that holds the lease) has a child, the supervisor, whose child is the command:
//
//     holder ── supervisor ── command ── whatever the command starts
//
// The supervisor is a subreaper (prctl(2)): processes below it that lose their parent become its own children, also
// when they have left the command's group or session. So it can find everything that the command has started, and when
// it has no child left, all of that has ended. It runs in a session of its own, where no signal to the holder's group
// reaches it. It is a fork that never calls exec: this file makes only async-signal-safe calls and plain system calls.

enum {
    MILLISECOND = 1000000,
    // An alarm that rings this late says that the whole machine stood still, the holder included.
    LATE = 200 * MILLISECOND,
    // The holder may then take so long to say whether it still has the lease.
    MOMENT = 1000 * MILLISECOND,
    LONGEST_PAUSE = 1000 * MILLISECOND,
};

static const int64_t never = INT64_MAX;

enum phase {
    PHASE_RUNNING,
    PHASE_FINISHING,    // a signal has ended the command; the others got it too and may finish
    PHASE_ASKED,        // everything got SIGTERM
    PHASE_FORCED,       // everything gets SIGKILL until nothing is left
};

struct supervisor {
    int control;                // -1 once the holder is gone
    int alarm;
    pid_t holder, command, group;
    bool shares_group;          // with the holder
    bool command_ended;
    int status;                 // how the command ended
    bool told, terminated;      // its group was sent any signal that asks to end; SIGTERM
    bool lease_lost;
    enum phase phase;
    int64_t lease_end, phase_end;
    int64_t grace;
    int64_t pause;              // between two rounds of SIGKILL
    int64_t patience_end;       // of those rounds
};

static int64_t now(void) {
    struct timespec time;
    clock_gettime(CLOCK_BOOTTIME, &time);  // the clock of the lease: it counts suspension
    return (int64_t)time.tv_sec * 1000 * MILLISECOND + time.tv_nsec;
}

struct blow {
    int signal;
    pid_t group;    // 0: any
};

static bool strike(const struct process *process, void *context) {
    const struct blow *blow = context;
    if (process->state == 'Z' || process->state == 'X') return false;
    if (blow->group != 0 && process->group != blow->group) return false;
    // A program that runs would take it for a return from the background.
    if (blow->signal == SIGCONT && process->state != 'T') return false;
    return kill(process->pid, blow->signal) == 0;
}

static void signal_everything(struct supervisor *self, int signal) {
    struct blow blow = {signal, 0};
    if (process_descendants(getpid(), strike, &blow) >= 0 || self->command_ended) return;
    // Without /proc only these are known.
    kill(self->shares_group ? self->command : -self->group, signal);
}

// Signals the command's group without the holder, which may be a member too.
static void signal_group(struct supervisor *self, int signal) {
    if (!self->command_ended) {
        self->group = getpgid(self->command);  // shells make a group of their own
        if (self->group == self->command) {
            kill(-self->group, signal);
            return;
        }
    }
    struct blow blow = {signal, self->group};
    if (process_descendants(getpid(), strike, &blow) < 0 && !self->command_ended) kill(self->command, signal);
}

static void ask(struct supervisor *self) {
    signal_everything(self, SIGTERM);
    signal_everything(self, SIGCONT);
    self->phase = PHASE_ASKED;
    self->phase_end = now() + self->grace;
}

static void force(struct supervisor *self) {
    if (self->phase != PHASE_FORCED) {
        self->phase = PHASE_FORCED;
        self->pause = MILLISECOND;
        self->patience_end = now() + 1000 * MILLISECOND;
    }
    self->lease_lost = true;
    self->lease_end = never;
    signal_everything(self, SIGKILL);
    self->phase_end = now() + self->pause;
    if (self->pause < LONGEST_PAUSE) self->pause *= 2;
}

// Hands on a signal that was sent to the holder, unless it has reached the command already. Those that end, stop or
// continue a job go to the command's whole group, all others to the command.
static void hand_on(struct supervisor *self, const struct cprocess_order *order) {
    int signal = order->signal;
    bool ends = signal == SIGTERM || signal == SIGINT || signal == SIGHUP || signal == SIGQUIT;
    bool suspends = signal == SIGTSTP;
    if (ends) self->told = true;
    if (signal == SIGTERM) self->terminated = true;
    if (order->from_kernel && self->shares_group && (ends || suspends || signal == SIGWINCH || signal == SIGCONT)) {
        // The terminal signals the whole foreground group. Only when it goes away it tells the session's leader alone.
        if (signal != SIGHUP || getsid(self->holder) != self->holder) return;
    }
    // The command sent it to its whole group ('kill 0'), or this process did.
    if (self->shares_group && (order->sender == self->command || order->sender == getpid())) return;
    if (!ends && !suspends && signal != SIGCONT) {
        if (!self->command_ended) kill(self->command, signal);
        return;
    }
    signal_group(self, signal);
    // A stopped process ends only when it goes on.
    if (signal == SIGTERM) signal_group(self, SIGCONT);
}

// Follows the holder's orders, and notices when it is gone.
static void listen_to_holder(struct supervisor *self) {
    struct cprocess_order order;
    while (self->control >= 0) {
        ssize_t count = recv(self->control, &order, sizeof order, MSG_DONTWAIT);
        if (count < 0 && (errno == EAGAIN || errno == EINTR)) return;
        if (count != sizeof order) {
            close(self->control);
            self->control = -1;
            return force(self);
        }
        switch (order.kind) {
        case CPROCESS_ORDER_SIGNAL: hand_on(self, &order); break;
        case CPROCESS_ORDER_RUN:
            if (!self->lease_lost) self->lease_end = order.until;
            break;
        case CPROCESS_ORDER_END:
            self->lease_lost = true;
            self->lease_end = never;
            if (self->phase < PHASE_ASKED) ask(self);
            break;
        }
    }
}

// The holder is stopped and continued together with the command, so that the shell sees what became of its job.
static void follow(struct supervisor *self, int signal) {
    if (self->shares_group && getppid() == self->holder) kill(self->holder, signal);
}

// Returns whether any child is left.
static bool collect(struct supervisor *self) {
    int status;
    pid_t pid;
    while ((pid = waitpid(-1, &status, WNOHANG | WUNTRACED | WCONTINUED | __WALL)) > 0) {
        if (pid != self->command) continue;
        if (WIFSTOPPED(status)) {
            follow(self, SIGSTOP);
        } else if (WIFCONTINUED(status)) {
            follow(self, SIGCONT);
        } else {
            self->command_ended = true;
            self->status = status;
        }
    }
    return pid == 0;
}

// Ends as the command did, which is how the holder learns of it.
static _Noreturn void end_like(int status) {
    if (WIFEXITED(status)) _exit(WEXITSTATUS(status));
    cprocess_end_by(WTERMSIG(status));
}

// Decides what the command's end means for the processes that it has started.
static void consider_end(struct supervisor *self, bool any_left) {
    if (!self->command_ended) return;
    bool by_itself = !WIFSIGNALED(self->status) && !self->terminated;
    bool given_up = self->phase == PHASE_FORCED && now() > self->patience_end;
    if (!any_left || (self->phase == PHASE_RUNNING && by_itself) || given_up) end_like(self->status);
    if (self->phase != PHASE_RUNNING) return;
    if (!self->told) return ask(self);
    self->phase = PHASE_FINISHING;
    self->phase_end = now() + self->grace;
}

static void consider_time(struct supervisor *self) {
    int64_t time = now();
    if (time >= self->lease_end) {
        if (time - self->lease_end < LATE) return force(self);
        self->lease_end = time + MOMENT;
    }
    if (time < self->phase_end) return;
    if (self->phase == PHASE_FINISHING) ask(self);
    else force(self);
}

static void sleep_until_something_happens(struct supervisor *self) {
    int64_t next = self->lease_end < self->phase_end ? self->lease_end : self->phase_end;
    struct itimerspec ring = {{0, 0}, {0, 0}};
    if (next != never) {
        ring.it_value.tv_sec = next / (1000 * MILLISECOND);
        ring.it_value.tv_nsec = next % (1000 * MILLISECOND);
    }
    timerfd_settime(self->alarm, TFD_TIMER_ABSTIME, &ring, NULL);
    struct pollfd events[] = {{.fd = self->alarm, .events = POLLIN}, {.fd = self->control, .events = POLLIN}};
    // Only here a child's end or stop interrupts.
    sigset_t all_but_children;
    sigfillset(&all_but_children);
    sigdelset(&all_but_children, SIGCHLD);
    ppoll(events, 2, NULL, &all_but_children);
}

static void on_child(int signal) { (void)signal; }

// The holder's name and arguments would make 'pkill holdfast' end both at once.
static void take_own_name(void) {
    static const char name[] = "hf-supervisor";
    prctl(PR_SET_NAME, name);
    int file = open("/proc/self/cmdline", O_RDONLY | O_CLOEXEC);
    if (file < 0) return;
    char part[4096];
    size_t length = 0;
    ssize_t count;
    while ((count = read(file, part, sizeof part)) > 0) length += (size_t)count;
    close(file);
    // All arguments stand in one piece, the first of which is the program's name.
    memset(program_invocation_name, 0, length);
    memcpy(program_invocation_name, name, length < sizeof name ? length : sizeof name);
}

_Noreturn void process_supervise(const struct cprocess_request *request, int report) {
    const struct cprocess_supervision *terms = request->supervision;
    struct supervisor self = {
        .control = terms->control, .holder = terms->holder, .shares_group = !request->own_group,
        .lease_end = terms->until, .phase_end = never, .grace = terms->grace,
    };
    if (prctl(PR_SET_CHILD_SUBREAPER, 1) != 0) process_fail(report, CPROCESS_STAGE_PARENT);
    struct sigaction action = {.sa_handler = on_child};
    sigaction(SIGCHLD, &action, NULL);

    pid_t supervisor = getpid();
    // This process has nothing to do before the command runs, and another copy of the holder's memory would cost as
    // much as the first.
    self.command = vfork();
    if (self.command == 0) process_become(request, supervisor, report);
    if (self.command < 0) process_fail(report, CPROCESS_STAGE_FORK);
    self.group = getpgid(self.command);

    // After the fork, so that the command stays in the holder's session, with its terminal.
    setsid();
    if (chdir("/") != 0) { /* then it keeps a directory busy, as the command does */ }
    take_own_name();
    self.control = dup2(self.control, 0);
    process_close_from(1);
    self.alarm = timerfd_create(CLOCK_BOOTTIME, TFD_CLOEXEC | TFD_NONBLOCK);

    for (;;) {
        consider_end(&self, collect(&self));
        consider_time(&self);
        sleep_until_something_happens(&self);
        listen_to_holder(&self);
    }
}
