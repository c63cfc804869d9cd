/// The parameters of a script, or the parts of a reply, as the cases of an enum. Lua gets them by their names, and a
/// caller in Swift switches over all cases. So neither side counts positions.
package protocol ScriptParameter: RawRepresentable<String>, CaseIterable, Equatable {}

extension ScriptParameter {
    /// Declares a local variable for each case. ARGV begins with the prefix of the Redis keys.
    package static var lua: String { lua(from: "2") }

    /// The position in ARGV behind these parameters.
    package static var end: Int { allCases.count + 2 }

    /// Declares the variables of a group that repeats.
    package static func lua(from position: String) -> String {
        let names = allCases.map(\.rawValue).joined(separator: ", ")
        return "local \(names) = unpack(ARGV, \(position), \(position) + \(allCases.count - 1))"
    }

    /// Names the cases as elements of a table, for a script that reads them in place; see ``LuaNames/list``.
    package static func names(_ prefix: String = "arg", of table: String = "ARGV", from first: Int) -> LuaNames {
        .list(prefix, of: table, from: first, allCases.map(\.rawValue))
    }

    @inlinable package static func arguments(_ value: (Self) -> RedisArgument) -> [RedisArgument] {
        allCases.map(value)
    }

    /// The index in an array of Swift, which counts from zero.
    @inlinable package var index: Int { Self.allCases.prefix { $0 != self }.count }
}
