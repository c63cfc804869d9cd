import Foundation
import Testing

/// The rule `imports` holds each file to the dependencies in Package.swift, and this suite holds those to the groups.
@Suite("The groups of modules have one order")
struct GroupTests {
    /// From the base upwards.
    private static let order = ["Base", "Redis", "Locks", "Jobs", "Runs", "Bridge", "Integrations", "Proof", "Hosts"]

    private static func folders(in path: String) throws -> [String] {
        let folder = Repository.root.appending(path: path)
        return try FileManager.default.contentsOfDirectory(at: folder, includingPropertiesForKeys: nil)
            .filter(\.hasDirectoryPath).map(\.lastPathComponent)
    }

    /// The position of each module's group.
    private static func levels() throws -> [String: Int] {
        let pairs = try order.enumerated().flatMap { level, group in
            try folders(in: "Sources/\(group)").map { ($0, level) }
        }
        return Dictionary(uniqueKeysWithValues: pairs)
    }

    private static func upwardImports(_ dependencies: [String: Set<String>]) throws -> [String] {
        let levels = try levels()
        return levels.flatMap { module, level in
            (dependencies[module] ?? []).filter { levels[$0, default: 0] > level }.map { "\(module) imports \($0)" }
        }
    }

    @Test func eachGroupHasItsPlace() throws {
        #expect(try Set(Self.folders(in: "Sources")) == Set(Self.order))
    }

    @Test func noModuleImportsAHigherGroup() throws {
        #expect(try Self.upwardImports(Rule.dependencies) == [])
    }

    @Test(arguments: [
        ("HoldfastTransactions", "HoldfastBridge"), ("HoldfastLocks", "HoldfastJobs"),
        ("HoldfastCrashTesting", "HoldfastGateway"),
    ])
    func anUpwardImportIsFound(module: String, higher: String) throws {
        #expect(try Self.upwardImports([module: [higher], higher: [module]]) == ["\(module) imports \(higher)"])
    }

    @Test func theTestsOfAModuleAreInItsGroup() throws {
        let levels = try Self.levels()
        for group in try Self.folders(in: "Tests") {
            for suite in try Self.folders(in: "Tests/\(group)") where suite.hasSuffix("Tests") {
                let home = levels[String(suite.dropLast("Tests".count))].map { Self.order[$0] } ?? "Project"
                #expect(group == home, "move \(suite) to Tests/\(home)")
            }
        }
    }
}
