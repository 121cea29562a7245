// Query parameters that several routes share, including those for Prometheus. An empty value counts as missing, unless the
// route refuses it: clients insert variables that may not be set yet.

package import HTTPRouter
package import Queries
package import QueryScope
internal import ResponseCodes

extension RouteRequest {
    /// The agents that `{agents}` in the path selects.
    package var agents: AgentSelector {
        get throws {
            let text = parameter("agents")
            // As the name of an agent the word selects nothing.
            if let word = ["ALL", "TOPOLOGY", "EDGE", "CORE"].first(where: { $0 == text.uppercased() && $0 != text }) {
                warnings.add(.lowercaseSelector, "'\(text)' is interpreted as an agent name; did you mean \(word)?", ["name": text])
            }
            return try understanding { try AgentSelector(text) }
        }
    }

    /// The last value of the parameter; nil if it is missing or empty.
    package func text(_ name: String) -> String? { values(name).last.flatMap { $0.isEmpty ? nil : $0 } }

    /// The parameter as a number.
    package func number(_ name: String) throws -> Double? {
        guard let text = text(name) else { return nil }
        // Far above any rate, and within the range of integers.
        guard let number = Double(text), number.isFinite, abs(number) < 1e18 else {
            throw HTTPProblem.invalidParameter(name, "\(name)=\(text): expected a number")
        }
        return number
    }

    /// `aggMode` in upper or lower case; nil when missing.
    package var aggregationMode: ActiveFlowsQuery.Mode? {
        get throws {
            guard let text = text("aggMode") else { return nil }
            guard let mode = ActiveFlowsQuery.Mode(rawValue: text.lowercased()) else {
                let known = ActiveFlowsQuery.Mode.allCases.map(\.rawValue).joined(separator: ", ")
                throw HTTPProblem.invalidParameter("aggMode", "aggMode=\(text): expected one of \(known)")
            }
            return mode
        }
    }
}
