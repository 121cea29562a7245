// The ports among which each packet counts once.

package import AgentRecords
package import QueryScope

package struct CountingScope: Equatable, Sendable {
    package let agents: AgentSelector
    package let source: SourceName?

    package static let network = CountingScope(agents: .all)

    package init(agents: AgentSelector, source: SourceName? = nil) {
        self.agents = agents
        self.source = source
    }
}
