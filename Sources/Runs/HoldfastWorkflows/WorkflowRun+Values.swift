public import Foundation
import HoldfastAgents
public import HoldfastRuntime

/// Values that each execution of the code gets alike, because they are steps.
extension WorkflowRun {
    /// The time of the schedule for which the run was started. Nil if no schedule has started it.
    public var due: WallTime? { environment.due }

    /// The time at which the run first came to this line.
    public func now() async throws -> WallTime { WallTime(microseconds: try await perform(.now(environment.runtime))) }

    /// A random UUID.
    public func uuid() async throws -> UUID {
        var bytes: [UInt8] = try await draw()
        (bytes[6], bytes[8]) = (bytes[6] & 0x0F | 0x40, bytes[8] & 0x3F | 0x80)
        return bytes.withUnsafeBytes { UUID(uuid: $0.load(as: uuid_t.self)) }
    }

    /// A random number that is at least 0 and less than 1.
    public func random() async throws -> Double {
        Double(try await draw().prefix(6).reduce(UInt64(0)) { $0 << 8 | UInt64($1) }) / 0x1p48
    }

    /// Makes a value of up to 512 KiB the newest one of its name; see `AgentRuns.published(by:)`.
    /// - Throws: ``StepFailure`` for more than 100 names.
    public func publish(_ name: String, _ value: some Encodable) async throws {
        _ = try await perform([.publish(name, try JSONValue(recording: value))])[0].get()
    }

    private func draw() async throws -> [UInt8] {
        let text: String = try await perform(.randomDigits(environment.runtime))
        let digits: [Int] = text.compactMap(\.hexDigitValue)
        return stride(from: 0, to: digits.count - 1, by: 2).map { UInt8(digits[$0] << 4 | digits[$0 + 1]) }
    }
}
