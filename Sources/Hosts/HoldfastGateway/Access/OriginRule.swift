/// Whether a request that changes something may come from the web page that sent it.
///
/// Browsers say in `Origin` whose page sends a request. Other programs do not send this field.
enum OriginRule {
    /// - Parameters:
    ///   - origin: The value of `Origin`, nil if there is none.
    ///   - authority: The value of `Host`, which has been checked.
    static func allows(_ origin: String?, authority: String) -> Bool {
        guard let origin = origin?.lowercased() else { return true }
        let authority = authority.lowercased()
        return origin == "http://\(authority)" || origin == "https://\(authority)"
    }
}
