/// The commands and URLs that messages offer to the user. None of them has a password.
extension RedisConfiguration {
    /// The URL from which a configuration was made, with `PASSWORD` in the place of each password.
    struct MaskedURL: Sendable, Hashable {
        let text: String

        /// - Parameter url: A valid URL, whose credentials end at its last `@`.
        init(_ url: String) {
            var masked = url
            if let start = url.firstRange(of: "://")?.upperBound, let end = url.lastIndex(of: "@"), start <= end {
                // A user without a password may be a password that was written without its colon.
                let user = url[start..<end].firstIndex(of: ":").map { url[start...$0] } ?? ""
                masked = url[..<start] + user + "PASSWORD" + url[end...]
            }
            text = masked.replacing(/password=[^&]*/, with: "password=PASSWORD")
        }

        // Two spellings of one URL give equal configurations.
        static func == (_: Self, _: Self) -> Bool { true }

        func hash(into hasher: inout Hasher) {}
    }

    /// The URL with further options, such as `replicas=0`.
    func shownURL(adding options: [String]) -> String {
        let isSocket = if case .unix = address { true } else { false }
        let kind = sentinels != nil ? "+sentinel" : partition != nil ? "+cluster" : ""
        let scheme = isSocket ? "unix" : (secure ? "rediss" : "redis") + kind
        let url = maskedURL.text.isEmpty ? "\(scheme)://\(location)" : maskedURL.text
        return url + (url.contains("?") ? "&" : "?") + options.joined(separator: "&")
    }

    /// The command line that sends `command` to ``address`` with `redis-cli`.
    package func shellCommand(_ command: String) -> String {
        var place: String
        switch address {
        case .tcp(let host, let port): place = "-h \(host) -p \(port)"
        case .unix(let path): place = "-s '\(path)'"
        }
        if database != 0 { place += " -n \(database)" }
        if secure { place += " --tls" }
        // Holdfast's user need not have the right to change the server.
        let changesServer = ["ACL ", "CONFIG ", "REPLICAOF "].contains(where: command.hasPrefix)
        if let username {
            place += changesServer && username != "default" ? " --user ADMINISTRATOR" : " --user '\(username)'"
        }
        if password != nil || passwordSource != nil { place += " --askpass" }
        return "redis-cli \(place) \(command)"
    }
}
