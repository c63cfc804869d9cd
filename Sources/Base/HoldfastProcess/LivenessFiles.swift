import Glibc
import HoldfastRuntime

/// Each lock is a file under flock(2), which the kernel frees when its last holder has ended.
///
/// They are in shared memory, because that outlives a restarted service of systemd, and a container in its pod.
package struct LivenessFiles: LivenessLocks {
    /// Workers of all stores must have had the time to see an abandoned file before it is removed.
    private static let keptSeconds: Int = 120

    private let folder: String

    package init(in parent: String = "/dev/shm") { folder = "\(parent)/holdfast-workers-\(geteuid())" }

    package func hold(_ name: String, for owner: String) -> LivenessLock? {
        mkdir(folder, 0o700)
        guard isPrivate else { return nil }
        // The file gets its name only when it is locked, or its holder would seem dead for a moment.
        let (draft, path) = ("\(folder)/.\(name)", "\(folder)/\(name)")
        let file = open(draft, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
        guard file >= 0 else { return nil }
        guard flock(file, LOCK_SH) == 0, write(file, owner, owner.utf8.count) == owner.utf8.count,
            let identity = Self.identity(of: file, named: name), rename(draft, path) == 0
        else {
            unlink(draft)
            close(file)
            return nil
        }
        return LivenessLock(identity: identity, path: path) {
            unlink(path)
            close(file)
        }
    }

    package func abandoned() -> [String: String] {
        guard isPrivate, let listing = opendir(folder) else { return [:] }
        defer { closedir(listing) }
        var owners: [String: String] = [:]
        while let entry = readdir(listing) {
            let name = withUnsafeBytes(of: entry.pointee.d_name) {
                String(decoding: $0.prefix { $0 != 0 }, as: UTF8.self)
            }
            let path = "\(folder)/\(name)"
            guard !name.hasPrefix("."), case let file = open(path, O_RDONLY | O_CLOEXEC), file >= 0 else { continue }
            defer { close(file) }
            guard flock(file, LOCK_EX | LOCK_NB) == 0, let identity = Self.identity(of: file, named: name),
                let owner = try? Linux.contents(ofFile: path, atMost: 4096)
            else { continue }
            owners[identity] = String(decoding: owner, as: UTF8.self)
            age(file, at: path)
        }
        return owners
    }

    /// Another user who could write here could make a living worker seem dead.
    private var isPrivate: Bool {
        var status = stat()
        return lstat(folder, &status) == 0 && status.st_uid == geteuid() && status.st_mode == S_IFDIR | 0o700
    }

    /// The change of its mode notes when a file was first found abandoned.
    private func age(_ file: Int32, at path: String) {
        var status = stat()
        guard fstat(file, &status) == 0 else { return }
        if status.st_mode & S_IWUSR != 0 {
            fchmod(file, 0o400)
        } else if time(nil) - status.st_ctim.tv_sec > Self.keptSeconds {
            unlink(path)
        }
    }

    private static func identity(of file: Int32, named name: String) -> String? {
        var status = stat()
        guard fstat(file, &status) == 0, let boot = try? Linux.contents(ofFile: bootIDFile, atMost: 36) else {
            return nil
        }
        return "\(String(decoding: boot, as: UTF8.self))/\(status.st_dev)/\(status.st_ino)/\(name)"
    }

    private static let bootIDFile: String = "/proc/sys/kernel/random/boot_id"
}
