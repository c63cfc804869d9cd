/// The pages for people.
extension GatewayServices {
    var dashboardEndpoints: [Endpoint] { Dashboard(services: self).endpoints }
}
