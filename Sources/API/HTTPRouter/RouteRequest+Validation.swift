// Checks a request's query against the parameters that its route declares. Weir's own routes refuse what they would
// otherwise ignore, because the response would pass for that of the intended request.

internal import Bytes
internal import Labels
internal import ResponseCodes

extension RouteRequest {
    func validate(for route: Route) throws(HTTPProblem) {
        guard route.readsQuery else { return }
        if let selector = labelParameters.first, !route.takesLabels, !route.takesFilters {
            throw .invalidParameter(selector.name, "\(selector.name): this endpoint cannot select by labels")
        }
        guard !route.isOfSFlowRT else { return }
        if let name = unknownNames(for: route).first {
            throw .unknownParameter(name, among: route.queryParameters)
        }
        for parameter in route.queryParameters { try validate(parameter) }
    }

    /// The routes of sFlow-RT ignore unknown parameters, because published monitors send some.
    func warnAboutUnknownParameters(of route: Route) {
        guard route.readsQuery else { return }
        for name in unknownNames(for: route) {
            let hint: String = route.queryParameters.hint(forUnknown: name)
            warnings.add(.unknownParameter, "unknown parameter '\(name)' is ignored\(hint)", ["parameter": name])
        }
    }

    /// A route that takes filters checks the other names itself.
    private func unknownNames(for route: Route) -> [String] {
        guard !route.takesFilters else { return [] }
        let known = Set(route.queryParameters.map(\.name))
        return query.map(\.name).filter { !known.contains($0) }
    }

    private func validate(_ parameter: Route.Parameter) throws(HTTPProblem) {
        let name: String = parameter.name
        let given: [String] = values(name)
        guard given.count <= 1 || parameter.isRepeatable else {
            throw .invalidParameter(name, "duplicate parameter '\(name)': it takes a single value")
        }
        let hasEmptyValue: Bool = given.contains { $0.allSatisfy { $0 == "," || $0 == " " } }
        guard parameter.allowsEmpty || !hasEmptyValue else { throw .emptyParameter(name) }
    }
}

extension HTTPProblem {
    /// - Parameter filters: further valid names, which are too many to list.
    package static func unknownParameter(_ name: String, among known: [Route.Parameter], filters: [String] = [])
        -> HTTPProblem
    {
        invalidParameter(name, "unknown parameter '\(name)'\(known.hint(forUnknown: name, filters: filters))")
    }

    package static func emptyParameter(_ name: String) -> HTTPProblem {
        invalidParameter(name, "empty parameter '\(name)': give it a value, or omit it")
    }
}

extension [Route.Parameter] {
    fileprivate func hint(forUnknown name: String, filters: [String] = []) -> String {
        let names: [String] = map(\.name).filter { $0 != Route.Parameter.label.name }
        let label: String = name.split(separator: ".", maxSplits: 1).dropFirst().joined()
        let selectors: [String] = names.count < count && !label.isEmpty ? [LabelSelector.prefix + label] : []
        if let meant = slip(of: name, among: names + selectors + filters) { return didYouMean([meant]) }
        return names.isEmpty
            ? "; this endpoint takes no parameters" : "; valid parameters: \(names.joined(separator: ", "))"
    }
}
