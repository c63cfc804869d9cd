/// The moment before a read of names that are not known in advance, such as a list. `docs/model/reads.pml` checks the
/// protocol.
///
/// Each node has a counter that such a read advances, and notes its value at each write of a name. So the nodes can
/// tell later that nobody has written a name since the read.
package struct ReadClock: Sendable, Hashable {
    /// One node's clock, with the node's floor of tokens.
    package struct Reading: Sendable, Hashable {
        package let epoch: String
        package let time: Int64
        package let floor: Int64

        package init(epoch: String, time: Int64, floor: Int64) {
            self.epoch = epoch
            self.time = time
            self.floor = floor
        }
    }

    /// Nil for a node that gave none.
    let readings: [Reading?]

    package init(_ readings: [Reading?]) { self.readings = readings }

    /// - Parameter text: In the form of ``text``.
    package init(text: String) {
        readings = text.split(separator: ",", omittingEmptySubsequences: false).map { reading in
            let parts: [Substring] = reading.split(separator: ".")
            guard parts.count == 3, let time = Int64(parts[1]), let floor = Int64(parts[2]) else { return nil }
            return Reading(epoch: String(parts[0]), time: time, floor: floor)
        }
    }

    package var text: String {
        readings.map { $0.map { "\($0.epoch).\($0.time).\($0.floor)" } ?? "" }.joined(separator: ",")
    }
}

/// For each node, the time of its ``ReadClock`` since which a name has not been written.
///
/// For a name without a fencing counter the time is 0. But a node also deletes idle counters, and raises its floor when
/// it does. So that time holds only for reads that saw the same floor.
package struct NameAge: Sendable, Hashable {
    let readings: [ReadClock.Reading?]

    package init(readings: [ReadClock.Reading?]) { self.readings = readings }

    /// Whether a majority knows that nobody has written the name since the clock was read.
    package func isBefore(_ clock: ReadClock) -> Bool {
        isMajority(beside: clock) { age, read in age.time < read.time && age.floor <= read.floor }
    }

    /// Whether a majority has given the name a new stamp since the clock was read.
    package func isAfter(_ clock: ReadClock) -> Bool {
        isMajority(beside: clock) { age, read in age.time >= read.time }
    }

    private func isMajority(beside clock: ReadClock, _ holds: (ReadClock.Reading, ReadClock.Reading) -> Bool) -> Bool {
        guard !readings.isEmpty, readings.count == clock.readings.count else { return false }
        let nodes: Int = zip(readings, clock.readings).count { age, read in
            guard let age, let read else { return false }
            return age.epoch == read.epoch && holds(age, read)
        }
        return nodes >= Quorum(nodes: readings.count).majority
    }
}
