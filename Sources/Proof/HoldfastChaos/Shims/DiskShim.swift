/// A library that is loaded before a server's own and lets its writes to files, or its fsyncs, fail while it runs.
enum DiskShim {
    /// The first byte of the page says what fails: nothing (0), fsync (1), writes to regular files (2). Writes to
    /// sockets and pipes go on; what goes to the log, standard output, does too.
    static let program = """
        #include <errno.h>
        #include <sys/stat.h>
        #include <sys/uio.h>
        static char fault(void) {
            volatile char *first = page();
            return first ? *first : 0;
        }
        static int full(int fd) {
            struct stat status;
            return fd > 2 && fault() == 2 && fstat(fd, &status) == 0 && S_ISREG(status.st_mode);
        }
        ssize_t write(int fd, const void *bytes, size_t count) {
            if (full(fd)) { errno = ENOSPC; return -1; }
            return syscall(SYS_write, fd, bytes, count);
        }
        ssize_t writev(int fd, const struct iovec *parts, int count) {
            if (full(fd)) { errno = ENOSPC; return -1; }
            return syscall(SYS_writev, fd, parts, count);
        }
        int fsync(int fd) {
            if (fault() == 1) { errno = EIO; return -1; }
            return syscall(SYS_fsync, fd);
        }
        int fdatasync(int fd) {
            if (fault() == 1) { errno = EIO; return -1; }
            return syscall(SYS_fdatasync, fd);
        }

        """
}
