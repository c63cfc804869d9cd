import HoldfastAgents
import HoldfastWorkflows
import Synchronization

/// The output of one execution outside its steps: that of its code, and of the parts that the client names.
final class RemoteOutput: Sendable {
    private let code: StreamPart
    private let writer: StreamWriter
    private let parts: Mutex<[String: StreamPart]> = Mutex([:])

    init(_ environment: WorkflowEnvironment) { (code, writer) = (environment.output, environment.stream) }

    /// - Parameter key: Nil for the code between steps.
    func part(_ key: String?) -> StreamPart {
        guard let key else { return code }
        return parts.withLock { parts in
            let part: StreamPart = parts[key] ?? writer.part(Self.name(of: key))
            parts[key] = part
            return part
        }
    }

    func void(_ key: String) {
        for part in removeParts(under: key) { part.close(isComplete: false) }
        writer.void(Self.name(of: key))
    }

    /// Returns when the store has the output.
    func close(_ key: String, isComplete: Bool) async {
        for part in removeParts(under: key) { part.close(isComplete: isComplete) }
        await writer.flush()
    }

    private func removeParts(under key: String) -> [StreamPart] {
        parts.withLock { parts in
            parts.keys.filter { $0 == key || $0.hasPrefix(key + "/") }.compactMap { parts.removeValue(forKey: $0) }
        }
    }

    private static func name(of key: String) -> String { "task:\(key)" }
}

extension StreamPart {
    /// A message `emit` has no reply, so an event that breaks the rules leaves a gap.
    func emit(_ message: Fields) {
        if let text = message["text"]?.string { return emit(text: text) }
        do { try emit(message["name"]?.string ?? "", message["data"] ?? .null) } catch { emitGap() }
    }
}
