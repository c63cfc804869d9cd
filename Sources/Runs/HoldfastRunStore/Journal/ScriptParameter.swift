import HoldfastRedis

/// The parameters of a script, as the cases of an enum. Each case is a local variable of the same name in Lua, and a
/// caller in Swift switches over all cases. So neither side counts positions.
protocol ScriptParameter: RawRepresentable<String>, CaseIterable {}

extension ScriptParameter {
    /// Declares the variables. ARGV begins with the prefix of the Redis keys.
    static var lua: String { lua(from: "2") }

    /// The position in ARGV behind these parameters.
    static var end: Int { allCases.count + 2 }

    /// Declares the variables of a group that repeats.
    static func lua(from position: String) -> String {
        let names = allCases.map(\.rawValue).joined(separator: ", ")
        return "local \(names) = unpack(ARGV, \(position), \(position) + \(allCases.count - 1))"
    }

    static func arguments(_ value: (Self) -> RedisArgument) -> [RedisArgument] { allCases.map(value) }
}
