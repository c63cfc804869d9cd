import HoldfastAgents
import HoldfastLocks

/// Tells who holds a lock.
enum LockTools {
    /// - Parameter prefix: What all names begin with.
    static func holder(prefix: String, locks: LockCluster) -> AnyTool {
        AnyTool(
            name: "lock_holder", description: "Tells whether a lock is held now, and by whom.",
            parameters: .object([.required("name", .string(length: 1...400, description: "The lock's name"))]),
            effect: .pure
        ) { arguments, _ in
            let name = prefix + (try arguments.word("name"))
            let held = await locks.holders(of: try LockName(name))
            guard held.sawMajority else { throw ToolError.refused("not enough lock nodes answer") }
            guard let lock = held.locks.first(where: \.isHeld) else { return ["held": false] }
            return ["held": true, "owner": .string(lock.label ?? lock.owner)]
        }
    }
}
