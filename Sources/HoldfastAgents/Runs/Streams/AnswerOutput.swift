import Synchronization

/// Streams one answer of an agent's model, so that the text which stays is that of the recorded answer.
final class AnswerOutput: Sendable {
    private let writer: StreamWriter
    private let part: StreamPart
    /// Nil while the model has not streamed.
    private let emitted: Mutex<String?> = Mutex(nil)

    init(turn: Int, _ writer: StreamWriter) { (self.writer, part) = (writer, writer.begin("turn:\(turn)")) }

    func add(_ piece: String) {
        emitted.withLock { if $0?.append(piece) == nil { $0 = piece } }
        part.emit(text: piece)
    }

    func retry(because reason: String) {
        emitted.withLock { $0?.removeAll() }
        part.void()
        writer.announce(delay: reason)
    }

    /// - Parameter text: That of the answer. It lacks the thoughts and the calls that a model has written as text.
    func finish(with text: String) async {
        if let emitted = emitted.withLock({ $0 }) {
            let isContinued: Bool = text.utf8.starts(with: emitted.utf8)
            if !isContinued { part.void() }
            part.emit(text: String(decoding: text.utf8.dropFirst(isContinued ? emitted.utf8.count : 0), as: UTF8.self))
        }
        part.close()
        await writer.flush()
    }

    /// The text of an answer that was cancelled stays, unless the model is asked again.
    func close() { part.close(isComplete: false) }
}
