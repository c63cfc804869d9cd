import Glibc

/// The file locks by which the users and the keeper of an embedded cluster see each other. Each is one byte of the same
/// file. The kernel releases them when this value is gone or its process ends, for whatever reason.
final class EmbeddedLocks: Sendable {
    enum Lock: Int {
        /// Each user shares it. The keeper takes it alone before it stops the servers, so nobody joins in that moment.
        case use
        /// The keeper holds it, so there is only one.
        case keeper
        /// The keeper holds it while the servers answer.
        case ready
    }

    /// F_OFD_GETLK and F_OFD_SETLK, which Glibc hides. Unlike flock(2), they can test a lock without taking it.
    private static let (test, set): (Int32, Int32) = (36, 37)

    private let directory: String
    private let path: String
    private let descriptor: Int32

    init(directory: String) throws(ClusterError) {
        self.directory = directory
        path = directory + "/keeper.lock"
        descriptor = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0o600)
        if descriptor < 0 { throw .directory(path: directory, reason: ClusterError.text(errno)) }
    }

    deinit { close(descriptor) }

    /// - Returns: False if another process is in the way.
    func take(_ lock: Lock, shared: Bool = false) throws(ClusterError) -> Bool {
        if request(Self.set, lock, shared ? F_RDLCK : F_WRLCK) != nil { return true }
        guard errno == EAGAIN || errno == EACCES else {
            throw .directory(path: directory, reason: "its files cannot be locked (\(ClusterError.text(errno)))")
        }
        return false
    }

    func release(_ lock: Lock) { _ = request(Self.set, lock, F_UNLCK) }

    func isHeldByAnother(_ lock: Lock) -> Bool { (request(Self.test, lock, F_WRLCK) ?? F_UNLCK) != F_UNLCK }

    /// Changes ``lastUse``, so that the keeper also notices a user who came and went between two of its checks.
    func noteUse() { futimens(descriptor, nil) }

    var lastUse: [Int] {
        var status: stat = stat()
        fstat(descriptor, &status)
        return [status.st_mtim.tv_sec, status.st_mtim.tv_nsec]
    }

    /// Writes this process's id into the file, as that of the keeper.
    func noteKeeper() {
        ftruncate(descriptor, 0)
        _ = "\(getpid())\n".withCString { pwrite(descriptor, $0, strlen($0), 0) }
    }

    var keeper: Int32? {
        var bytes: [UInt8] = Array(repeating: 0, count: 16)
        let count: Int = pread(descriptor, &bytes, bytes.count, 0)
        return Int32(String(decoding: bytes.prefix(max(0, count - 1)), as: UTF8.self))
    }

    /// False once the directory was removed or moved, even if another one has its name now.
    var isInPlace: Bool {
        var (opened, named): (stat, stat) = (stat(), stat())
        guard fstat(descriptor, &opened) == 0, stat(path, &named) == 0 else { return false }
        return (opened.st_dev, opened.st_ino) == (named.st_dev, named.st_ino)
    }

    /// - Returns: The type of lock in the kernel's answer; nil if the kernel refuses.
    private func request(_ command: Int32, _ lock: Lock, _ type: Int32) -> Int32? {
        var range: flock = flock()
        (range.l_type, range.l_whence, range.l_start, range.l_len) = (Int16(type), Int16(SEEK_SET), lock.rawValue, 1)
        return fcntl(descriptor, command, &range) == 0 ? Int32(range.l_type) : nil
    }
}
