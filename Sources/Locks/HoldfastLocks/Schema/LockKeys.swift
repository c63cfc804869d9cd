package import HoldfastRedis

/// The names of the keys and channels on a lock node.
package final class LockKeys: Sendable {
    let prefix: String
    /// Every owner's key begins with it; the lock's name follows.
    let ownerPrefix: String
    /// Every counter's key begins with it; the lock's name follows.
    let counterPrefix: String
    private let channelPrefix: String
    // Made once, because every attempt needs them.
    private let ownerHead: [UInt8]
    private let counterHead: [UInt8]
    private let channelHead: [UInt8]

    package init(prefix: String) {
        self.prefix = prefix
        ownerPrefix = "\(prefix)lock:"
        ownerHead = Array(ownerPrefix.utf8)
        counterPrefix = "\(prefix)fence:"
        counterHead = Array(counterPrefix.utf8)
        channelPrefix = "\(prefix)released:"
        channelHead = Array(channelPrefix.utf8)
        node = "\(prefix)node"
        choice = "\(prefix)locks"
    }

    /// The key of a lock's owner value. It has a TTL.
    package func owner(_ name: LockName) -> RedisArgument { RedisArgument(ownerHead + name.text.utf8) }

    /// Appends ``owner(_:)`` to `keys`.
    func appendOwner(of name: LockName, to keys: inout RedisArguments) { keys.append(ownerHead, name.text) }

    /// The suffixes of a lock's key in the two keys of its line. Scripts derive these keys, so that requests without
    /// competition need not carry them. No name contains a tab.
    static let lineSuffix: String = "\tline"
    static let endsSuffix: String = "\tends"
    /// The suffix of a lock's key in the key that says who has reserved the next token.
    static let reservationSuffix: String = "\tnext"

    /// A version's key is the node's key, this, and the lock's key. A grant can derive it from the keys that it has,
    /// and a scan for locks does not find it.
    static let versionInfix: String = ":version:"

    /// The key of a name's version; see ``NameVersion``.
    func version(_ name: LockName) -> RedisArgument {
        RedisArgument("\(prefix)node\(Self.versionInfix)\(ownerPrefix)\(name.text)")
    }

    /// The suffix of the node's key in the key of its epoch; see ``LockScripts/versions``.
    static let epochSuffix: String = ":epoch"

    var epoch: RedisArgument { RedisArgument("\(prefix)node\(Self.epochSuffix)") }

    /// The suffix of the node's key in the key of its ``Membership``.
    static let membersSuffix: String = ":members"

    var members: RedisArgument { RedisArgument("\(prefix)node\(Self.membersSuffix)") }

    /// The key of the set of ``Addresses``.
    var addresses: RedisArgument { RedisArgument("\(prefix)node\(Self.addressesSuffix)") }

    private static let addressesSuffix: String = ":addresses"

    /// The key of a ``NodeRecord/SecondServer``. It has a TTL.
    var secondServer: RedisArgument { RedisArgument("\(prefix)node:second") }

    /// A client sets this key when it begins to delete idle counters, so that the others do not.
    var sweep: RedisArgument { RedisArgument("\(prefix)node:sweep") }

    /// The key of the open claims on a name; see ``WriteClaim``.
    func claims(_ name: LockName) -> RedisArgument { RedisArgument(claimPrefix + name.text) }

    var claimPrefix: String { "\(prefix)claims:" }

    /// The name that stands for a semaphore where a line needs a lock's key. There is no such key.
    func slots(of semaphore: LockName) -> RedisArgument { RedisArgument(ownerPrefix + semaphore.text + "\tslots") }

    /// The key under which the rank of a waiter is kept; see ``LockRequest/waiter``.
    func rank(of waiter: String) -> String { "\(prefix)rank:\(waiter)" }

    /// The channel on which one client hears that its turn has come.
    func turns(of client: String) -> String { "\(prefix)turn:\(client)" }

    /// The key of a lock's fencing counter. It has no TTL.
    package func counter(_ name: LockName) -> RedisArgument { RedisArgument(counterHead + name.text.utf8) }

    /// Appends ``counter(_:)`` to `keys`.
    func appendCounter(of name: LockName, to keys: inout RedisArguments) { keys.append(counterHead, name.text) }

    /// The lock's name in a key that begins with `prefix`; nil if it is no valid name, so that no lock has written the
    /// key.
    /// - Parameter orLine: Whether the keys of the lock's line count too.
    static func name(in key: RedisReply, after prefix: String, orLine: Bool = false) -> LockName? {
        guard let bytes = key.bytes?.dropFirst(prefix.utf8.count) else { return nil }
        let name = orLine ? bytes.prefix { $0 != UInt8(ascii: "\t") } : bytes
        return String(validating: name, as: UTF8.self).flatMap { try? LockName($0) }
    }

    /// The pattern with which SCAN finds all keys with this prefix.
    static func pattern(_ prefix: String) -> String {
        prefix.reduce(into: "") { $0 += "*?[]\\".contains($1) ? "\\\($1)" : "\($1)" } + "*"
    }

    /// The key of the node's record, a hash of ``NodeField``.
    package let node: RedisArgument

    /// The key of a store's ``LockChoice``, a hash of ``ChoiceField``.
    let choice: RedisArgument

    /// The channel on which a release is announced.
    func channel(_ name: LockName) -> String { channelPrefix + name.text }

    /// ``channel(_:)`` as an argument.
    package func announcement(_ name: LockName) -> RedisArgument { RedisArgument(channelHead + name.text.utf8) }

    /// Appends ``announcement(_:)`` to `arguments`.
    func appendAnnouncement(of name: LockName, to arguments: inout RedisArguments) {
        arguments.append(channelHead, name.text)
    }

    /// The keys that scripts derive from those that they are given.
    static let luaNames: LuaNames = .macros([
        "key.line": "@1 .. \(LuaNames.quoted(lineSuffix))",
        "key.ends": "@1 .. \(LuaNames.quoted(endsSuffix))",
        "key.reservation": "@1 .. \(LuaNames.quoted(reservationSuffix))",
        "key.version": "$nodeKey .. \(LuaNames.quoted(versionInfix)) .. @1",
        "key.epoch": "$nodeKey .. \(LuaNames.quoted(epochSuffix))",
        "key.members": "$nodeKey .. \(LuaNames.quoted(membersSuffix))",
        "key.addresses": "$nodeKey .. \(LuaNames.quoted(addressesSuffix))",
        // The tombstone of an owner value, and a key that exists while the node has any; see LockScripts.bury.
        "key.tombstone": "$nodeKey .. ':released:' .. @1",
        "key.anyTombstone": "$nodeKey .. ':released'",
        // It exists while the node has any line, so that a call for many locks need not look for each line.
        "key.anyLine": "$nodeKey .. ':lines'",
        // A standing request is kept under the text of its ticket, without the first letter.
        "key.standing": "string.sub(@1, 2)",
    ])
}
