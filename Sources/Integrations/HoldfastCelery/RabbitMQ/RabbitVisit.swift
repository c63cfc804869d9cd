import CRabbitMQ
import HoldfastAgents
import HoldfastHTTP
import HoldfastRuntime

/// A short connection to RabbitMQ. Every call blocks.
///
/// **A task is sent once.** Its message goes to two queues at the same time: that of the workers, and a queue of its
/// own that nobody consumes. A process that finds a message there sends nothing. While it looks and sends, a connection
/// owns a third queue, so that two processes cannot do so at once. The broker forgets that ownership only together with
/// the connection, and then the connection can send nothing more, even if its process was suspended and wakes up.
///
/// Unchecked because the compiler does not see that ``RabbitBroker`` makes all calls on one serial queue.
final class RabbitVisit: @unchecked Sendable {
    private let visit: OpaquePointer
    private var isClosed = false
    private let server: String

    private static let patience: Int32 = 5
    /// After so long without use the broker deletes the queue of a task.
    private static let expiry: Int32 = 7 * 86_400 * 1000
    /// A task that reports its progress sends many states.
    private static let mostStates = 10_000

    init(_ address: RabbitAddress) throws(CeleryError) {
        guard let visit = hf_amqp_create() else { throw .unavailable("there is no memory left") }
        self.visit = visit
        server = address.server
        if let tls = address.tls {
            try check(
                hf_amqp_use_tls(visit, address.host, tls.authorities, SystemCertificates.file, tls.certificate, tls.key)
            )
        }
        try check(
            hf_amqp_connect(
                visit, address.host, Int32(address.port), address.user, address.password, address.virtualHost,
                Self.patience))
    }

    deinit { close() }

    /// Messages that were read and not dropped return to their queue.
    func close() {
        if !isClosed { hf_amqp_close(visit) }
        isClosed = true
    }

    /// The queue that belongs to a task.
    private static func own(_ id: String) -> String { "holdfast.task.\(id)" }

    /// The content of a task's own queue.
    struct Finding {
        /// When the task was sent, and the body of its message. Nil if the queue has no copy of it.
        var message: (sent: WallTime, body: [UInt8])?
        /// The final state that a worker has sent.
        var result: String?
    }

    /// Makes this connection the only one that may send a task.
    func claim(_ task: CeleryTask) throws(CeleryError) {
        do throws(Refusal) { _ = try declare(task.queue, HF_AMQP_LOOK) } catch {
            throw error.result == HF_AMQP_MISSING ? .noQueue(task.queue) : error.error
        }
        _ = try declared(Self.own(task.id) + ".sending", HF_AMQP_CLAIM)
    }

    /// Sends a task that was claimed, unless its own queue says that this was done.
    func send(_ task: CeleryTask, now: WallTime) throws(CeleryError) -> Finding {
        let own = Self.own(task.id)
        if try declared(own, HF_AMQP_KEEP, expiry: Self.expiry) == 0 {
            var headers = task.headers(now: now)
            // RabbitMQ's "sender-selected distribution": a second queue, which the workers do not see.
            headers["BCC"] = [.string(own)]
            try publish(task, FieldTable.encode(headers), now)
        }
        return try read(task.id, dropping: false)
    }

    /// Looks for the result of a task that was sent.
    func result(of id: String) throws(CeleryError) -> String? { try read(id, dropping: true).result }

    func deleteQueue(of id: String) throws(CeleryError) { try check(hf_amqp_delete(visit, Self.own(id))) }

    private func publish(_ task: CeleryTask, _ headers: [UInt8], _ now: WallTime) throws(CeleryError) {
        let body = task.body
        let result = task.queue.withCString { queue in
            task.id.withCString { id in
                Self.own(task.id).withCString { own in
                    headers.withUnsafeBytes { headers in
                        body.withUnsafeBytes { body in
                            var message = hf_amqp_message(
                                queue: queue, id: id, reply_to: own, time: UInt64(max(0, now.seconds)),
                                headers: headers.baseAddress, headers_length: headers.count, body: body.baseAddress,
                                body_length: body.count)
                            return hf_amqp_send(visit, &message)
                        }
                    }
                }
            }
        }
        try check(result)
        guard result == HF_AMQP_NACKED else { return }
        // A full queue rejects the task, but its own queue keeps the copy, which would pass for proof of its sending.
        try deleteQueue(of: task.id)
        throw .unavailable("\(server): the broker could not keep the message")
    }

    /// - Parameter dropping: Removes states that others have followed. The message itself must stay until it is noted.
    private func read(_ id: String, dropping: Bool) throws(CeleryError) -> Finding {
        var finding = Finding()
        for _ in 0..<Self.mostStates {
            var (body, length, time) = (UnsafeRawPointer?.none, 0, UInt64(0))
            let result = hf_amqp_get(visit, Self.own(id), &body, &length, &time)
            if result == HF_AMQP_EMPTY || result == HF_AMQP_MISSING { break }
            try check(result)
            let bytes = Array(UnsafeRawBufferPointer(start: body, count: length))
            // A task is an array, a state is an object.
            if bytes.first == UInt8(ascii: "[") {
                finding.message = (WallTime(microseconds: Int64(min(time, 1 << 40)) * 1_000_000), bytes)
                continue
            }
            if CeleryState(bytes: bytes).end != nil {
                finding.result = String(decoding: bytes, as: UTF8.self)
                break
            }
            if dropping { try check(hf_amqp_drop(visit)) }
        }
        return finding
    }

    private struct Refusal: Error {
        var result: Int32
        var error: CeleryError
    }

    private func declare(_ queue: String, _ kind: Int, expiry: Int32 = 0) throws(Refusal) -> Int {
        var count: UInt32 = 0
        let result = hf_amqp_declare(visit, queue, Int32(kind), expiry, &count)
        do { try check(result) } catch { throw Refusal(result: result, error: error) }
        return Int(count)
    }

    private func declared(_ queue: String, _ kind: Int, expiry: Int32 = 0) throws(CeleryError) -> Int {
        do throws(Refusal) { return try declare(queue, kind, expiry: expiry) } catch { throw error.error }
    }

    private func check(_ result: Int32) throws(CeleryError) {
        guard result < 0 else { return }
        let reason = "\(server): \(String(cString: hf_amqp_error(visit)))"
        throw result == HF_AMQP_REFUSED || result == HF_AMQP_MISSING ? .refused(reason) : .unavailable(reason)
    }
}
