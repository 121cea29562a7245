// The requests with which the leader replicates its facts, and learns those of times without a leader.

internal import AgentRecords
internal import Bytes
package import Labels
package import Wire

struct FactPagesRequest: HistoryRequest {
    struct Response: Sendable {
        /// The IDs of all pages after the change.
        let ids: [UInt64]
        let wanted: FactPage?
    }

    var added: [FactPage] = []
    var removed: [UInt64] = []
    var wanted: UInt64?

    static let number: UInt8 = 77
    static let needsMemory = false

    func respond(_ context: ScanContext) -> Response {
        context.store.changeFactPages(adding: added, removing: removed)
        let pages = context.store.factPages
        return Response(ids: pages.map(\.id), wanted: pages.first { $0.id == wanted })
    }
}

/// What a history has recorded about an agent.
package struct ReportedDevice: Sendable {
    /// When that history began to record its shard.
    package let start: Int64
    /// By ifIndex, and 0 for the host name.
    package fileprivate(set) var names: [UInt32: Dated<String>] = [:]
    /// The latest LAG of each member. A LAG has its own ifIndex.
    package fileprivate(set) var lags: [UInt32: UInt32] = [:]
}

struct ReportedDevicesRequest: HistoryRequest {
    let selection: Selection
    let partition: AgentPartition

    static let number: UInt8 = 78

    func respond(_ context: ScanContext) -> [IPAddress: ReportedDevice] {
        var devices: [IPAddress: ReportedDevice] = [:]
        for (agent, profile) in context.profiles where partition.contains(agent) {
            guard let start = selection.times[selection.shard(of: agent)].bounds?.lowerBound else { continue }
            let names: ProfileHistory = context.recordedPorts.names(at: agent)
            var device = ReportedDevice(start: start)
            for since in [0] + names.changeTimes {
                device.addNames(of: names.profile(at: since) ?? profile, from: since)
            }
            device.addPorts(of: profile)
            devices[agent] = device
        }
        return devices
    }
}

extension ReportedDevice {
    fileprivate mutating func addNames(of profile: AgentProfile, from time: Int64) {
        for (ifIndex, name) in profile.interfaceNames.entries {
            names[ifIndex, default: Dated(name)].set(name, from: time)
        }
        if let name = profile.hostName { names[0, default: Dated(name)].set(name, from: time) }
    }

    fileprivate mutating func addPorts(of profile: AgentProfile) {
        for (type, ifIndexes) in profile.interfacesByType {
            for ifIndex in ifIndexes {
                let name = names[ifIndex] ?? Dated("")
                names[ifIndex] = name
                if InterfaceMedium(type: type, name: name.last) == .aggregate { lags[ifIndex] = ifIndex }
            }
        }
        // Open vSwitch has no interface for a LAG, so the first port may be a member.
        for ports in profile.lags where ports.first.flatMap({ lags[$0] }) != nil {
            for port in ports { lags[port] = ports[0] }
        }
    }
}

// MARK: Messages

extension FactPagesRequest {
    func encode(into writer: inout WireWriter) {
        writer.write(added)
        writer.write(removed)
        writer.write(wanted)
    }

    init(from reader: inout WireReader) throws(WireError) {
        self.init(added: try reader.value(), removed: try reader.value(), wanted: try reader.value(UInt64?.self))
    }
}

extension FactPagesRequest.Response: WireCodable {
    func encode(into writer: inout WireWriter) {
        writer.write(ids)
        writer.write(wanted)
    }

    init(from reader: inout WireReader) throws(WireError) {
        self.init(ids: try reader.value(), wanted: try reader.value(FactPage?.self))
    }
}

extension ReportedDevicesRequest {
    func encode(into writer: inout WireWriter) {
        writer.write(selection)
        writer.write(partition)
    }

    init(from reader: inout WireReader) throws(WireError) {
        self.init(selection: try reader.value(), partition: try reader.value())
    }
}

extension ReportedDevice: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(start)
        writer.write(names)
        writer.write(lags)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        self.init(start: try reader.value(), names: try reader.value(), lags: try reader.value())
    }
}
