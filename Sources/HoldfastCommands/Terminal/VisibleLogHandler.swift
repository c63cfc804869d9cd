import Logging

/// Writes each event as one line of plain text, whatever users and servers have put into it.
struct VisibleLogHandler: LogHandler {
    private var base: StreamLogHandler

    init(label: String, level: Logger.Level) {
        base = StreamLogHandler(label: label, stream: OutputBacklog.error)
        base.logLevel = level
    }

    func log(event: LogEvent) {
        var event = event
        event.message = "\(Self.line(event.message.description))"
        event.metadata = event.metadata?.mapValues { .string(Self.line($0.description)) }
        base.log(event: event)
    }

    private static func line(_ text: String) -> String { text.visible.replacing("\n", with: "\\n") }

    subscript(metadataKey key: String) -> Logger.Metadata.Value? {
        get { base[metadataKey: key] }
        set { base[metadataKey: key] = newValue }
    }

    var metadata: Logger.Metadata {
        get { base.metadata }
        set { base.metadata = newValue }
    }

    var metadataProvider: Logger.MetadataProvider? {
        get { base.metadataProvider }
        set { base.metadataProvider = newValue }
    }

    var logLevel: Logger.Level {
        get { base.logLevel }
        set { base.logLevel = newValue }
    }
}
