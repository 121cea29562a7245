// The messages from the leading coordinator to a member, on the stream that each member keeps open.

package import Wire

package enum MemberOrder: Sendable {
    case welcome(ClusterTerms)
    case map(ShardMap)
    /// A definition document (see `DefinitionSet`) and its version.
    case definitions(version: UInt64, document: [UInt8])
    /// The coordinator has stored the outboxes up to this number.
    case taken(number: UInt64)
    /// The heartbeat with this number was received and processed.
    case heard(number: UInt64)
    /// Workers have processed everything that ingest nodes sent under maps older than this epoch, so the owner of a
    /// shard has its complete state.
    case settled(epoch: UInt64)
    /// The member may stop: nothing depends on it any more.
    case released
    /// The member may not join, with the reason for its operator. Sent as the first and only message.
    case refused(String)
    /// For ingest nodes: the encoded result of a `TenantPortQuery`.
    case tenantPorts(EncodedMessage)
    /// For workers: an encoded `DeviceDirectoryUpdate`.
    case deviceNames(EncodedMessage)
    /// The leader's identity, which the member adopts. Sent before `welcome`, and again when it has changed.
    case identity(ClusterIdentity)
    /// For workers: whether they may write to the bucket, which those of a copy must not until it is promoted.
    case outbound(isAllowed: Bool)
    /// Whether the leader has lost its store, so that another one may be elected without its knowledge.
    case acting(Bool)
    /// For workers; sent when it has changed.
    case dataPath(DataPathOrder)
}

extension MemberOrder: WireCodable {
    package func encode(into writer: inout WireWriter) {
        switch self {
        case .welcome(let terms):
            writer.write(byte: 1)
            writer.write(terms)
        case .map(let map):
            writer.write(byte: 2)
            writer.write(map)
        case .definitions(let version, let document):
            writer.write(byte: 3)
            writer.write(version)
            writer.write(bytes: document)
        case .taken(let number):
            writer.write(byte: 4)
            writer.write(number)
        case .released: writer.write(byte: 5)
        case .heard(let number):
            writer.write(byte: 6)
            writer.write(number)
        case .refused(let why):
            writer.write(byte: 7)
            writer.write(text: why)
        case .settled(let epoch):
            writer.write(byte: 8)
            writer.write(epoch)
        case .tenantPorts(let message):
            writer.write(byte: 20)
            writer.write(message)
        case .deviceNames(let message):
            writer.write(byte: 21)
            writer.write(message)
        case .identity(let identity):
            writer.write(byte: 22)
            writer.write(identity)
        case .outbound(let isAllowed):
            writer.write(byte: 23)
            writer.write(isAllowed)
        case .acting(let isActing):
            writer.write(byte: 40)
            writer.write(isActing)
        case .dataPath(let order):
            writer.write(byte: 30)
            writer.write(order)
        }
    }

    package init(from reader: inout WireReader) throws(WireError) {
        switch try reader.byte() {
        case 1: self = .welcome(try reader.value())
        case 2: self = .map(try reader.value())
        case 3: self = .definitions(version: try reader.value(), document: try reader.byteArray())
        case 4: self = .taken(number: try reader.value())
        case 5: self = .released
        case 6: self = .heard(number: try reader.value())
        case 7: self = .refused(try reader.text())
        case 8: self = .settled(epoch: try reader.value())
        case 20: self = .tenantPorts(try reader.value())
        case 21: self = .deviceNames(try reader.value())
        case 22: self = .identity(try reader.value())
        case 23: self = .outbound(isAllowed: try reader.value())
        case 30: self = .dataPath(try reader.value())
        case 40: self = .acting(try reader.value())
        default: throw reader.fault(.badValue)
        }
    }
}
