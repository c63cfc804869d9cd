package import NIOCore

/// One message of PostgreSQL's protocol after the start-up.
package struct PostgresMessage {
    package let type: Character
    package var body: ByteBuffer
    /// The whole message, with its type and length.
    package let bytes: ByteBuffer

    /// Takes the first message out of a buffer; nil if it is not complete.
    package init?(from buffer: inout ByteBuffer) {
        var rest: ByteBuffer = buffer
        guard let type = rest.readInteger(as: UInt8.self), let length = rest.readInteger(as: Int32.self), length >= 4,
            let body = rest.readSlice(length: Int(length) - 4), let bytes = buffer.readSlice(length: Int(length) + 1)
        else { return nil }
        self.type = Character(UnicodeScalar(type))
        self.body = body
        self.bytes = bytes
    }
}
