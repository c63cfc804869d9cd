/// The provider and the name of a model, in the words of OpenTelemetry's conventions.
struct ModelIdentity: Sendable {
    static let anthropic: String = "anthropic"

    /// The maker of the API, also if another server speaks it.
    let provider: String
    let name: String

    init(_ model: any Model) {
        switch model {
        case let model as AnthropicModel: (provider, name) = (Self.anthropic, model.name)
        case let model as OpenAIModel: (provider, name) = ("openai", model.name)
        case let model as OpenAIResponsesModel: (provider, name) = ("openai", model.name)
        case let model as FallbackModel: self = ModelIdentity(model.models[0])
        default: (provider, name) = ("custom", "\(type(of: model))")
        }
    }
}

extension ModelPrice {
    /// The price with the cache's usual prices, where the model's maker has one rule for all models.
    package func completed(for model: any Model) -> ModelPrice {
        guard ModelIdentity(model).provider == ModelIdentity.anthropic else { return self }
        return ModelPrice(
            input: input, output: output, cacheRead: cacheRead ?? input / 10, cacheWrite: cacheWrite ?? input * 1.25)
    }
}
