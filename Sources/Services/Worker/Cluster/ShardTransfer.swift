// The protocol between two workers on a stream of `ClusterPath.shards`: the new owner of a shard sends one request after the
// other.

internal import ClusterRPC
internal import History
internal import HistoryStorage
internal import Membership
internal import NIOCore
internal import ShardEngine
internal import Transport
internal import Wire

enum ShardRequest: WireCodable, Sendable {
    /// Answered by a `ShardHead`, followed by the bytes of all pieces in messages of any size.
    case state(shard: Int)
    /// Answered by a `ShardCheck`.
    case check(shard: Int)
    /// Answered by a `CoverageHandover`.
    case coverage(shard: Int)

    var shard: Int {
        switch self {
        case .state(let shard), .check(let shard), .coverage(let shard): shard
        }
    }

    func encode(into writer: inout WireWriter) {
        switch self {
        case .state: writer.write(byte: 0)
        case .check: writer.write(byte: 1)
        case .coverage: writer.write(byte: 2)
        }
        writer.write(unsigned: UInt64(shard))
    }

    init(from reader: inout WireReader) throws(WireError) {
        let kind = try reader.byte()
        let shard = try reader.unsigned()
        guard shard < UInt64(ClusterLimits.shardsMax) else { throw reader.fault(.badValue) }
        switch kind {
        case 0: self = .state(shard: Int(shard))
        case 1: self = .check(shard: Int(shard))
        case 2: self = .coverage(shard: Int(shard))
        default: throw reader.fault(.badValue)
        }
    }
}

struct ShardHead: WireCodable, Sendable {
    let positions: BatchPositions
    let hash: UInt64
    let revision: UInt64
    /// Unit: bytes.
    let pieceLengths: [Int]

    /// Limit for the size of a shard, which is about a thousandth of a cluster's state. Unit: bytes.
    static let bytesMax = 1 << 30

    init(_ state: ShardState) {
        positions = state.positions
        hash = state.hash
        revision = state.revision
        pieceLengths = state.pieces.map(\.count)
    }

    func encode(into writer: inout WireWriter) {
        writer.write(positions)
        writer.write(hash)
        writer.write(revision)
        writer.write(pieceLengths)
    }

    init(from reader: inout WireReader) throws(WireError) {
        positions = try reader.value()
        hash = try reader.value()
        revision = try reader.value()
        pieceLengths = try reader.value()
        var left = ShardHead.bytesMax
        for length in pieceLengths {
            guard length >= 0, length <= left else { throw reader.fault(.badValue) }
            left -= length
        }
    }
}

extension ShardCheck: WireCodable {
    func encode(into writer: inout WireWriter) {
        writer.write(positions)
        writer.write(advanced)
        writer.write(swept)
        writer.write(hash)
        writer.write(revision)
    }

    init(from reader: inout WireReader) throws(WireError) {
        self.init(
            positions: try reader.value(), advanced: try reader.value(), swept: try reader.value(), hash: try reader.value(),
            revision: try reader.value())
    }
}

/// The old owner's side.
struct ShardGiver {
    let stream: MessageStream
    let running: RunningShards

    /// Size of the messages with the state. Unit: bytes.
    private static let chunkBytes = 1 << 20

    func serve() async throws {
        while let request: ShardRequest = try await stream.receive() {
            let shard = request.shard
            guard shard < running.pool.shardCount, running.gives(shard) else {
                try await stream.send(Answer<Bool>.refused("this worker does not own shard \(shard) (epoch \(running.epoch))"))
                continue
            }
            let executor = running.pool.executor(of: shard)
            switch request {
            case .state: try await send(await executor.state(of: shard))
            case .check: try await stream.send(Answer.part(await executor.check(of: shard)))
            case .coverage:
                let handover = running.pool.history?.service.store.coverageHandover(of: shard)
                try await stream.send(Answer.part(handover ?? CoverageHandover()))
            }
        }
    }

    private func send(_ state: ShardState) async throws {
        try await stream.send(Answer.part(ShardHead(state)))
        var chunk = ByteBuffer()
        for piece in state.pieces {
            chunk.writeBytes(piece)
            if chunk.readableBytes >= ShardGiver.chunkBytes {
                try await stream.send(chunk, compress: true)
                chunk = ByteBuffer()
            }
        }
        if chunk.readableBytes > 0 { try await stream.send(chunk, compress: true) }
    }
}

/// The new owner's side.
struct ShardTaker {
    let stream: MessageStream

    func state(of shard: Int) async throws -> ShardState {
        let head: ShardHead = try await ask(.state(shard: shard))
        let total = head.pieceLengths.reduce(0, +)
        var bytes = ByteBuffer()
        while bytes.readableBytes < total {
            guard var chunk = try await stream.receive() else { throw PeerError(.closed, "the stream closed in the middle of a shard") }
            guard chunk.readableBytes > 0, chunk.readableBytes <= total - bytes.readableBytes else {
                throw PeerError(.protocolError, "the snapshot is larger than announced")
            }
            bytes.writeBuffer(&chunk)
        }
        return ShardState(
            positions: head.positions, pieces: head.pieceLengths.map { bytes.readBytes(length: $0) ?? [] }, hash: head.hash,
            revision: head.revision)
    }

    func check(of shard: Int) async throws -> ShardCheck { try await ask(.check(shard: shard)) }

    func coverage(of shard: Int) async throws -> CoverageHandover { try await ask(.coverage(shard: shard)) }

    private func ask<Part: WireCodable & Sendable>(_ request: ShardRequest) async throws -> Part {
        try await stream.send(request)
        switch try await stream.receive(Answer<Part>.self) {
        case .part(let part)?: return part
        case .refused(let why)?: throw ShardRefusal(why)
        case .older(let epoch)?: throw ShardRefusal("the owner uses shard map epoch \(epoch)")
        case nil: throw PeerError(.closed, "closed by the shard's owner")
        }
    }
}
