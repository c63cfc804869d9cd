/// A framework's thread. Its checkpoints are in the fenced map `NAMESPACE/thread/NAME`, the map `NAMESPACE/threads`
/// lists it, and its runs have the thread `NAMESPACE/NAME`.
package struct CheckpointThread: Sendable, Hashable {
    /// The namespace of LangGraph's threads, unless the user has chosen another one.
    static let usualNamespace: String = "langgraph"
    static let mapMark: String = "/thread/"
    private static let listSuffix: String = "/threads"

    let namespace: String
    package let name: String

    package init(namespace: String, name: String) { (self.namespace, self.name) = (namespace, name) }

    /// Nil if the map has no checkpoints.
    package init?(map: String) {
        guard let mark = map.utf8.firstRange(of: Self.mapMark.utf8) else { return nil }
        (namespace, name) = (
            String(Substring(map.utf8[..<mark.lowerBound])), String(Substring(map.utf8[mark.upperBound...]))
        )
    }

    /// Nil if the map lists no threads.
    static func namespace(ofList map: String) -> String? {
        map.hasSuffix(listSuffix) ? String(map.dropLast(listSuffix.count)) : nil
    }

    package var runThread: String { "\(namespace)/\(name)" }
    package var map: String { namespace + Self.mapMark + name }
    var list: String { namespace + Self.listSuffix }
    var stored: String { JSONValue.texts([namespace, name]).text }

    /// All threads that runs of this thread may have used. Earlier releases have not recorded which one.
    package static func all(ofRunThread thread: String) -> [CheckpointThread] {
        thread.indices.filter { thread[$0] == "/" }.map {
            CheckpointThread(namespace: String(thread[..<$0]), name: String(thread[thread.index(after: $0)...]))
        }
    }

    /// Reads the threads of one run, each with the run's last fencing token.
    static func tokens(in text: String?) -> [CheckpointThread: String] {
        var tokens: [CheckpointThread: String] = [:]
        for (stored, token) in text.flatMap({ try? JSONValue(text: $0) })?.texts ?? [:] {
            guard let parts = (try? JSONValue(text: stored))?.array?.compactMap(\.string), parts.count == 2 else {
                continue
            }
            tokens[CheckpointThread(namespace: parts[0], name: parts[1])] = token
        }
        return tokens
    }
}
