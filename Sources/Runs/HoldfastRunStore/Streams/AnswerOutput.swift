import Synchronization

/// Streams one answer of an agent's model, so that the text which stays is that of the recorded answer.
package final class AnswerOutput: Sendable {
    private static let prefix: String = "turn:"
    private static let correctionSuffix: String = "/corrected"

    /// Whether a part has an answer as the model wrote it.
    static func isOriginal(part: String) -> Bool { part.hasPrefix(prefix) && !part.hasSuffix(correctionSuffix) }

    private let name: String
    private let writer: StreamWriter
    private let part: StreamPart
    /// Nil while the model has not streamed.
    private let emitted: Mutex<String?> = Mutex(nil)

    package init(turn: Int, _ writer: StreamWriter) {
        name = "\(Self.prefix)\(turn)"
        (self.writer, part) = (writer, writer.begin(name))
    }

    package func add(_ piece: String) {
        emitted.withLock { if $0?.append(piece) == nil { $0 = piece } }
        part.emit(text: piece)
    }

    package func retry(because reason: String) {
        emitted.withLock { $0?.removeAll() }
        part.void()
        writer.announce(delay: reason)
    }

    /// - Parameter text: That of the answer. It lacks the thoughts and the calls that a model has written as text.
    package func finish(with text: String) async {
        if let emitted = emitted.withLock({ $0 }) {
            if text.utf8.starts(with: emitted.utf8) {
                part.emit(text: String(decoding: text.utf8.dropFirst(emitted.utf8.count), as: UTF8.self))
            } else {
                part.void()
                let correction: StreamPart = writer.part(name + Self.correctionSuffix)
                correction.emit(text: text)
                correction.close()
            }
        }
        part.close()
        await writer.flush()
    }

    /// The text of an answer that was cancelled stays, unless the model is asked again.
    package func close() { part.close(isComplete: false) }
}
