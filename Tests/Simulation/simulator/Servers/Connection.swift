import Glibc
import HoldfastRedis
import HoldfastRuntime
import NIOCore

/// Like TCP: each direction keeps its order, and what a partition holds up arrives later, also if its sender has gone.
final class Connection: ByteStream, @unchecked Sendable {
    private enum Direction: Int { case toServer, toClient }

    /// The server's end, which is -1 unless it is open.
    private(set) var socket: Int32 = -1
    let host: String
    private let machine: Machine
    private let server: Server
    private let strand: any Strand
    /// Nil when the client's end is closed.
    private var events: (any ByteStreamEvents)?
    private var isOpened: Bool = false
    private var inFlight: [[() -> Void]] = [[], []]
    private var rewriter: ScriptRewriter? = world.mutant.map { ScriptRewriter($0.changes()) }

    init(
        from machine: Machine, to server: Server, at host: String, timeout: Duration, _ strand: any Strand,
        _ events: any ByteStreamEvents
    ) {
        self.machine = machine
        self.server = server
        self.host = host
        self.strand = strand
        self.events = events
        travel(.toServer, accept)
        _ = strand.schedule(after: timeout) { [self] in
            if !isOpened { close(because: "no answer to the connection attempt in time") }
        }
    }

    var isWritable: Bool { true }

    var isClosed: Bool { events == nil }

    func write(_ buffer: ByteBuffer) {
        let written = buffer.withUnsafeReadableBytes { [UInt8]($0) }
        let bytes = rewriter?.rewrite(written) ?? written
        travel(.toServer) { [self] in
            guard socket >= 0 else { return }
            world.trace(bytes, "\(machine.hostName) > \(server.name)")
            var sent = 0
            while sent < bytes.count, socket >= 0 {
                sent += max(0, bytes[sent...].withUnsafeBytes { Glibc.write(socket, $0.baseAddress, $0.count) })
                server.step()
            }
            world.afterRequest(server, bytes)
        }
    }

    func close() { close(because: nil) }

    func reply(_ raw: [UInt8]) {
        let bytes = RESP.withoutMeasurements(raw)
        world.trace(bytes, "\(machine.hostName) < \(server.name)")
        travel(.toClient) { [self] in
            // TCP delivers nothing behind a gap.
            if machine.losesReplies { return reset() }
            strand.execute { self.events?.received(ByteBuffer(bytes: bytes)) }
        }
    }

    /// Ends the connection, and loses all that is on its way.
    func reset() {
        inFlight = inFlight.map { $0.map { _ in {} } }
        closedByServer()
    }

    func closedByServer() {
        hangUp()
        travel(.toClient) { self.tellClosed("the server reset the connection") }
    }

    private func accept() {
        guard let opened = server.connect() else { return travel(.toClient) { self.tellClosed("connection refused") } }
        socket = opened
        server.connections.append(self)
        travel(.toClient) { [self] in
            strand.execute { [self] in
                isOpened = true
                events?.opened(self)
            }
        }
    }

    private func close(because reason: String?) {
        tellClosed(reason)
        travel(.toServer, hangUp)
    }

    private func tellClosed(_ reason: String?) { strand.execute { self.events.take()?.closed(reason) } }

    private func hangUp() {
        guard socket >= 0 else { return }
        Glibc.close(exchange(&socket, with: -1))
        server.connections.removeAll { $0 === self }
        world.after(.zero, server.step)
    }

    private func travel(_ direction: Direction, _ arrive: @escaping () -> Void) {
        inFlight[direction.rawValue].append(arrive)
        let isSlow = !machine.slowUntil.isEmpty && machine.slowUntil[host] ?? 0 > world.now
        let microseconds = world.draw(isSlow ? 5000...400_000 : world.oneIn(30) ? 1000...8000 : 50...1000)
        world.at(world.now + Int64(microseconds) * 1000) { self.deliver(direction) }
    }

    private func deliver(_ direction: Direction) {
        guard !machine.cutUntil.isEmpty, let end = machine.cutUntil[host], end > world.now else {
            return inFlight[direction.rawValue].removeFirst()()
        }
        world.at(end + world.milliseconds(0...200).nanoseconds) { self.deliver(direction) }
    }
}
