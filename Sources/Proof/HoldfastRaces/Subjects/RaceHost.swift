import Foundation
import HoldfastProcess
import HoldfastRuntime
import HoldfastTerminal
import Synchronization

/// Searches the races of functions in the parent process, which is Python's fixture. Both send lines of JSON.
///
/// The host tells the `environments` at first, and for each number of `nodes` that it is asked to start. For each
/// `search` it asks the parent to `perform`, `locate` or `crash` parts, gets a `result` with the same `id` for each,
/// and ends with a `report` or an `error`. It ends with its input.
///
/// The plugin of `pytest --races` sends a ``SuiteRequest`` as `suite`, and gets its reply under the same name. So does
/// the process of `holdfast verify job`.
package final class RaceHost: RaceSubject {
    private struct Search: Decodable {
        let budget: Double
        let timeout: Double
        let acceptsExpiry: Bool
        let only: String?
        let faults: [String]?
        let nodes: Int?
    }

    private struct Incoming: Decodable {
        let search: Search?
        let nodes: Int?
        let suite: SuiteRequest?
        let id: Int?
        let result: PartResult?
    }

    private struct Outgoing: Encodable {
        var environments: [String: [String: String]]?
        var id: Int?
        var perform: RacePart?
        var locate: Racer?
        var crash: Racer?
        var loseReply: Bool?
        var passTime: Bool?
        var report: RaceReport?
        var text: String?
        var page: String?
        var suite: SuiteReply?
        var error: String?
    }

    private struct State {
        var serversByNodes: [Int?: RaceServers] = [:]
        var suite: SuiteSession?
        var questionCount: Int = 0
        var waiting: [Int: OneShot<PartResult>] = [:]
    }

    let spelling: OptionSpelling = .python
    private let servers: RaceServers
    private let state: Mutex<State> = .init(State())

    package init(_ servers: RaceServers) { self.servers = servers }

    package func run() async throws {
        announce(servers)
        let input = try StandardInput()
        var splitter = LineSplitter(limit: 64 << 20)
        try await withThrowingDiscardingTaskGroup { searches in
            while let bytes = try await input.read() {
                for line in try splitter.feed(bytes) {
                    let message = try JSONDecoder().decode(Incoming.self, from: Data(line))
                    if let search = message.search { searches.addTask { await self.answer(search) } }
                    if let count = message.nodes { searches.addTask { await self.keepNodes(count) } }
                    if let request = message.suite { searches.addTask { await self.answer(request) } }
                    guard let id = message.id, let result = message.result else { continue }
                    state.withLock { $0.waiting[id] }?.resolve(result)
                }
            }
            searches.cancelAll()
        }
    }

    func perform(_ part: RacePart) async -> PartResult { await ask(Outgoing(perform: part)) }

    func source(of caller: Racer) async -> String? { await locate(caller).value }

    func locate(_ caller: Racer) async -> PartResult { await ask(Outgoing(locate: caller)) }

    func crash(_ caller: Racer) async { _ = await ask(Outgoing(crash: caller)) }

    func loseReply() async { _ = await ask(Outgoing(loseReply: true)) }

    /// - Returns: The seconds by which the clock of the callers is ahead.
    func delay(isLate: Bool) async -> Double { await ask(Outgoing(passTime: isLate)).delay ?? 0 }

    private func announce(_ servers: RaceServers) {
        let environments = [RacePart.setup, .a, .b].map { ($0.rawValue, servers.addresses(for: $0).environment) }
        send(Outgoing(environments: Dictionary(uniqueKeysWithValues: environments)))
    }

    /// Starts lock nodes, and keeps them until the task is cancelled.
    private func keepNodes(_ count: Int) async {
        do {
            try await servers.withNodes(count) { servers in
                state.withLock { $0.serversByNodes[count] = servers }
                announce(servers)
                let end = OneShot<Void>()
                await end.value { end.resolve(()) }
            }
        } catch { send(Outgoing(error: "\(error)")) }
    }

    private func answer(_ search: Search) async {
        do {
            let options = try RaceOptions(
                budget: search.budget, timeout: search.timeout, acceptsExpiry: search.acceptsExpiry, only: search.only,
                faults: search.faults)
            let servers = state.withLock { $0.serversByNodes[search.nodes] } ?? servers
            let report: RaceReport = try await RaceSearch.run(self, on: servers, options)
            send(Outgoing(report: report, text: report.description, page: report.html))
        } catch { send(Outgoing(error: "\(error)")) }
    }

    private func answer(_ request: SuiteRequest) async {
        do {
            if let settings = request.begin {
                let session = try await SuiteSession(settings, on: servers)
                state.withLock { $0.suite = session }
            }
            guard let session = state.withLock({ $0.suite }) else { throw RaceError("no suite has begun") }
            send(Outgoing(suite: try await session.answer(request, from: self)))
        } catch { send(Outgoing(error: "\(error)")) }
    }

    private func ask(_ question: Outgoing) async -> PartResult {
        let answer = OneShot<PartResult>()
        let id: Int = state.withLock { state in
            state.questionCount += 1
            state.waiting[state.questionCount] = answer
            return state.questionCount
        }
        defer { state.withLock { $0.waiting[id] = nil } }
        var question: Outgoing = question
        question.id = id
        send(question)
        return await answer.value { answer.resolve(PartResult(error: "it was stopped")) }
    }

    /// The lock keeps lines whole. If the parent has gone, the end of the input ends the host.
    private func send(_ message: Outgoing) { state.withLock { _ in try? Output.standard.jsonLine(message) } }
}
