import Foundation
import HoldfastConnection
import TestWorld
import Testing

@testable import HoldfastCommands

@Suite struct ProjectDirectoryTests {
    /// The search begins in `home/a/b`.
    @Test(
        arguments: [
            ([], nil), (["a/.holdfast/cluster.json"], "a"), (["a/pyproject.toml"], "a"), (["a/b/.git", "a/.git"], nil),
            (["a/b/.holdfast/cluster.json", "a/.holdfast/cluster.json"], nil),
            (["a/b/.git", "a/.holdfast/cluster.json"], nil),
            ([".holdfast/cluster.json", ".git"], nil),
        ] as [([String], String?)])
    func findsTheClusterOfTheProjectAndNoOther(_ files: [String], _ folder: String?) throws {
        let home = try TemporaryDirectory()
        defer { home.remove() }
        try create(files + ["a/b/app.py"], in: home.path)
        let found = ProjectDirectory.find(from: home.path + "/a/b", home: home.path)
        #expect(found == folder.map { "\(home.path)/\($0)/.holdfast" } ?? ".holdfast")
    }

    /// The program is `shop/bin/pay`. Nil stands for a refusal.
    @Test(
        arguments: [
            (["shop/.git"], "cron", "shop"), (["shop/.holdfast/cluster.json", "cron/.git"], "cron", "shop"),
            ([], "cron", "shop/bin"), ([], "shop", "shop"), (["cron/.holdfast/cluster.json"], "cron", "cron"),
            (["shop/.git", "shop/eu/.holdfast/cluster.json"], "shop/eu", "shop/eu"),
            (["shop/.git", "cron/.holdfast/cluster.json"], "cron", nil),
            (["shop/.holdfast/cluster.json", "cron/.holdfast/cluster.json"], "cron", nil),
        ] as [([String], String, String?)])
    func aProgramHasOneClusterWhereverItStarts(_ files: [String], _ start: String, _ folder: String?) throws {
        let home = try TemporaryDirectory()
        defer { home.remove() }
        try create(files + ["shop/bin/pay", "cron/tab"], in: home.path)
        let found = try? ProjectDirectory.find(
            from: "\(home.path)/\(start)", program: home.path + "/shop/bin/pay", home: home.path)
        #expect(found == folder.map { $0 == start ? ".holdfast" : "\(home.path)/\($0)/.holdfast" })
    }

    private func create(_ files: [String], in folder: String) throws {
        for file in files {
            let url = URL(filePath: "\(folder)/\(file)")
            try FileManager.default.createDirectory(
                at: url.deletingLastPathComponent(), withIntermediateDirectories: true)
            try Data().write(to: url)
        }
    }
}
