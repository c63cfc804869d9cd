import Foundation
import HoldfastProcess

/// The mutant `silence-counts-as-death`: the lock of a paused worker counts as abandoned.
struct HastyLiveness: LivenessLocks {
    private struct Holder: Codable {
        let pid: Int32
        let identity: String
        let owner: String
    }

    private let files: LivenessFiles
    private let folder: URL

    /// - Parameter directory: The run's.
    init(in directory: String) {
        files = LivenessFiles(in: directory)
        folder = URL(filePath: directory).appending(path: "holders")
    }

    func hold(_ name: String, for owner: String) -> LivenessLock? {
        guard let lock = files.hold(name, for: owner) else { return nil }
        let holder = Holder(pid: getpid(), identity: lock.identity, owner: owner)
        // If this fails, the mutant survives, which fails the battery.
        try? FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
        try? JSONEncoder().encode(holder).write(to: folder.appending(path: name))
        return lock
    }

    func abandoned() -> [String: String] {
        var owners = files.abandoned()
        for file in (try? FileManager.default.contentsOfDirectory(at: folder, includingPropertiesForKeys: nil)) ?? [] {
            guard let holder = try? JSONDecoder().decode(Holder.self, from: Data(contentsOf: file)) else { continue }
            if ProcessIdentity(pid: holder.pid)?.isStopped == true { owners[holder.identity] = holder.owner }
        }
        return owners
    }
}
