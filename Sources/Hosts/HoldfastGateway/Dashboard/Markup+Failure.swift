import HoldfastAgents

extension Markup {
    /// The user's own frames of an exception, and its traceback folded.
    static func origin(of failure: FailureText) -> Markup {
        let places: Markup = Markup(failure.places) { "<li><code>\($0)</code></li>" }
        let traceback: Markup? = failure.traceback.map {
            "<details><summary>Traceback</summary><pre tabindex=\"0\">\(.cut($0, to: 20_000))</pre></details>"
        }
        return """
            \(.when(!failure.places.isEmpty, "<ol class=\"places\" aria-label=\"Raised in\">\(places)</ol>"))\
            \(traceback ?? "")
            """
    }
}
