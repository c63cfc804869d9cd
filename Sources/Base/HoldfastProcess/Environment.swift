import Glibc

/// The environment variables of this process.
public enum Environment {
    /// The value of a variable; nil if it is not set.
    public static func variable(_ name: String) -> String? {
        getenv(name).map { String(cString: $0) }
    }

    /// The same as it is: few values are not UTF-8, but a `String` would turn those into others.
    static func bytes(_ name: String) -> [UInt8]? {
        getenv(name).map { Array(UnsafeRawBufferPointer(start: $0, count: strlen($0))) }
    }

    /// All variables as they are, by their names; of a name that occurs twice the first counts, as for `getenv`.
    static var all: [[UInt8]: [UInt8]] {
        var variables: [[UInt8]: [UInt8]] = [:]
        var next = environ
        while let entry = next.pointee {
            let bytes = UnsafeRawBufferPointer(start: entry, count: strlen(entry))
            if let equals = bytes.firstIndex(of: UInt8(ascii: "=")), equals > 0 {
                let name = Array(bytes[..<equals])
                if variables[name] == nil { variables[name] = Array(bytes[(equals + 1)...]) }
            }
            next += 1
        }
        return variables
    }
}

extension Command.Environment {
    /// `NAME=value`, in the order of the names, so that equal commands start equal processes.
    func entries() -> [[UInt8]] {
        var variables: [[UInt8]: [UInt8]]
        let more: [String: String]
        switch self {
        case .inherit: (variables, more) = (Environment.all, [:])
        case .inheritAnd(let added): (variables, more) = (Environment.all, added)
        case .inheritBut(let withheld, let added):
            (variables, more) = (Environment.all, added)
            for name in withheld { variables[Array(name.utf8)] = nil }
        case .only(let only): (variables, more) = ([:], only)
        }
        for (name, value) in more { variables[Array(name.utf8)] = Array(value.utf8) }
        return variables.sorted { $0.key.lexicographicallyPrecedes($1.key) }
            .map { $0.key + [UInt8(ascii: "=")] + $0.value }
    }
}
