import Foundation

/// A URL that lists Sentinels or nodes of a Redis Cluster, taken apart into ordinary URLs.
struct SeedURL {
    enum Kind: Substring {
        case sentinel, cluster
    }

    let kind: Kind
    /// The name of the primary or of the partition; empty if it is missing.
    let name: String
    /// The URL without the name, once for each server.
    let urls: [String]

    /// Nil for other schemes.
    init?(_ url: String) {
        guard let start = url.firstRange(of: "://"),
            let (_, scheme, suffix) = url[..<start.lowerBound].lowercased()
                .wholeMatch(of: /(rediss?|valkeys?)\+([a-z]+)/)?.output, let kind = Kind(rawValue: suffix)
        else { return nil }
        self.kind = kind
        let hostsStart: String.Index = url.lastIndex(of: "@").map(url.index(after:)) ?? start.upperBound
        let credentials: Substring = url[start.upperBound..<max(start.upperBound, hostsStart)]
        let hosts: Substring = url[credentials.endIndex...].prefix { !"/?#".contains($0) }
        let path: Substring = url[hosts.endIndex...].prefix { !"?#".contains($0) }
        let written: Substring = path.dropFirst().prefix { $0 != "/" }
        let rest: Substring = url[written.endIndex...]
        name = written.removingPercentEncoding ?? String(written)
        urls = hosts.split(separator: ",", omittingEmptySubsequences: false).map { host in
            let hasPort: Bool = host.isEmpty || host.contains(":") && !host.hasSuffix("]")
            return "\(scheme)://\(credentials)\(host)\(hasPort || kind == .cluster ? "" : ":26379")\(rest)"
        }
    }
}
