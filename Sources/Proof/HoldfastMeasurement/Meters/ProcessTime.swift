import Glibc

/// The processor time that all threads of this process have used.
package enum ProcessTime {
    /// The time in user mode and in the kernel together.
    package static var used: Duration {
        var usage = rusage()
        precondition(getrusage(RUSAGE_SELF.rawValue, &usage) == 0, "the kernel always knows its own process's usage")
        return span(usage.ru_utime) + span(usage.ru_stime)
    }

    private static func span(_ time: timeval) -> Duration {
        .seconds(time.tv_sec) + .microseconds(time.tv_usec)
    }
}
