import CProcess

/// What the running program was built from.
public enum ProgramOrigin {
    /// "commit 0123456789ab", or "development build" for a program that was not installed.
    public static var text: String {
        var text = [CChar](repeating: 0, count: 64)
        cprocess_commit(&text)
        return String(decoding: text.prefix { $0 != 0 }.map(UInt8.init(bitPattern:)), as: UTF8.self)
    }
}
