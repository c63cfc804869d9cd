/// A line about a bound of a value, such as `turns: maximum 1000`.
enum Bound {
    static let lower = ["minimum", "minLength", "minItems"]
    static let upper = ["maximum", "maxLength", "maxItems"]

    /// Whether the lines are equal, or the present one is a wider bound of the same value.
    static func serves(_ present: String, _ released: String) -> Bool {
        let (new, old) = (present.split(separator: " "), released.split(separator: " "))
        guard new.dropLast() == old.dropLast(), let word = new.dropLast().last.map(String.init),
            let newBound = new.last.flatMap({ Double($0) }), let oldBound = old.last.flatMap({ Double($0) })
        else { return present == released }
        return lower.contains(word) ? newBound <= oldBound : upper.contains(word) && newBound >= oldBound
    }
}
