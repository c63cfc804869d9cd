import HTTPTypes
import HoldfastCrypto
import HoldfastLocks
import HoldfastResources
import Hummingbird

/// The form that revokes one holder's lock, after a confirmation.
extension Dashboard {
    private static let revocationPath: String = "/locks/revoke"

    var revocationEndpoint: Endpoint {
        Endpoint(
            .post, Self.revocationPath, .operate, group: nil, "Revokes the lock of one holder.", body: .bytes,
            answers: [], handle: revoke)
    }

    /// The name is percent-encoded, because markup would replace its invisible characters.
    static func revocationButton(_ hold: HeldLock) -> Markup {
        .button(revocationPath, "Revoke", [("lock", hold.name.text.pathPart), ("holder", hold.fingerprint)])
    }

    @Sendable private func revoke(_ call: Call) async throws -> Response {
        let form = try Form(call)
        let name = try LockName(form["lock"].percentDecoded ?? "")
        let cluster = try services.lockCluster.cluster
        let held = await cluster.holders(of: name, withWaiters: false)
        guard held.sawMajority else {
            throw Refusal(
                .serviceUnavailable, "nodes", "no majority of lock nodes answers, so nothing was revoked: try again",
                retryAfter: .seconds(1))
        }
        let ended = Refusal(
            .conflict, "state", "that holder no longer has the lock, so nothing was revoked: open the page Locks again")
        guard let hold = held.locks.first(where: { $0.fingerprint == form["holder"] }) else { throw ended }
        guard form.isConfirmed else {
            let question = form.confirmation(Self.details(hold), back: "/locks")
            var page = Page(.locks, .wait, "Revoke the lock \(name)?", question)
            page.caller = call.caller
            return Response(page: page.markup, under: services.base)
        }
        defer { health.invalidate() }
        guard try await cluster.revokeAndAudit(hold) != nil else { throw ended }
        return Response(local: "/locks")
    }

    private static func details(_ hold: HeldLock) -> Markup {
        let facts: [(name: String, value: Markup?)] = [
            ("Holder", hold.holderMarkup), ("Mode", "\(hold.mode.rawValue)"), ("Token", hold.token.map { "\($0)" }),
            ("Time left", "\(hold.remaining?.short ?? "no end")"),
        ]
        return """
            <p class="notice">The holder's next renewal will fail, which stops its work. It keeps the lock until its
            present lease ends. This cannot be undone.</p>\(.facts(facts))
            """
    }
}

extension HeldLock {
    /// Stands for the owner value on pages, because whoever knows that value can renew and release the lock.
    var fingerprint: String { String(SHA256.hex(of: owner.utf8).prefix(32)) }

    var holderMarkup: Markup { label.map { "\($0)" } ?? "<span class=\"quiet\">\(owner.prefix(12))…</span>" }
}
