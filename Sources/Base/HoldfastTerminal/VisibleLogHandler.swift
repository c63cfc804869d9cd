package import Logging

/// Writes each event as one line of plain text, whatever users and servers have put into it.
package struct VisibleLogHandler: LogHandler {
    private var base: StreamLogHandler

    package init(label: String, level: Logger.Level) {
        base = StreamLogHandler(label: label, stream: OutputBacklog.error)
        base.logLevel = level
    }

    package func log(event: LogEvent) {
        var event = event
        event.message = "\(Self.line(event.message.description))"
        event.metadata = event.metadata?.mapValues { .string(Self.line($0.description)) }
        base.log(event: event)
    }

    private static func line(_ text: String) -> String { text.visible.replacing("\n", with: "\\n") }

    package subscript(metadataKey key: String) -> Logger.Metadata.Value? {
        get { base[metadataKey: key] }
        set { base[metadataKey: key] = newValue }
    }

    package var metadata: Logger.Metadata {
        get { base.metadata }
        set { base.metadata = newValue }
    }

    package var metadataProvider: Logger.MetadataProvider? {
        get { base.metadataProvider }
        set { base.metadataProvider = newValue }
    }

    package var logLevel: Logger.Level {
        get { base.logLevel }
        set { base.logLevel = newValue }
    }
}
