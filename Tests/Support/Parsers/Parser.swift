/// A parser of ours for something that comes from outside, with what must hold for every input.
///
/// ParserTests changes the samples at random, and `make fuzz` looks for inputs that reach new code.
package struct Parser: Sendable {
    package let name: String
    /// Ordinary inputs.
    package let samples: [[UInt8]]
    /// Returns what does not hold, or nil. Throws why the input is refused, which is well for any but a sample.
    package let check: @Sendable ([UInt8]) throws -> String?

    init(_ name: String, _ samples: [String], _ check: @escaping @Sendable ([UInt8]) throws -> String?) {
        self.init(name, bytes: samples.map { Array($0.utf8) }, check)
    }

    init(_ name: String, bytes samples: [[UInt8]], _ check: @escaping @Sendable ([UInt8]) throws -> String?) {
        (self.name, self.samples, self.check) = (name, samples, check)
    }

    package static let all = redis + http + json + jobs + typed + files + documents + models + services + crashTests
}

/// What is read in one piece and byte by byte must be the same.
func differs<Value: Equatable>(_ bytes: [UInt8], _ read: ([ArraySlice<UInt8>]) -> Value) -> String? {
    let (whole, pieces) = (read([bytes[...]]), read(bytes.indices.map { bytes[$0...$0] }))
    return whole == pieces ? nil : "\(whole) in one piece, \(pieces) byte by byte"
}

/// What was read, written and read again must be the same.
func changes<Value: Equatable>(_ value: Value, _ again: Value?) -> String? {
    value == again ? nil : "\(value) becomes \(again.map { "\($0)" } ?? "unreadable")"
}
