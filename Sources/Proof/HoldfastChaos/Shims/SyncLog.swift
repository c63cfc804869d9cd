import Foundation
import HoldfastCluster

/// Notes how much of each file a store has synced. A killed process keeps the rest too, but a power failure does not.
struct SyncLog: Sendable {
    /// After each sync it writes the file's length into a note that is named after the file's inode.
    private static let program: String = """
        #define _GNU_SOURCE
        #include <fcntl.h>
        #include <stdio.h>
        #include <stdlib.h>
        #include <sys/stat.h>
        #include <sys/syscall.h>
        #include <unistd.h>
        static int sync_and_note(long call, int fd) {
            struct stat file;
            if (fstat(fd, &file) != 0) return -1;
            int result = syscall(call, fd);
            if (result != 0 || !S_ISREG(file.st_mode)) return result;
            char path[4096];
            snprintf(path, sizeof path, "%s/%llu", getenv("HOLDFAST_SYNC_LOG"), (unsigned long long)file.st_ino);
            int note = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
            if (note < 0 || dprintf(note, "%020lld", (long long)file.st_size) < 0) abort();
            return close(note);
        }
        int fsync(int fd) { return sync_and_note(SYS_fsync, fd); }
        int fdatasync(int fd) { return sync_and_note(SYS_fdatasync, fd); }

        """

    private let directory: String

    /// Makes the stores of a cluster note their syncs.
    /// - Returns: nil if the machine has no C compiler.
    static func equip(_ configuration: inout ClusterConfiguration, in run: String) async throws -> SyncLog? {
        let directory = URL(filePath: run).appending(path: "syncs").path
        try FileManager.default.createDirectory(atPath: directory, withIntermediateDirectories: true)
        let library: String
        do throws(Shim.Failure) { library = try await Shim.build("sync", program, in: directory) } catch {
            if error.isAbsence { return nil }
            throw ChaosError(error.description)
        }
        for member in configuration.members where member.role == .store {
            configuration.load(library, in: member.name, ["HOLDFAST_SYNC_LOG": directory])
        }
        return SyncLog(directory: directory)
    }

    /// Cuts the append-only file of a server that is down back to its last sync.
    func dropUnsynced(of store: ClusterMember) throws {
        guard let path = AppendOnlyFile.newest(in: store.dataDirectory) else { return }
        let file = try FileHandle(forWritingTo: URL(filePath: path))
        defer { try? file.close() }
        let inode = try FileManager.default.attributesOfItem(atPath: path)[.systemFileNumber] as? UInt64 ?? 0
        let synced = (try? String(contentsOfFile: "\(directory)/\(inode)", encoding: .utf8)).flatMap { UInt64($0) } ?? 0
        // A note may be that of a deleted file with the same inode.
        if synced < (try file.seekToEnd()) { try file.truncate(atOffset: synced) }
    }
}
