import Glibc
package import HoldfastRuntime

/// The wall clock of a test that skips time: the real time, and what was skipped.
///
/// All processes of the test read the skipped time from one file, and their scripts read it from the store. The
/// monotonic clock stays real, and so do locks and the time limits of calls.
package final class TestClock: Runtime {
    /// The file, which the test's fixture names. Nil outside of such a test.
    package static let path: String? = getenv("HOLDFAST_TEST_CLOCK").map { String(cString: $0) }
        .flatMap { $0.isEmpty ? nil : $0 }

    /// The lines that make `T` of ``Lua/prelude`` the time of the test. Empty outside of one.
    static var lua: String { path == nil ? "" : shift }

    private static let shift: String = """

        do
          local time = T[1] * 1000000 + T[2] + (redis.call('GET', P .. '\(JobKey.skipped.rawValue)') or 0)
          T = { math.floor(time / 1000000), time % 1000000 }
        end
        """

    /// A script as it would be with ``path``, for a test that shares its process with others.
    package static func shifted(_ source: String) -> String {
        let reading: String = "local T = redis.call('TIME')"
        return path == nil ? source.replacing(reading, with: reading + shift, maxReplacements: 1) : source
    }

    /// The numbers in the file.
    private enum Field: Int {
        case skippedMicroseconds, isSkipping
    }

    private let base: any Runtime
    private let descriptor: Int32

    package init(_ base: any Runtime, path: String) throws(JobsError) {
        self.base = base
        descriptor = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0o600)
        guard descriptor >= 0 else {
            let reason: String = String(cString: strerror(errno))
            throw JobsError(.invalid, "cannot open \(path), which HOLDFAST_TEST_CLOCK names: \(reason)")
        }
    }

    deinit { close(descriptor) }

    /// Whether somebody skips time now. Runs then give up their workers even for short pauses, because the clock stands
    /// while a worker has a run.
    package var isSkipping: Bool {
        get { self[.isSkipping] == 1 }
        set { self[.isSkipping] = newValue ? 1 : 0 }
    }

    package var skipped: Duration {
        get { .microseconds(self[.skippedMicroseconds]) }
        set { self[.skippedMicroseconds] = newValue.nanoseconds / 1000 }
    }

    package var now: Instant { base.now }

    package var wallTime: WallTime { base.wallTime.advanced(by: skipped) }

    package func sleep(until deadline: Instant) async throws { try await base.sleep(until: deadline) }

    package func randomBits() -> UInt64 { base.randomBits() }

    private subscript(field: Field) -> Int64 {
        get {
            var value: Int64 = 0
            return pread(descriptor, &value, 8, field.rawValue * 8) == 8 ? value : 0
        }
        set {
            var value: Int64 = newValue
            pwrite(descriptor, &value, 8, field.rawValue * 8)
        }
    }
}
