/// The format of RQ's default serializer, which only Python can read.
package enum Pickle {
    package static let notice: String = "(a pickle, which only Python can read: start RQ's workers with -S json)"

    // The opcodes with which a call begins.
    private static let frame: UInt8 = 0x95
    private static let tuple: UInt8 = 0x28
    private static let shortText: UInt8 = 0x8C
    private static let text: UInt8 = 0x58

    /// Every pickle since protocol 2 (Python 2.3) begins with this byte, and no JSON text does.
    package static func begins(_ bytes: [UInt8]) -> Bool { bytes.first == 0x80 }

    /// The function of a pickled call, which is a tuple that begins with that name. This executes nothing.
    static func function(of bytes: [UInt8]) -> String? {
        var rest = bytes.dropFirst(2)
        if rest.first == frame { rest = rest.dropFirst(9) }
        guard rest.popFirst() == tuple, let kind = rest.popFirst(), kind == shortText || kind == text else {
            return nil
        }
        let lengthBytes = kind == shortText ? 1 : 4
        let length = rest.prefix(lengthBytes).reversed().reduce(0) { $0 << 8 | Int($1) }
        guard rest.count >= lengthBytes + length else { return nil }
        return String(decoding: rest.dropFirst(lengthBytes).prefix(length), as: UTF8.self)
    }

    /// A job's result or `meta` for people.
    package static func shown(_ bytes: [UInt8]) -> String {
        begins(bytes) ? notice : String(decoding: bytes, as: UTF8.self)
    }
}
