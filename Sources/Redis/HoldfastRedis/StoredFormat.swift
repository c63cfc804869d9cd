/// The number of the form in which a release keeps its data on the store and on lock nodes. Processes of different
/// formats do not run together.
package enum StoredFormat {
    package static let current: Int = 11
    /// The format of data that have no number, or a later one than theirs.
    package static let unnumbered: Int = 10

    /// The refusal of a server whose data have a later format.
    package static func refusal(of format: String) -> String {
        "a later release of Holdfast has migrated these data to the format \(format), and this one knows only "
            + "\(current): install that release, or restore the backup from before the upgrade"
    }

    /// Lua: ends the script with ``refusal(of:)`` if the number in `variable` is that of a later format.
    package static func refuseLater(_ variable: String) -> String {
        "if \(variable) > \(current) then\n"
            + "  return redis.error_reply(string.format('FORMAT \(refusal(of: "%d"))', \(variable)))\nend"
    }
}
