// Moves the packets of a connection through the fabric in bulk, counts them and picks the samples.

extension GPUSimulator {
    /// With 20 octets of preamble and gap for each frame.
    private static let linePacketsPerSecond = Double(
        RailFabric.speedBitsPerSecond / 8 / (RDMAPacketKind.write.frameOctets + 20))
    private static let congestedMarkedShare = 0.3
    /// A NIC limits the rate of its CNPs.
    private static let marksPerCNP = 32.0

    /// - Parameter interval: seconds since the start of the tick.
    mutating func transfer(_ index: Int, of job: Int, during interval: Range<Double>) {
        let connection = jobs[job].connections[index]
        let isCollective = jobs[job].collective.contains(index)
        let rate = GPUSimulator.linePacketsPerSecond * connection.load * jobs[job].phaseSpeed
        let total = connection.packetsSent + rate * (interval.upperBound - interval.lowerBound)
        jobs[job].connections[index].packetsSent = total
        let canMark = isCollective && fabric.leaf(of: connection.source) != fabric.leaf(of: connection.destination)
        let marked = !canMark ? 0 : connection.isCongested ? GPUSimulator.congestedMarkedShare : jobs[job].markedShare
        jobs[job].markedPackets += marked * (total - connection.packetsSent)
        let packets = Int(connection.packetsSent)..<Int(total)

        @discardableResult func send(_ kind: RDMAPacketKind, count: Int) -> Int {
            if isCollective {
                jobs[job].traffic.add(count, octetsEach: kind.frameOctets)
            } else {
                jobs[job].storageTraffic.add(count, octetsEach: kind.frameOctets)
            }
            return forward(
                count, kind, of: connection, data: packets, markedShare: kind == .write ? marked : 0, during: interval)
        }
        func count(perPacket share: Double) -> Int { Int(total * share) - Int(connection.packetsSent * share) }

        let messages = count(perPacket: 1 / Double(RDMAPacketKind.packetsPerMessage))
        if jobs[job].reads.contains(index) {
            send(.readRequest, count: messages)
            send(.readResponse, count: packets.count)
        } else {
            let delivered = send(.write, count: packets.count)
            send(.ack, count: count(perPacket: 1 / 64))
            send(.nak, count: packets.count - delivered)
            send(.cnp, count: count(perPacket: marked / GPUSimulator.marksPerCNP))
            if isCollective { send(.grant, count: messages) }
        }
    }

    /// - Parameter data: the numbers of the connection's data packets in this interval.
    /// - Returns: the number of packets that arrive.
    private mutating func forward(
        _ count: Int, _ kind: RDMAPacketKind, of connection: RDMAConnection, data: Range<Int>, markedShare: Double,
        during interval: Range<Double>
    ) -> Int {
        let (source, destination) =
            kind.isData ? (connection.source, connection.destination) : (connection.destination, connection.source)
        var count = count
        var egress = source.port
        var hop: UInt8 = 0
        while count > 0 {
            let input = fabric.peers[egress]
            fabric.ports[egress].sent.add(count, octetsEach: kind.frameOctets)
            count = fabric.ports[input].receive(count, octetsEach: kind.frameOctets)
            guard let next = fabric.route(from: input, to: destination, via: connection.spine) else { break }
            unsampled[input] += count
            while unsampled[input] >= fabric.ports[input].packetsToSample {
                let skip = fabric.ports[input].packetsToSample
                unsampled[input] -= skip
                fabric.ports[input].packetsToSample = nextSkip()
                let position = count - unsampled[input] - 1
                let time =
                    interval.lowerBound + (interval.upperBound - interval.lowerBound) * Double(position) / Double(count)
                sampled.append(
                    SampledRDMAPacket(
                        kind: kind, source: source, destination: destination, identity: connection.identity,
                        number: data.lowerBound + data.count * position / count,
                        isMarked: hop > 0 && random.nextFraction() < markedShare,
                        hop: hop, input: input, output: next, skip: skip, offsetNanoseconds: Int64(time * 1e9)))
            }
            (egress, hop) = (next, hop + 1)
        }
        return count
    }

    /// Skips have no memory, so connections that are simulated one after the other can share those of a port.
    mutating func nextSkip() -> Int { 1 + Int(random.nextExponential() * (Double(configuration.samplingRate) - 0.5)) }
}
