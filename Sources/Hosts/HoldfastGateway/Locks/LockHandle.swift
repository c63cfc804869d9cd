import Foundation
import HoldfastLocks

/// What a client keeps to renew or release its lock, at any gateway. Whoever has it can do so.
struct LockHandle: Sendable, Hashable {
    let token: FencingToken
    /// The owner value at the lock nodes.
    let owner: String

    var text: String {
        "\(token).\(Self.replace("+/", by: "-_", in: Data(owner.utf8).base64EncodedString()))"
    }

    init(token: FencingToken, owner: String) {
        self.token = token
        self.owner = owner
    }

    init?(_ text: String) {
        let parts = text.split(separator: ".", maxSplits: 1)
        guard parts.count == 2, let number = Int64(parts[0]), (1...FencingToken.maximum.rawValue).contains(number),
            let data = Data(base64Encoded: Self.replace("-_", by: "+/", in: parts[1])),
            let owner = String(bytes: data, encoding: .utf8), (1...256).contains(owner.utf8.count)
        else { return nil }
        self.init(token: FencingToken(rawValue: number), owner: owner)
    }
    /// Each handle is coded once more for every request, and Swift's function for texts of any length takes long.
    private static func replace(_ signs: String, by others: String, in text: some StringProtocol) -> String {
        let pairs = Array(zip(signs.utf8, others.utf8))
        return String(decoding: text.utf8.map { sign in pairs.first { $0.0 == sign }?.1 ?? sign }, as: UTF8.self)
    }
}
