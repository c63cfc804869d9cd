import Foundation

/// Binds a job's positional and named arguments to a `Decodable` type, as a Python call binds them to parameters.
///
/// The synthesised initialisers of `Decodable` ask for properties in the order of their declaration. So the n-th key
/// takes the n-th positional argument, and later keys take their named argument.
struct ArgumentsDecoder: Decoder {
    var codingPath: [any CodingKey] { [] }
    var userInfo: [CodingUserInfoKey: Any] { [:] }
    let call: Call

    func container<Key: CodingKey>(keyedBy type: Key.Type) throws -> KeyedDecodingContainer<Key> {
        return KeyedDecodingContainer(BoundArguments<Key>(call: call))
    }

    func unkeyedContainer() throws -> any UnkeyedDecodingContainer {
        try call.refuseNames()
        call.isTakenWhole = true
        return try call.list.unkeyedContainer()
    }

    func singleValueContainer() throws -> any SingleValueDecodingContainer {
        try call.refuseNames()
        call.isTakenWhole = true
        guard call.positional.count == 1 else {
            throw Call.mismatch("takes 1 argument, but \(call.positional.count) were given")
        }
        return try call.positional[0].singleValueContainer()
    }

    /// The arguments of one call, and which of them are bound. Used by one synchronous decoding.
    final class Call {
        /// Decodes all positional arguments as one array.
        let list: any Decoder
        let positional: [any Decoder]
        let named: [String: any Decoder]
        var order: [String] = []
        /// Whether the type has read the positional arguments as a list, or as its only value.
        var isTakenWhole = false

        init(list: any Decoder, positional: [any Decoder], named: [String: any Decoder]) {
            self.list = list
            self.positional = positional
            self.named = named
        }

        static func mismatch(_ what: String) -> DecodingError {
            .dataCorrupted(.init(codingPath: [], debugDescription: "the function \(what)"))
        }

        func refuseNames() throws {
            if let name = named.keys.min() { throw Self.mismatch("has no argument \(name)") }
        }

        /// The argument for a property; nil if there is none.
        func argument(_ name: String) throws -> (any Decoder)? {
            let index = order.firstIndex(of: name) ?? order.count
            if index == order.count { order.append(name) }
            guard index < positional.count else { return named[name] }
            if named[name] != nil { throw Self.mismatch("got two values for the argument \(name)") }
            return positional[index]
        }

        func bind<Arguments: Decodable>(to type: Arguments.Type) throws -> Arguments {
            // JSON has forms of its own for these. A dictionary would ask for names only.
            let isSingleValue =
                [Date.self, Data.self, Decimal.self, URL.self].contains { (known: Any.Type) in known == type }
                || type is any (ExpressibleByDictionaryLiteral & Collection).Type
            if isSingleValue, positional.count == 1, named.isEmpty,
                let value = try? positional[0].singleValueContainer().decode(type)
            {
                return value
            }
            let arguments = try Arguments(from: ArgumentsDecoder(call: self))
            try refuseSurplus()
            return arguments
        }

        /// Called after decoding. The caller made a mistake if there are more positional arguments than properties, or
        /// names without a property.
        private func refuseSurplus() throws {
            if isTakenWhole { return }
            if positional.count > order.count {
                throw Self.mismatch("takes \(order.count) arguments, but \(positional.count) were given")
            }
            if let name = named.keys.sorted().first(where: { !order.contains($0) }) {
                throw Self.mismatch("has no argument \(name)")
            }
        }
    }
}

/// A payload whose arguments are bound to `Arguments`.
struct BoundCall<Arguments: Decodable>: Decodable {
    let arguments: Arguments

    init(from decoder: any Decoder) throws {
        var parts = try decoder.unkeyedContainer()
        _ = try parts.decode(String.self)
        _ = try parts.decodeNil()
        let list = try parts.superDecoder()
        var elements = try list.unkeyedContainer()
        var positional: [any Decoder] = []
        while !elements.isAtEnd { positional.append(try elements.superDecoder()) }
        let keywords = try parts.nestedContainer(keyedBy: AnyKey.self)
        var named: [String: any Decoder] = [:]
        for key in keywords.allKeys { named[key.stringValue] = try keywords.superDecoder(forKey: key) }
        arguments = try ArgumentsDecoder.Call(list: list, positional: positional, named: named).bind(to: Arguments.self)
    }
}

struct AnyKey: CodingKey {
    let stringValue: String
    var intValue: Int? { nil }

    init(stringValue: String) { self.stringValue = stringValue }
    init?(intValue: Int) { nil }
}
