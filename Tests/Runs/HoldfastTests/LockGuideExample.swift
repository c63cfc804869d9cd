import Holdfast
import Testing

// The blocks between the marks stand in docs/locks/locks-and-tokens.md, and run here.

func guideExample(_ holdfast: HoldfastClient, resource: some FencedResource) async throws {
    // GUIDE connect
    let locks = holdfast.locks
    // GUIDE end

    // GUIDE update
    let invoice = try holdfast.value("invoice/41", initially: [String]())
    let count = try await invoice.update(key: "first reminder") { notes in
        notes.append("reminded")
        return notes.count
    }
    // GUIDE end
    #expect(count == 1)

    // GUIDE mutex
    try await locks.withLock("invoice/42", ttl: .seconds(10), wait: .upTo(.seconds(30))) { lease in
        _ = try await resource.raise(to: lease.token)
        _ = try await resource.apply(Array("paid".utf8), token: lease.token, key: "invoice/42/payment")
    }
    // GUIDE end

    // GUIDE names
    try await locks.withLocks(["account/1", "account/2"], wait: .forever) { lease in
        print("both accounts, token \(lease.token)")
    }
    // GUIDE end

    // GUIDE shared
    try await locks.withSharedLock("invoice/42", wait: .upTo(.seconds(5))) { lease in
        _ = try await resource.raise(to: lease.token)
    }
    // GUIDE end

    // GUIDE slots
    try await locks.withSlot(of: "encoders", slots: 4, wait: .forever) { lease in
        print("encoding as \(lease.name)")
    }
    // GUIDE end

    // GUIDE limits
    try await locks.withLock("report", wait: .forever, holdAtMost: .seconds(600)) { _ in
        try await locks.withLock("report", reentrant: true) { _ in
            print("under the same lease")
        }
    }
    // GUIDE end

    // GUIDE election
    let election = try Election("scheduler", on: locks)
    let watching = Task {
        for await leader in election.changes() { print(leader.map { "\($0.candidate) leads" } ?? "nobody leads") }
    }
    try await election.lead(as: "scheduler-1", wait: .upTo(.seconds(30))) { leadership in
        print("elected for term \(leadership.term)")
    }
    watching.cancel()
    // GUIDE end

    await locks.close()
}
