/// Tells an operator once of each tool whose write is not checked as its programmer may think.
enum UncheckedWrites {
    static func warn(ofUnread tool: String) {
        warn(
            of: tool,
            """
            \(tool) writes a name that its agent has not read, so nothing checks that write. If the agent must read \
            first, give \(tool) must_read: true
            """)
    }

    static func warn(of tool: String, _ message: String) {
        OneTimeWarning.log(message, about: tool)
    }
}
