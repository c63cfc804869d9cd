extension StepOrder {
    /// A step that waits for the next event with this name. Its result is `{"data": …}`, or `{}` after the timeout.
    package static func receive(_ name: String, timeout: Duration?) throws(RunError) -> StepOrder {
        try EventRules.check(name: name)
        var order: StepOrder = StepOrder(
            AnyTool(name: "receive \(name)", description: name, effect: .pure) { _, _ in .null })
        // The first execution decides when the wait ends.
        (order.awaitedEvent, order.pause, order.keepsFirstArguments) = (name, timeout, true)
        return order
    }
}
