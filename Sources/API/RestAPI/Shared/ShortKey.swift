// The console's names for flow keys, which cover IPv4 and IPv6, and the columns that keys become.

internal import Definitions
internal import FlowLanguage

package enum ShortKey: String, CaseIterable {
    case source, destination, transport, sourceport, destinationport, service, sourceworkload, destinationworkload

    /// With `.inner`, a name reads the packet in a tunnel.
    static let expressions = Dictionary(
        uniqueKeysWithValues: allCases.flatMap {
            [($0.rawValue, $0.expression(isInner: false)), ($0.rawValue + ".inner", $0.expression(isInner: true))]
        })

    private static let names = Dictionary(uniqueKeysWithValues: expressions.map { ($1, $0) })

    private func expression(isInner: Bool) -> String {
        func address(_ end: PacketEnd) -> String { "\(end.key.required(readsTunnels: isInner)):mac\(end.rawValue)" }
        func workload(_ end: PacketEnd) -> String {
            let field = end.rawValue + (isInner ? ".inner" : "")
            return "null:[or:[workload:ip\(field)]:[workload:ip6\(field)]]:\(PacketKey.absent)"
        }
        return switch self {
        case .source: address(.source)
        case .destination: address(.destination)
        case .transport: PacketKey.ipProtocol.ofOneHeader(isInner: isInner)
        case .sourceport: PacketKey.sourcePort.ofOneHeader(isInner: isInner)
        case .destinationport: PacketKey.destinationPort.ofOneHeader(isInner: isInner)
        case .service: PacketKey.service.ofOneHeader(isInner: isInner)
        case .sourceworkload: workload(.source)
        case .destinationworkload: workload(.destination)
        }
    }

    /// The column of each key. A name that is taken gets a suffix.
    package static func columns(of keys: [String], besides others: [String]) -> [String] {
        var taken = Set(others)
        return keys.map { key in
            var name = names[key] ?? key
            while !taken.insert(name).inserted { name += "_key" }
            return name
        }
    }
}
