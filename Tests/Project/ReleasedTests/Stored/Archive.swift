import Foundation
import HoldfastProcess
import TestWorld
import Testing

/// A sample's directory as a file of a release.
enum Archive: String {
    case stored = "stored.tar.gz"
    case agents = "agents.tar.gz"
    case members = "members.tar.gz"

    /// The releases that have this archive.
    var releases: [String] { Baseline.releases(with: rawValue) }

    /// Unpacks the archive of a release into a directory that is gone afterwards.
    func unpack(of release: String, _ body: (String) async throws -> Void) async throws {
        try await withTemporaryDirectory { directory in
            try await tar("-xzf", Baseline.file(rawValue, of: release).path, "-C", directory)
            try await body(directory)
        }
    }

    /// If a release is being recorded, packs a directory for it, and checks what later builds will unpack.
    func record(_ directory: String, check: (String) async throws -> Void) async throws {
        guard let release = Baseline.recording, let file = try Baseline.fileToRecord(rawValue) else { return }
        try await tar(
            "-czf", file.path, "-C", directory, "--sort=name", "--owner=0", "--group=0", "--mtime=2026-01-01",
            "--exclude=redis.*", "--exclude=lock", ".")
        try await unpack(of: release, check)
    }

    private func tar(_ arguments: String...) async throws {
        let child = try await ChildProcess.start(Command("tar", arguments))
        try #require(await child.wait().isSuccess)
    }
}
