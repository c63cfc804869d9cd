import HoldfastAgents
import HoldfastRuntime

/// The steps that one call of a workflow's code waits for.
struct StepRequest: Sendable {
    enum Mode: Sendable, Equatable {
        case all(width: Int?)
        /// The first step that ends cancels the others.
        case race
    }

    /// How the wait has ended.
    struct End: Sendable {
        var results: [StepResult?]
        /// The index of the step that has ended first.
        var first: Int?
        /// Set if steps have no result.
        var error: (any Error)?
        /// The indexes of those among them that may have acted.
        var begun: Set<Int> = []
    }

    let orders: [StepOrder]
    let mode: Mode
    let author: Author
    /// Whether the task that has entered its branch asks, and not a task below it.
    let isOfOwner: Bool
    let waiter = OneShot<End>()
    var turn = CodeExecutor.Turn()
}

/// Keeps the requests of a workflow's tasks, and collects what the sequencer must learn. It has no effects.
struct OpenRequests {
    typealias Ending = (waiter: OneShot<StepRequest.End>, end: StepRequest.End)

    private struct Entry {
        let request: StepRequest
        var end: StepRequest.End
        var missing: Int
    }

    private static let usualWidth: Int = 8

    /// By the numbers of their first steps. The steps of a request have consecutive numbers.
    private var entries: [Int64: Entry] = [:]
    private var firstNumbers: [Int64: Int64] = [:]
    private var nextNumber: Int64 = 0
    /// The requests and cancellations that no message has yet.
    private var added: [Int64] = []
    private var withdrawn: [Int64] = []
    private var countsByAuthor: [Author: Int] = [:]
    /// The authors that have had several requests at the same time.
    private var forked: Set<Author> = []
    /// The modes of the requests that need another width than the usual one.
    private var widths: [Int64: (mode: StepRequest.Mode, count: Int)] = [:]

    var isEmpty: Bool { entries.isEmpty }

    /// - Returns: the number by which the request is cancelled.
    mutating func reserve(_ count: Int) -> Int64 {
        defer { nextNumber += Int64(count) }
        return nextNumber
    }

    mutating func add(_ request: StepRequest, as number: Int64) {
        let count: Int = request.orders.count
        let end = StepRequest.End(results: Array(repeating: nil, count: count))
        entries[number] = Entry(request: request, end: end, missing: count)
        for step in number..<number + Int64(count) { firstNumbers[step] = number }
        if request.mode != .all(width: nil) { widths[number] = (request.mode, count) }
        if countsByAuthor[request.author, default: 0] > 0 { forked.insert(request.author) }
        countsByAuthor[request.author, default: 0] += 1
        added.append(number)
    }

    /// Cancels the steps of a request. It stays open until they have ended.
    mutating func withdraw(_ number: Int64) {
        guard let results = entries[number]?.end.results else { return }
        withdrawn += results.indices.filter { results[$0] == nil }.map { number + Int64($0) }
    }

    /// - Returns: the request, if this was its last step.
    mutating func receive(_ result: StepResult, of step: Int64) -> Ending? {
        guard let number = firstNumbers.removeValue(forKey: step), var entry = entries.removeValue(forKey: number)
        else { return nil }
        let isFirst: Bool = entry.end.first == nil
        entry.end.results[Int(step - number)] = result
        entry.end.first = entry.end.first ?? Int(step - number)
        entry.missing -= 1
        entries[number] = entry
        if isFirst, entry.request.mode == .race { withdraw(number) }
        return entry.missing == 0 ? remove(number) : nil
    }

    /// Ends all requests, the oldest first.
    mutating func removeAll(with error: any Error, begun: Set<Int64>) -> [Ending] {
        for step in begun {
            if let number = firstNumbers[step] { entries[number]?.end.begun.insert(Int(step - number)) }
        }
        added = []
        withdrawn = []
        return entries.keys.sorted().compactMap { remove($0, with: error) }
    }

    /// Ends the new requests that a replay could not tell from others. Call it when all tasks have come to rest.
    mutating func refuseAmbiguous() -> [Ending] {
        let refusals: [(Int64, any Error)] = added.compactMap { number in
            entries[number].flatMap(ambiguity).map { (number, $0) }
        }
        return refusals.compactMap { remove($0, with: $1) }
    }

    mutating func takeMessage() -> CodeMessage {
        var message = CodeMessage()
        for number in exchange(&added, with: []) {
            guard let orders = entries[number]?.request.orders else { continue }
            message.steps += orders.enumerated().map { (number + Int64($0), $1) }
        }
        message.withdrawn = exchange(&withdrawn, with: [])
        message.width = width
        return message
    }

    /// The run has one width, so the lowest limit holds while its steps are open.
    private var width: Int {
        var limit: Int?
        var racing: Int = 0
        for (mode, count) in widths.values {
            if case .all(let width?) = mode { limit = min(limit ?? width, width) } else { racing += count }
        }
        return (limit ?? Self.usualWidth) + racing
    }

    private func ambiguity(of entry: Entry) -> (any Error)? {
        let request: StepRequest = entry.request
        guard forked.contains(request.author) else { return nil }
        if !request.isOfOwner, let order = request.orders.first(where: { !$0.tool.sharedNames.isEmpty }) {
            return UnnamedBranch(step: order.tool.name)
        }
        guard request.turn.isForeign else { return nil }
        let earlier: [StepRequest] = entries.values.map(\.request).filter {
            $0.author == request.author && $0.turn.number < request.turn.number
        }
        let names = Set(earlier.flatMap(\.orders).map(\.tool.name))
        return request.orders.first { names.contains($0.tool.name) }.map { OverlappingSteps(step: $0.tool.name) }
    }

    private mutating func remove(_ number: Int64, with error: (any Error)? = nil) -> Ending? {
        guard var entry = entries.removeValue(forKey: number) else { return nil }
        for step in number..<number + Int64(entry.request.orders.count) { firstNumbers[step] = nil }
        widths[number] = nil
        countsByAuthor[entry.request.author, default: 0] -= 1
        entry.end.error = error
        return (entry.request.waiter, entry.end)
    }
}
