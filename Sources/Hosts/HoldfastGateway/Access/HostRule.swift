import Glibc

/// Which names a request may call the gateway by.
///
/// A web page can let its own name point to this machine after a browser has loaded it ("DNS rebinding"), and then the
/// browser lets it read the gateway's answers. Such a request has the page's name in `Host`. An address cannot be
/// misused in this way.
struct HostRule: Sendable {
    /// The names beside `localhost` and all addresses, in lower case.
    private let names: Set<String>

    /// - Parameter names: A URL or a name with a port, as people copy them, stands for its name.
    init(names: [String]) {
        self.names = Set(
            names.compactMap { name in
                name.split(separator: "/").first { $0.last != ":" }.flatMap { Self.host(of: String($0)) }
            })
    }

    /// - Parameter authority: The value of `Host`: a name or an address, and perhaps a port.
    func allows(_ authority: String) -> Bool {
        guard let host = Self.host(of: authority) else { return false }
        return host == "localhost" || Self.isAddress(host) || names.contains(host)
    }

    /// Whether only this machine can reach a server that listens on this address.
    static func isLoopback(_ address: String) -> Bool {
        if address == "localhost" || address == "::1" { return true }
        return isIPv4(address) && address.hasPrefix("127.")
    }

    /// The name or address without port and brackets, in lower case.
    private static func host(of authority: String) -> String? {
        let text = authority.lowercased()
        // The functions of the C library would read only what stands before it.
        if text.utf8.contains(0) { return nil }
        if text.hasPrefix("[") {
            guard let end = text.firstIndex(of: "]") else { return nil }
            let port = text[text.index(after: end)...]
            return port.isEmpty || isPort(port) ? String(text[text.index(after: text.startIndex)..<end]) : nil
        }
        guard let colon = text.firstIndex(of: ":") else { return text.isEmpty ? nil : text }
        return isPort(text[colon...]) ? String(text[..<colon]) : nil
    }

    private static func isPort(_ text: Substring) -> Bool {
        text.first == ":" && text.utf8.count <= 6 && text.dropFirst().allSatisfy { ("0"..."9").contains($0) }
    }

    private static func isAddress(_ host: String) -> Bool {
        var address = in6_addr()
        return isIPv4(host) || inet_pton(AF_INET6, host, &address) == 1
    }

    private static func isIPv4(_ host: String) -> Bool {
        var address = in_addr()
        return inet_pton(AF_INET, host, &address) == 1
    }
}
