import HoldfastProcess

/// One of the two clients of a probe: an adapter behind links of its own.
final class Contender {
    typealias Reply = Result<AdapterReply.Answer, AdapterReply.Failure>

    let name: String
    let links: [FaultyLink]
    private let open: () async throws -> AdapterProcess
    /// Nil before the start, and after a request without an answer.
    private var adapter: AdapterProcess?

    /// - Parameter open: Starts the adapter, and tells it the servers.
    init(_ name: String, links: [FaultyLink], open: @escaping () async throws -> AdapterProcess) {
        self.name = name
        self.links = links
        self.open = open
    }

    var isRunning: Bool { adapter != nil }

    func start() async throws {
        if adapter == nil { adapter = try await open() }
    }

    /// An adapter without an answer is ended, and the outcome of its request is unknown.
    func ask(_ request: AdapterRequest) async throws -> Reply {
        try Task.checkCancellation()
        guard var asked = adapter.take() else { throw ProbeStage.Doubt("the adapter gave no answer in time") }
        do {
            let answer: AdapterReply.Answer = try await asked.ask(request)
            adapter = asked
            return .success(answer)
        } catch let failure as AdapterReply.Failure {
            adapter = asked
            return .failure(failure)
        } catch {
            await asked.stop()
            return .failure(AdapterReply.Failure(.failed, "\(error)"))
        }
    }

    /// Stops or resumes the library with all its threads, so that none renews a lease.
    func signal(_ signal: Signal) { adapter?.process.signalTree(signal) }

    /// Resets the connections to these nodes until ``heal()``.
    func cut(_ nodes: Range<Int>) async throws {
        for link in links[nodes] { try await link.set(LinkFault(kind: .reset)) }
    }

    func heal() async throws {
        for link in links { try await link.set(nil) }
    }

    func stop() async { await adapter.take()?.stop() }
}
