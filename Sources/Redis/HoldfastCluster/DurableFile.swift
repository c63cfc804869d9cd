import Glibc

/// Replaces a file that only its owner may read, so that a crash leaves the old one or the new one.
enum DurableFile {
    static func write(_ bytes: [UInt8], to path: String, in directory: String) throws(ClusterError) {
        let temporary = path + ".new"
        func failed(_ code: Int32) -> ClusterError { .directory(path: directory, reason: ClusterError.text(code)) }

        let file = open(temporary, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0o600)
        guard file >= 0 else { throw failed(errno) }
        var rest = bytes[...]
        while !rest.isEmpty {
            let count = rest.withUnsafeBytes { Glibc.write(file, $0.baseAddress, $0.count) }
            if count < 0, errno == EINTR { continue }
            guard count > 0 else {
                let code = errno
                close(file)
                throw failed(code)
            }
            rest = rest.dropFirst(count)
        }
        let synced = fsync(file) == 0
        let code = errno
        close(file)
        guard synced else { throw failed(code) }
        guard rename(temporary, path) == 0 else { throw failed(errno) }
        let folder = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        if folder >= 0 {
            fsync(folder)
            close(folder)
        }
    }
}
