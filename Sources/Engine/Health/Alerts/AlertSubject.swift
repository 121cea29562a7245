// What a condition is about, such as a switch or the signal of a port.

package import Bytes

/// Its text alone identifies a subject, because that is all that an incident stores.
package struct AlertSubject: Hashable, Sendable {
    let text: String
    /// nil unless the subject is an aspect of a port.
    package let port: (agent: IPAddress, ifIndex: UInt32)?

    /// A subject without a port.
    package init(_ text: String) {
        self.text = text
        port = nil
    }

    /// An aspect of a port, such as "signal".
    package init(_ aspect: String, agent: IPAddress, ifIndex: UInt32) {
        text = "\(aspect) \(agent) \(ifIndex)"
        port = (agent, ifIndex)
    }

    /// An aspect of a port of a node without an agent. A name that is an address counts as one, as it does once stored.
    package init(_ aspect: String, node: String, ifIndex: UInt32) {
        text = "\(aspect) \(node) \(ifIndex)"
        port = IPAddress(node).map { ($0, ifIndex) }
    }

    package init(stored text: String) {
        self.text = text
        let words: [String] = text.split(separator: " ").map(String.init)
        guard words.count == 3, let agent = IPAddress(words[1]), let ifIndex = UInt32(words[2]) else {
            port = nil
            return
        }
        port = (agent, ifIndex)
    }

    package static func == (a: AlertSubject, b: AlertSubject) -> Bool { a.text == b.text }

    package func hash(into hasher: inout Hasher) { hasher.combine(text) }
}
