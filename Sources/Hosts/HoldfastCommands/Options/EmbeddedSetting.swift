import HoldfastRuntime

/// `HOLDFAST_EMBEDDED`: `off`, or how long the embedded cluster runs after its last use.
enum EmbeddedSetting {
    static let refusal: CommandFailure = CommandFailure(
        "no servers are named, and HOLDFAST_EMBEDDED=off forbids the embedded cluster; "
            + "set HOLDFAST_STORE", code: .unavailable)

    /// - Returns: nil if the embedded cluster is forbidden.
    static func idleTime(variable: (String) -> String? = GivenVariable.text) throws(CommandFailure) -> Duration? {
        switch variable("HOLDFAST_EMBEDDED") {
        case nil, "": return .seconds(300)
        case "off": return nil
        case let text?:
            // Whoever writes 0 probably means off.
            guard let time = Duration(written: text), time >= .seconds(1) else {
                throw CommandFailure(
                    "HOLDFAST_EMBEDDED must be off, or how long unused servers run, such as 10min; at least 1s",
                    code: .usage)
            }
            return time
        }
    }
}
