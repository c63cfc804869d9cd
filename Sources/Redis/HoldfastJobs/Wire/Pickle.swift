/// The format of RQ's default serializer, which only Python can read.
package enum Pickle {
    package static let notice: String = "(a pickle, which only Python can read: start RQ's workers with -S json)"

    /// Every pickle since protocol 2 (Python 2.3) begins with this byte, and no JSON text does.
    package static func begins(_ bytes: [UInt8]) -> Bool { bytes.first == 0x80 }

    /// A job's result or `meta` for people.
    package static func shown(_ bytes: [UInt8]) -> String {
        begins(bytes) ? notice : String(decoding: bytes, as: UTF8.self)
    }
}
