import HoldfastRuntime

/// The scenes in which A's rival lives in A's own process. A lock that knows its owner by the process fails them.
extension ScenePlay {
    static let localRival: String = "a second owner in A's process"

    func meetLocalRival() async throws {
        try await obtain(by: a, as: .exclusive, else: Breach(.freeLock, "nobody has the lock"))
        let first: Grant = grants[0]
        if situation.start == .overtaken {
            a.pause()
            try await sleepUntilExpiry()
            a.resume()
        }
        let request = AdapterRequest(acquire: lock, as: .exclusive, for: timing.long)
        let response: Contender.Response = try await ask(a, request, "asks for the lock as a second owner")
        try granted(response, to: a, request, as: .exclusive)
        guard situation.start == .overtaken else { return }
        // A library may keep a mutex of the process until the first owner releases.
        if response.failure != nil {
            throw Ending.unsupported("\(situation.title), because the second owner got no lock")
        }
        story.add("the first owner goes on")
        try await release(first)
    }
}
