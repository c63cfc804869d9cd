#define _GNU_SOURCE
#include "processes.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdint.h>
#include <string.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

// getdents64(2), which no header declares.
struct directory_entry {
    uint64_t inode;
    int64_t offset;
    uint16_t length;
    uint8_t type;
    char name[];
};

static unsigned long long number(const char **text) {
    unsigned long long value = 0;
    while (**text >= '0' && **text <= '9') value = value * 10 + (unsigned long long)(*(*text)++ - '0');
    return value;
}

char *process_decimal(char *end, unsigned long long value) {
    *--end = '\0';
    do *--end = (char)('0' + value % 10);
    while ((value /= 10) != 0);
    return end;
}

bool process_look(pid_t pid, struct process *process) {
    // "/proc/PID/stat", written from behind.
    char path[32];
    char *start = path + sizeof path - sizeof "/stat";
    memcpy(start, "/stat", sizeof "/stat");
    char digits[24];
    const char *decimal = process_decimal(digits + sizeof digits, (unsigned long long)pid);
    start -= strlen(decimal);
    memcpy(start, decimal, strlen(decimal));
    start -= strlen("/proc/");
    memcpy(start, "/proc/", strlen("/proc/"));

    int file = open(start, O_RDONLY | O_CLOEXEC);
    if (file < 0) return false;
    char text[1024];
    ssize_t count = read(file, text, sizeof text - 1);
    close(file);
    if (count <= 0) return false;
    text[count] = '\0';
    // The second field is the program's name in brackets and may hold anything.
    const char *next = strrchr(text, ')');
    if (next == NULL || next[1] != ' ') return false;
    next += 2;
    process->pid = pid;
    process->state = *next++;
    unsigned long long fields[20] = {0};  // from the fourth on
    for (int index = 0; index < 20 && *next == ' '; index++) {
        next++;
        if (*next == '-') next++;
        fields[index] = number(&next);
    }
    process->parent = (pid_t)fields[0];
    process->group = (pid_t)fields[1];
    process->start = fields[18];
    return true;
}

// Whether `process` is a child of `root`, a child's child and so on.
static bool descends(const struct process *process, const struct process *root) {
    struct process ancestor = *process;
    // A process whose parent ends meanwhile gets another one: look again, from the beginning.
    for (int attempt = 0; attempt < 8;) {
        if (ancestor.parent == root->pid) return true;
        // Nothing that is older descends from it.
        if (ancestor.parent <= 1) return false;
        if (!process_look(ancestor.parent, &ancestor)) {
            if (!process_look(process->pid, &ancestor)) return false;
            attempt++;
        } else if (ancestor.start < root->start) {
            return false;
        }
    }
    return false;
}

int process_descendants(pid_t ancestor, bool (*visit)(const struct process *process, void *context), void *context) {
    struct process root;
    if (!process_look(ancestor, &root)) return -1;
    int directory = open("/proc", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (directory < 0) return -1;
    int visited = 0;
    _Alignas(8) char entries[8192];
    long count;
    while ((count = syscall(SYS_getdents64, directory, entries, sizeof entries)) > 0) {
        for (long at = 0; at < count;) {
            const struct directory_entry *entry = (const struct directory_entry *)(entries + at);
            at += entry->length;
            const char *name = entry->name;
            pid_t pid = (pid_t)number(&name);
            struct process process;
            if (*name != '\0' || pid <= 0 || pid == root.pid) continue;
            if (!process_look(pid, &process) || process.start < root.start || !descends(&process, &root)) continue;
            if (visit(&process, context)) visited++;
        }
    }
    close(directory);
    return visited;
}
