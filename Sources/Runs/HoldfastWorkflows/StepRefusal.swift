/// An error of your own by which a step says that it had no effect and must not be tried again, as
/// `ToolError.refused` does. The workflow gets it back from ``StepFailure/error(as:)``.
///
///     struct CardDeclined: StepRefusal { let code: Int }
public protocol StepRefusal: Error, Codable {}
