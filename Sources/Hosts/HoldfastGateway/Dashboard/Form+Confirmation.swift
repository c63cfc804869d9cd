extension Form {
    var isConfirmed: Bool { !self["confirmed"].isEmpty }

    /// The content of a page that asks before a change. Its form has no action, and so goes to the same address again.
    /// - Parameter back: The page for a person who does not want the change.
    func confirmation(_ details: Markup, back: String) -> Markup {
        """
        <p class="lead">Nothing has changed yet.</p>\(details)
        <form class="row confirm" method="post">\(selection.hiddenFields())
        <button class="main" name="confirmed" value="1">Confirm</button>
        <a class="button" href="\(back)">Go back</a></form>
        """
    }
}
