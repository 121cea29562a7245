// The tables of the agent whose samples are evaluated, without reference counting: all threads use the same tables, and
// counting would make them wait for each other at every sample.

internal import BGP
internal import Bytes

@safe
struct UnretainedRoutes {
    /// Keeps `source` alive.
    private let all: AgentRoutes
    private var agent: IPAddress
    private var source: Unmanaged<AgentRoutes.Source>?

    init(_ all: AgentRoutes, for agent: IPAddress) {
        self.all = all
        self.agent = agent
        unsafe source = all.source(of: agent).map(Unmanaged.passUnretained)
    }

    /// Calls `body` with what the agent's routers know; returns null where there is nothing.
    mutating func read(for agent: IPAddress, _ body: (AgentRoutes.Source) -> Value) -> Value {
        if agent != self.agent {
            self.agent = agent
            unsafe self.source = all.source(of: agent).map(Unmanaged.passUnretained)
        }
        guard let source = unsafe source else { return .null }
        // Alive: `all` never changes, and has it.
        return unsafe source._withUnsafeGuaranteedRef { body($0) }
    }
}
