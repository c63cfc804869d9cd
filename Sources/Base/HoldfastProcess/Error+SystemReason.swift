import Foundation

extension Error {
    /// The system's words for why an operation on a file has failed, such as "Is a directory". Foundation's own are
    /// often just "The operation could not be completed" and a number.
    package var systemReason: String {
        let details = (self as? CocoaError)?.userInfo ?? (self as NSError).userInfo
        guard let cause = (details[NSUnderlyingErrorKey] as? any Error).map({ $0 as NSError }),
            cause.domain == NSPOSIXErrorDomain
        else { return localizedDescription }
        return ProcessError.text(Int32(cause.code))
    }
}
