import HoldfastCrypto
import HoldfastRedis

/// The operations of one writer that wait for the next batch; see ``StreamScripts/append``.
struct StreamQueue: Sendable {
    enum Operation: Sendable {
        case text(String, part: String)
        /// The data of a ``StreamEntry``.
        case entry(JSONValue)
        case gap
        case open(String)
        case void(String)
        case delay(String)
    }

    private var operations: [Operation] = []
    private var bytes: Int = 0

    var isEmpty: Bool { operations.isEmpty }

    mutating func add(_ operation: Operation) {
        if case .gap = operation, case .gap? = operations.last { return }
        operations.append(operation)
    }

    /// - Parameter limit: While the store is away, output beyond so many bytes becomes a gap.
    mutating func add(_ output: StreamPart.Output, to part: String, limit: Int) {
        guard bytes <= limit else { return add(.gap) }
        bytes += output.bytes + output.events.count * StreamScripts.overhead
        var rest: Substring.UTF8View = output.text[...].utf8
        while !rest.isEmpty {
            var end: String.Index = rest.prefix(StreamPart.largestEntry).endIndex
            while end < rest.endIndex, UTF8.isContinuation(rest[end]) { end = rest.index(before: end) }
            add(text: String(decoding: rest[..<end], as: UTF8.self), to: part)
            rest = rest[end...]
        }
        for event in output.events { add(.entry(["c", .string(part), .string(event.name), event.data])) }
    }

    private mutating func add(text more: String, to part: String) {
        guard case .text(let text, part)? = operations.last, text.utf8.count + more.utf8.count <= 4096 else {
            return add(.text(more, part: part))
        }
        operations[operations.count - 1] = .text(text + more, part: part)
    }

    /// The number of operations, and two arguments for each.
    /// - Parameter sealer: Nil if the keys cannot be read. The output then becomes a gap.
    func arguments(of run: String, _ sealer: Sealer?) -> [RedisArgument] {
        let gap: RedisArgument = #"["g"]"#
        func output(_ data: JSONValue) -> [RedisArgument] {
            guard let sealer else { return ["add", gap] }
            let stored: RedisArgument = sealer.seal(data.bytes, for: .stream(of: run), as: .text)
            return [sealer.ring == nil ? "clear" : "add", stored]
        }
        var arguments: [RedisArgument] = [RedisArgument(operations.count)]
        for operation in operations {
            switch operation {
            case .text(let text, let part):
                arguments += output(["t", .string(part), .string(text)])
            case .entry(let data): arguments += data[0] == "c" ? output(data) : ["add", RedisArgument(data.bytes)]
            case .gap: arguments += ["add", gap]
            case .open(let part): arguments += ["open", RedisArgument(part)]
            case .void(let part): arguments += ["void", RedisArgument(part)]
            case .delay(let reason): arguments += ["signal", RedisArgument(RunSignal.bytes(ofDelay: reason))]
            }
        }
        return arguments
    }
}
