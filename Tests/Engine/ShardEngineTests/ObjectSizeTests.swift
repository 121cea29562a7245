// The numbers of bytes to prefetch of each object are written by hand: this compares them with the compiler's layout.

import FlowLanguage
import Testing
@_spi(Reflection) import Swift

@testable import ShardEngine

@Suite struct ObjectSizes {
    /// Offset of a class's property. Unit: bytes from the start of the object.
    private func offset(of property: String, in type: AnyClass) -> Int? {
        var found: Int?
        // The option states that the type is a class.
        _ = unsafe _forEachField(of: type, options: _EachFieldOptions(rawValue: 1)) { name, offset, _, _ in
            if unsafe String(cString: name) == property { found = offset }
            return found == nil
        }
        return found
    }

    /// The prefetch must cover everything before the property, and at most one more cache line.
    private func expect(
        _ size: Int, reaches property: String, of type: AnyClass, at sourceLocation: SourceLocation = #_sourceLocation
    )
        throws
    {
        let begin = try #require(offset(of: property, in: type), sourceLocation: sourceLocation)
        #expect(
            (begin...begin + 64).contains(size), "\(type).\(property) begins at \(begin)",
            sourceLocation: sourceLocation)
    }

    @Test func partsOfShardsAndAgents() throws {
        try expect(Shard.queriedBytes, reaches: "recentAgents", of: Shard.self)
        try expect(Shard.sampledBytes, reaches: "keyArrivals", of: Shard.self)
        try expect(Agent.queriedBytes, reaches: "statistics", of: Agent.self)
        try expect(Agent.sampledBytes, reaches: "sourceTable", of: Agent.self)
        try expect(Agent.polledBytes - MemoryLayout<FabricObservations>.size, reaches: "fabric", of: Agent.self)
        try expect(FlowDirectory.sampledBytes, reaches: "freeColumns", of: FlowDirectory.self)
    }

    @Test func partsOfFlowTables() throws {
        let compiled = try CompiledFlow(FlowDefinition(value: "frames"), environment: FlowEnvironment(seed: 1))
        let state = FlowState(ActiveFlow(name: "all", compiled: compiled), in: FlowDirectory())
        let start = unsafe UInt(bitPattern: Unmanaged.passUnretained(state).toOpaque())
        let chunks = unsafe withUnsafeMutablePointer(to: &state.table.chunks) { UInt(bitPattern: $0) } - start
        let sources = unsafe withUnsafeMutablePointer(to: &state.table.sourceOfChunk) { UInt(bitPattern: $0) } - start
        #expect(FlowState.sampledBytes == Int(chunks))
        #expect(FlowState.queriedBytes == Int(sources))
    }
}
