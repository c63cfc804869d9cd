public import HoldfastAgents
import HoldfastRedis
import HoldfastRuntime

/// The events of a run's stream, until the run is over. The run may be that of a workflow or of an agent.
///
///     for try await event in RunStream(of: id, on: runs) { print(event.content) }
///
/// Iterating throws what `AgentRuns.stream(of:after:_:)` throws. Leaving the loop ends the reading.
public struct RunStream: AsyncSequence, Sendable {
    public struct AsyncIterator: AsyncIteratorProtocol {
        var events: AsyncThrowingStream<RunStreamEvent, any Error>.Iterator
        /// Lets the reader pass on one more event, so that nothing piles up before a slow loop.
        let demand: AsyncStream<Void>.Continuation
        /// It ends with the iterator.
        let reader: OwnedTask

        public mutating func next() async throws -> RunStreamEvent? {
            demand.yield()
            if let event = try await events.next() { return event }
            await reader.end()
            try Task.checkCancellation()
            return nil
        }
    }

    private let run: String
    private let runs: AgentRuns
    private let cursor: String?

    /// - Parameter cursor: That of the last event that the reader has. Nil reads from the start.
    public init(of run: String, on runs: AgentRuns, after cursor: String? = nil) {
        self.run = run
        self.runs = runs
        self.cursor = cursor
    }

    public func makeAsyncIterator() -> AsyncIterator {
        let (events, output) = AsyncThrowingStream.makeStream(of: RunStreamEvent.self)
        let (requests, demand) = AsyncStream.makeStream(of: Void.self)
        let reader = runs.client.runtime.own {
            var requests = requests.makeAsyncIterator()
            do {
                try await runs.stream(of: run, after: cursor) { event in
                    guard await requests.next() != nil else { return false }
                    output.yield(event)
                    return true
                }
                output.finish()
            } catch { output.finish(throwing: error) }
        }
        return AsyncIterator(events: events.makeAsyncIterator(), demand: demand, reader: reader)
    }
}
