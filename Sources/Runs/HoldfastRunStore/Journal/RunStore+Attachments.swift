import HoldfastRedis

/// The attachments of a run. They are stored once, in `P:hf:files:ID`, and expire with the run. Later runs of its
/// thread find them through the thread's fields `file:DIGEST`.
extension RunStore {
    /// The most bytes of attachments that one run stores.
    static let mostAttachmentBytes: Int = 64 << 20

    /// `attach(id, from)` stores the pairs of a digest and a file that begin at `ARGV[from]`, as far as they fit.
    /// It returns whether all did.
    static let attachmentLua: String = """
        local function attach(id, from)
          for at = from, #ARGV, 2 do
            if call('HEXISTS', files(id), ARGV[at]) == 0 then
              if (tonumber(field(run(id), $run.files)) or 0) + #ARGV[at + 1] > \(mostAttachmentBytes) then
                return false
              end
              call('HINCRBY', run(id), $run.files, #ARGV[at + 1])
              call('HSET', files(id), ARGV[at], ARGV[at + 1])
              local name = field(run(id), $run.thread)
              if name ~= '' then call('HSET', thread(name), 'file:' .. ARGV[at], id) end
            end
          end
          return true
        end

        """

    static let attachScript: RedisScript = RedisScript(
        ofRuns: "agent.files", parameters: "id",
        contract: """
            Stores attachments of a run.

            - ARGV: prefix; id; then the digest and the bytes of each attachment.
            - Returns: 1, or 0 if they do not fit, or if the run has ended.
            Atomic: a run that was erased gets no file.
            """,
        ArchiveGate.lua + StoreCipher.guardLua() + RunLua.prelude + attachmentLua + """
            return live($arg.id) and attach($arg.id, $#arg.rest) and 1 or 0
            """)

    /// Stores the attachments in a tool's result.
    /// - Returns: the result with their markers. A failure is told there, because the call has had its effect.
    package func keepAttachments(in result: JSONValue, of run: String) async -> JSONValue {
        let (marked, attachments) = ModelAttachment.extract(from: result)
        guard !attachments.isEmpty else { return marked }
        let reason: String
        do {
            let reply: RedisReply = try await write(Self.attachScript) {
                [RedisArgument(run)] + $0.attachments(attachments, of: run)
            }
            if reply.integer == 1 { return marked }
            reason = "a run keeps at most \(Self.mostAttachmentBytes >> 20) MiB"
        } catch {
            reason = "\(error)"
        }
        return .array((marked.array ?? [marked]) + [.string("[the files could not all be kept: \(reason)]")])
    }

    /// An attachment of this run, or of an earlier run of its thread. Nil if it is gone, or belongs to others.
    package func attachment(_ id: String, of run: String, thread: String?) async throws(RunError) -> ModelAttachment? {
        var bytes: [UInt8]? = try await file(id, of: run)
        if bytes == nil, let thread, let owner = try await field("file:\(id)", ofThread: thread) {
            bytes = try await file(id, of: String(decoding: owner, as: UTF8.self))
        }
        return bytes.flatMap { try? ModelAttachment($0) }
    }
}
