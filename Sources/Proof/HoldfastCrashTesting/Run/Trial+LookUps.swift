import HoldfastAgents
import HoldfastRuntime

/// Services that list what they have received, and requests that land after their sender has given up.
extension Trial {
    /// Answers with the effects that have all fields of the request. An effect's header `Idempotency-Key` counts as
    /// its field `idempotency_key`, also if the service does not recognise repetitions by it.
    func list(_ call: ServiceCall, _ listing: Route.Listing, for process: Int) -> Answer {
        let entries: [JSONValue] = record.effects.entries.compactMap { entry in
            guard case .done(let number) = entry.result, entry.call.route.variable == call.route.variable,
                entry.call.route.title == listing.effect
            else { return nil }
            let listed: JSONValue = entry.call.listed(number: number, run: id)
            let isMeant: Bool = (call.fields.object ?? [:]).allSatisfy { name, value in
                listed.field(name)?.plain == value.plain.replacing("{run}", with: id)
            }
            return isMeant ? listed : nil
        }
        note(.request, "\(call.identity): the service lists \(entries.count)", process: process)
        return call.answer(listing.field.map { .object([$0: .array(entries)]) } ?? .array(entries))
    }

    /// Keeps a request back for as long as its service may take.
    func delay(_ request: Request) {
        guard case .effect(let call) = request.subject else { preconditionFailure("only effects land late") }
        let own: Route? = file.routes.first {
            $0.variable == call.route.variable && $0.listing?.effect == call.route.title
        }
        late = (request, runtime.now.advanced(by: own?.listing?.landsWithin ?? Route.Listing.usualDelay))
    }

    /// Serves the request that was kept back. That happens only when the program could notice it, so that a busy
    /// machine never makes it later than the file says.
    func landLateRequest(evenIfEarly: Bool = false) async {
        guard let (request, due) = late, evenIfEarly || due <= runtime.now else { return }
        late = nil
        note(.fault, "the late request has landed", process: request.exchange.origin.process)
        _ = await serve(request)
    }
}
