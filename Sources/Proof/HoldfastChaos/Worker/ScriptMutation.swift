import Glibc
import HoldfastRedis
import HoldfastRuntime
import NIOCore

/// Changes lines of scripts on their way to the servers: a mutant without a switch in what is shipped.
///
/// A line is replaced by one of the same length, so that what stands around it in the stream stays as it is. A script
/// that has no such line any more is left whole, and the mutant survives, which fails the battery.
struct ScriptMutation: Sendable, Hashable {
    let line: String
    /// Made as long as the line by spaces behind it.
    let replacement: String

    /// `naive-token`: who writes its token back is told that this was done, and nothing is: the token is the largest
    /// of a majority of counters, and perhaps kept by one node only.
    static let naiveToken = [
        ScriptMutation(line: "if redis.pcall('GET', KEYS[place]) ~= ARGV[1] then return {0, 0} end", replacement: ""),
        ScriptMutation(
            line: "if tonumber(redis.call('GET', KEYS[names + place]) or 0) > token then return {0, 0} end",
            replacement: ""),
        ScriptMutation(
            line: "for place = 1, names do redis.call('SET', KEYS[names + place], ARGV[2]) end", replacement: ""),
    ]

    /// `counted-out`: the counter decides whether a reader is renewed, also while it is in.
    static let countedOut = [
        ScriptMutation(
            line: "local isSure = isKept and (ARGV[4] == ''", replacement: "local isSure = false and (ARGV[4] == ''")
    ]

    /// `line-off`: no ticket is in the way of a later one, or of an attempt without a ticket, and no release hands
    /// the lock over.
    static let lineOff: [ScriptMutation] = [
        ScriptMutation(line: "earlier = left", replacement: ""),
        ScriptMutation(line: "if request and left * 2", replacement: "if false and left * 2"),
    ]

    /// `restore-off`: a node that lacks a renewed lease says that it has it, and does not take it again.
    static let restoreOff: [ScriptMutation] = [
        ScriptMutation(line: "if isComplete then return", replacement: "if true then return")
    ]

    /// `version-off`: a name keeps its version when it is written.
    static let versionOff: [ScriptMutation] = [
        ScriptMutation(
            line: "wrote = wrote or claim and ARGV[1] ~= '' and string.sub(claim, 1, 1) == 'w'", replacement: "")
    ]

    /// `claim-off`: a writer does not see the open claims of others, so only their leases keep it out.
    static let claimOff: [ScriptMutation] = [
        ScriptMutation(line: "known[5] = redis.call('HGETALL', KEYS[place + 3])", replacement: "known[5] = {}")
    ]

    /// `stale-completion`: an outcome is recorded whether or not its execution is still the job's.
    static let staleCompletion = [
        ScriptMutation(line: "local mine = scores[index]", replacement: "local mine = true")
    ]

    /// `owner-off`: a journal takes what a worker writes that has lost the run. Two lines keep it out: who has the run,
    /// and how far the journal has come.
    static let ownerOff = [
        ScriptMutation(line: "if not mine then return { 'lost' } end", replacement: ""),
        ScriptMutation(line: "if owned ~= position then return { 'gap', owned } end", replacement: ""),
    ]

    /// `barrier-write-off`: the commit barrier only reads its key before it waits for the replicas.
    static let barrierWriteOff: [ScriptMutation] = [
        ScriptMutation(line: "EXPIRE\r\n$16\r\nholdfast:barrier", replacement: "EXISTS\r\n$16\r\nholdfast:barrier")
    ]

    /// `split-check-off`: no node understands the question for its keys of a slot.
    static let splitCheckOff: [ScriptMutation] = [ScriptMutation(line: "COUNTKEYSINSLOT", replacement: "")]

    fileprivate func apply(to bytes: inout [UInt8]) {
        let old = Array(line.utf8)
        let new = Array(replacement.utf8) + Array(repeating: UInt8(ascii: " "), count: line.utf8.count)
        // `firstRange(of:)` needs so long for all scripts that connections time out on a busy machine.
        bytes.withUnsafeMutableBytes { buffer in
            guard let first = buffer.baseAddress else { return }
            var place = 0
            while place + old.count <= buffer.count,
                let found = memchr(first + place, Int32(old[0]), buffer.count - old.count - place + 1)
            {
                if memcmp(found, old, old.count) == 0 { found.copyMemory(from: new, byteCount: old.count) }
                place = first.distance(to: found) + 1
            }
        }
    }
}

/// Sockets on which scripts are changed.
struct MutatingTransport: ByteTransport {
    private let base = NIOTransport()
    private let mutations: @Sendable () -> [ScriptMutation]

    init(_ mutations: [ScriptMutation]) { self.mutations = { mutations } }

    /// `release-once`: each connection puts a label of its own into the owner values. So a release that is repeated
    /// after reconnecting frees nothing. Leaders have other labels, and are not affected.
    init(replacingLabel label: String, runtime: any Runtime) {
        mutations = {
            [ScriptMutation(line: label, replacement: String(runtime.randomHex(bytes: 4).prefix(label.count)))]
        }
    }

    func makeStrand() -> any Strand { base.makeStrand() }

    func open(
        _ address: RedisAddress, secure: Bool, timeout: Duration, on strand: any Strand,
        events: any ByteStreamEvents
    ) {
        let tap = Tap(mutations(), events)
        base.open(address, secure: secure, timeout: timeout, on: strand, events: tap)
    }

    /// Between a real stream and its owner.
    private final class Tap: ByteStream, ByteStreamEvents, @unchecked Sendable {
        // @unchecked: lives on the stream's strand.
        private let mutations: [ScriptMutation]
        private let owner: any ByteStreamEvents
        private var stream: (any ByteStream)?

        init(_ mutations: [ScriptMutation], _ owner: any ByteStreamEvents) {
            self.mutations = mutations
            self.owner = owner
        }

        func write(_ bytes: ByteBuffer) {
            var changed = Array(bytes.readableBytesView)
            for mutation in mutations { mutation.apply(to: &changed) }
            stream?.write(ByteBuffer(bytes: changed))
        }

        var isWritable: Bool { stream?.isWritable ?? false }

        func close() { stream?.close() }

        func abort() { stream?.abort() }

        func opened(_ stream: any ByteStream) {
            self.stream = stream
            owner.opened(self)
        }

        func received(_ bytes: ByteBuffer) { owner.received(bytes) }

        func writabilityChanged() { owner.writabilityChanged() }

        func closed(_ reason: String?) { owner.closed(reason) }
    }
}
