// Query parameters that are flags or numbers.

package import HTTPRouter

extension RouteRequest {
    /// A parameter that is true or false; false if it is missing.
    package func isSet(_ name: String) throws -> Bool {
        switch text(name)?.lowercased() {
        case "true", "yes", "1": true
        case "false", "no", "0", nil: false
        case let other?: throw HTTPProblem.invalidParameter(name, "\(name)=\(other): expected true or false")
        }
    }

    package func count(_ name: String, default standard: Int, max limit: Int) throws -> Int {
        guard let text = text(name) else { return standard }
        guard let count = Int(text), (0...limit).contains(count) else {
            throw HTTPProblem.invalidParameter(name, "\(name)=\(text): expected an integer from 0 to \(limit)")
        }
        return count
    }

    /// The values of the parameter `ifindex`.
    package func ifIndexes() throws -> [UInt32] {
        try values("ifindex").filter { !$0.isEmpty }.map { text in
            guard let ifIndex = UInt32(text) else {
                throw HTTPProblem.invalidParameter("ifindex", "ifindex=\(text): expected a number")
            }
            return ifIndex
        }
    }
}
