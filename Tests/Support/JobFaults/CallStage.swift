/// How far the call of a script has come.
public enum CallStage: String, Sendable, CaseIterable {
    /// Before it is written to the socket. A fault here keeps it from the server.
    case unsent
    /// After it was written to the socket. The server may run it or not.
    case sent
    /// The first bytes of the answer have arrived, but the client has not read them.
    case answered
}
