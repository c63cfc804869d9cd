import Testing

/// scripts/test-small-lock.sh builds that product from a git URL, which takes minutes.
@Suite("A lock with a fenced value is a small dependency")
struct SmallLockTests {
    /// The target, and all targets and linked libraries below it.
    private static func closure(of target: String) -> Set<String> {
        (Rule.dependencies[target] ?? []).reduce([target]) { $0.union(closure(of: $1)) }
    }

    @Test func itNeedsFiveModulesAndHiredis() {
        let needed: Set<String> = [
            "HoldfastFencing", "HoldfastLocks", "HoldfastRedis", "HoldfastRuntime", "HoldfastValues", "CHiredis",
            "hiredis",
        ]
        #expect(Self.closure(of: "HoldfastFencing") == needed)
    }

    @Test func oneFileImportsGlibc() throws {
        let modules = Self.closure(of: "HoldfastFencing")
        let files = try Repository.sources().filter { modules.contains($0.module ?? "") && $0.contains("import Glibc") }
        #expect(files.map(\.path) == ["Sources/Base/HoldfastRuntime/Linux.swift"])
    }
}
