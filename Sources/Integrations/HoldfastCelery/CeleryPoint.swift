/// The point of a task's call at which chaos tests can stop or kill the process.
package enum CeleryPoint {
    /// The broker has the task, and nothing here knows it yet.
    package static let sent = "celery.sent"
}
