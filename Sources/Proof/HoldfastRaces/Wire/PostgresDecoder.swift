import HoldfastChaos
import NIOCore

/// Reads version 3 of PostgreSQL's protocol. A request is a Query, or all messages up to a Sync or a Flush.
struct PostgresDecoder: WireDecoder {
    private enum Phase { case new, deniedEncryption, started }

    /// The codes of SSLRequest and GSSENCRequest.
    private static let encryptionRequests: Set<Int32> = [80_877_103, 80_877_104]

    private(set) var backend: Int32?
    private var phase: Phase = .new
    private var statements: PostgresStatements = .init()
    private var batch: ByteBuffer = .init()
    private var batchedMessages: Int = 0
    private var unanswered: [WireRequest.Completion] = []
    private var result: PostgresResult = .init()
    /// After an error the server ignores all messages up to the next Sync.
    private var isSkipping: Bool = false
    /// The server ignores a Sync during `COPY FROM`, so the client sends a second one.
    private var awaitsSecondSync: Bool = false
    private var isInTransaction: Bool = false

    var hasSession: Bool { isInTransaction || statements.hasLockedSession }
    var complaint: RaceError? { phase == .deniedEncryption ? .tls("PostgreSQL") : nil }

    mutating func request(from bytes: inout ByteBuffer) throws(RaceError) -> WireRequest? {
        guard phase == .started else { return try startUp(from: &bytes) }
        while let message = PostgresMessage(from: &bytes) {
            batch.writeImmutableBuffer(message.bytes)
            statements.read(message)
            switch message.type {
            case "P", "B", "D", "E", "C": batchedMessages += 1
            case "Q", "F": return endBatch(.ready(isExtended: false))
            case "S": return endBatch(.ready(isExtended: true))
            default: return endBatch(batchedMessages > 0 ? .acknowledgements(batchedMessages) : .unanswered)
            }
        }
        return nil
    }

    mutating func send(_ request: WireRequest) -> Bool {
        switch request.completion {
        case .ready:
            isSkipping = false
            if exchange(&awaitsSecondSync, with: false) { return false }
        case .acknowledgements: if isSkipping { return false }
        case .unanswered, .local, .reply: return false
        }
        unanswered.append(request.completion)
        return true
    }

    mutating func answers(from bytes: inout ByteBuffer) -> [WireAnswer]? {
        guard var message = PostgresMessage(from: &bytes) else { return nil }
        result.read(message)
        if message.type == "Z" { isInTransaction = !result.isIdle }
        switch (message.type, unanswered.first) {
        case ("K", _): backend = message.body.readInteger()
        case ("G", .ready(isExtended: true)?): awaitsSecondSync = true
        case ("Z", .ready?): return complete(1)
        case ("E", .acknowledgements?):
            let sync: Int? = unanswered.firstIndex(of: .ready(isExtended: true))
            isSkipping = sync == nil
            return complete(sync ?? unanswered.count)
        case (let type, .acknowledgements(let count)?) where "123TnCIs".contains(type):
            if count == 1 { return complete(1) }
            unanswered[0] = .acknowledgements(count - 1)
        default: break
        }
        return []
    }

    /// The first messages have no type. A client that only prefers encryption goes on without it.
    private mutating func startUp(from bytes: inout ByteBuffer) throws(RaceError) -> WireRequest? {
        if bytes.startsWithTLS { throw .tls("PostgreSQL") }
        guard let length = bytes.getInteger(at: bytes.readerIndex, as: Int32.self) else { return nil }
        guard (8...10_000).contains(length) else { throw .unreadable("another protocol at PostgreSQL's address") }
        guard let message = bytes.readSlice(length: Int(length)) else { return nil }
        let wantsEncryption: Bool = message.getInteger(at: 4).map(Self.encryptionRequests.contains) == true
        phase = wantsEncryption ? .deniedEncryption : .started
        return WireRequest(bytes: message, completion: wantsEncryption ? .local("N") : .ready(isExtended: false))
    }

    private mutating func endBatch(_ completion: WireRequest.Completion) -> WireRequest {
        batchedMessages = 0
        return WireRequest(
            bytes: exchange(&batch, with: ByteBuffer()), completion: completion, command: statements.takeCommand())
    }

    private mutating func complete(_ count: Int) -> [WireAnswer] {
        unanswered.removeFirst(count)
        return Array(repeating: exchange(&result, with: PostgresResult()).answer, count: count)
    }
}
