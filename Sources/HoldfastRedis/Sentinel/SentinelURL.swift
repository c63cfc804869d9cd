import Foundation

/// A URL with Sentinels, taken apart into ordinary URLs.
struct SentinelURL {
    /// The name of the primary; empty if it is missing.
    let name: String
    /// The URL without the name, once for each Sentinel.
    let urls: [String]

    /// Nil for other schemes.
    init?(_ url: String) {
        guard let start = url.firstRange(of: "://"),
            let scheme = url[..<start.lowerBound].lowercased().wholeMatch(of: /(rediss?|valkeys?)\+sentinel/)?.output.1
        else { return nil }
        let hostsStart: String.Index = url.lastIndex(of: "@").map(url.index(after:)) ?? start.upperBound
        let credentials: Substring = url[start.upperBound..<max(start.upperBound, hostsStart)]
        let hosts: Substring = url[credentials.endIndex...].prefix { !"/?#".contains($0) }
        let path: Substring = url[hosts.endIndex...].prefix { !"?#".contains($0) }
        let written: Substring = path.dropFirst().prefix { $0 != "/" }
        let rest: Substring = url[written.endIndex...]
        name = written.removingPercentEncoding ?? String(written)
        urls = hosts.split(separator: ",", omittingEmptySubsequences: false).map { host in
            let hasPort: Bool = host.isEmpty || host.contains(":") && !host.hasSuffix("]")
            return "\(scheme)://\(credentials)\(host)\(hasPort ? "" : ":26379")\(rest)"
        }
    }
}
