// Learns a port's neighbor from sampled frames: the MAC addresses of ordinary traffic, LLDP and LACP.

internal import AgentRecords
internal import Bytes
internal import Packets
internal import SFlow

extension FabricInspection {
    mutating func beginFlowSample(_ sample: FlowSample) -> Bool {
        self.sample = sample
        return true
    }

    mutating func flowRecord(_ layout: FlowLayoutID, at body: Range<Int>, in datagram: RawSpan) {
        let record = datagram.extracting(body)
        if layout == .sampledHeader {
            guard packet.isEmpty, let header = try? SampledHeader.read(record) else { return }
            let now = agent.lastArrival
            HeaderCheck.update(&agent.fabric.headers, with: header, in: record, at: now)
            // Protocol 1 is Ethernet.
            guard header.protocolNumber == 1 else { return }
            packet = body.lowerBound + header.headerRange.lowerBound..<body.lowerBound + header.headerRange.upperBound
        } else if layout == .extendedSwitch {
            guard let vlan = try? record.uint32(at: 0), (1...4094).contains(vlan), vlan == (try? record.uint32(at: 8))
            else { return }
            traits.insert(.sameVLAN)
        } else if layout == .extendedRouter {
            // An address type, and the start of a next hop that is not all zeros.
            guard let type = try? record.uint32(at: 0), type != 0, (try? record.uint32(at: 4)) ?? 0 != 0 else { return }
            traits.insert(.routed)
        }
    }

    mutating func endFlowSample(in datagram: RawSpan) {
        guard let sample = self.sample.take(), !packet.isEmpty else { return }
        // What was inferred before its guests were known may have been their traffic.
        if agent.fabric.forwarding == .unknown || agent.fabric.forwarding == .inferred && agent.hasGuests {
            agent.fabric.forwarding = .absent
        }
        if sample.input.kind == .single, sample.output.kind != .internal { agent.fabric.forwarding = .reported }
        // A sample that names a subinterface or a LAG instead of its port may be an egress sample. Its addresses then
        // alternate with those of ingress samples, which prevents a link instead of causing a false one.
        guard let port = port(of: sample) else { return }
        let frame = datagram.extracting(packet)
        if sample.direction == .egress, let input = sample.input.ifIndex {
            guard (try? isAsSent(frame, from: input, to: port)) == true else { return }
        }
        try? read(frame, port: port, isIngress: sample.direction == .ingress)
    }

    /// Whether the egress sample of a forwarded packet may have the addresses on the wire. Many switches report the
    /// header with which the packet arrived; their egress samples only confirm what ingress samples have shown.
    private func isAsSent(_ frame: RawSpan, from input: UInt32, to port: Int) throws(OutOfBounds) -> Bool {
        let pair = PortFrames.Pair(remote: try frame.mac(at: 6), local: try frame.mac(at: 0))
        if frames(at: port)?.pair == pair.mirrored { return true }
        let now = agent.lastArrival
        var check = agent.fabric.rewrites ?? RewriteCheck()
        let wasKnown = check.samplesBeforeRewrite(at: now)
        guard isAsReceived(pair, from: input, to: port) else { return !wasKnown }
        check.note(at: now)
        agent.fabric.rewrites = check
        if !wasKnown, check.samplesBeforeRewrite(at: now) { forgetEgressFrames() }
        return false
    }

    /// Whether an egress sample has the addresses of its input port, although its packet was not bridged.
    private func isAsReceived(_ pair: PortFrames.Pair, from input: UInt32, to port: Int) -> Bool {
        guard let atInput = source(ofPort: input).flatMap(frames), atInput.isFromIngress, atInput.pair == pair,
            let atOutput = frames(at: port), atOutput.isFromIngress
        else { return false }
        let staysInVLAN = traits.contains(.sameVLAN) && !traits.contains(.routed)
        let isForNeighbor = atOutput.pair.remote == pair.local
        return !staysInVLAN && !isForNeighbor
    }

    /// Retains only the ports that have always had the addresses of their ingress samples.
    private func forgetEgressFrames() {
        let all = agent.fabric.frames
        forgetFrames(at: all.indices.filter { !all[$0].isFromIngress || all[$0].changed > 0 })
    }

    private func frames(at source: Int) -> PortFrames? {
        source < agent.fabric.frames.count ? agent.fabric.frames[source] : nil
    }

    private func forgetFrames(at sources: [Int]) {
        for source in sources { agent.fabric.changeFrames(ofSource: source) { $0 = PortFrames() } }
        agent.inspectionSchedule.settled = PortSet()
        for source in agent.fabric.frames.indices { agent.scheduleInspection(ofSource: source) }
    }

    /// pmacct has one data source for all interfaces, which has an ifIndex but no counters.
    private func port(of sample: FlowSample) -> Int? {
        func isPolled(_ source: Int?) -> Bool {
            source.map { $0 < agent.fabric.counters.count && agent.fabric.counters[$0].last.polled > 0 } ?? false
        }
        let own = source(ofPort: sample.port)
        guard sample.omitsDataSource, !isPolled(own) else { return own }
        let named = (sample.input.ifIndex ?? sample.output.ifIndex).flatMap(agent.source(ofInterface:))
        // Until all ports have been polled, the data source may be a port whose subinterface the sample names.
        let isLocal = sample.input.kind == .internal || sample.output.kind == .internal
        guard isLocal || agent.fabric.pollingInterval > 0 && isPolled(named) else { return own }
        // Its earlier frames were those of other ports.
        if let own, frames(at: own)?.samples ?? 0 > 0 { forgetFrames(at: [own]) }
        return named
    }

    private func source(ofPort ifIndex: UInt32?) -> Int? {
        guard let ifIndex else { return nil }
        // The port's series of flow samples is probably cached, unlike that of its counters.
        let dataSource = DataSource(classNumber: 0, index: ifIndex)
        let hint = agent.instanceTable.hint(.flow, dataSource)
        let isHinted = agent.instanceTable.series[ifThere: hint.place]?.key.dataSource == dataSource
        return isHinted ? hint.source : agent.source(ofInterface: ifIndex)
    }

    private mutating func read(_ frame: RawSpan, port: Int, isIngress: Bool) throws(OutOfBounds) {
        let destination = try frame.mac(at: 0)
        let source = try frame.mac(at: 6)
        var offset = 14
        var type = try frame.uint16(at: 12)
        while type == 0x8100 || type == 0x88A8 {
            type = try frame.uint16(at: offset + 2)
            offset += 4
        }
        if !destination.isMulticast {
            guard !source.isMulticast, source.bits != 0, destination.bits != 0 else { return }
            var traits = traits
            if type == 0x0800 || type == 0x86DD, let ttl = try? frame.uint8(at: offset + (type == 0x0800 ? 8 : 7)) {
                if InitialTTL.isDecremented(ttl) { traits.insert(isIngress ? .decrementedTTL : .sentDecrementedTTL) }
                agent.fabric.signs.note(inspectedTTL: ttl, at: arrival)
            }
            if isIngress, !traits.contains(.decrementedTTL), LayerStack.isTunneled(frame) { traits.insert(.tunneled) }
            if RDMAPacket.isCarried(by: frame) { traits.insert(.rdma) }
            let pair = PortFrames.Pair(remote: source, local: destination)
            agent.fabric.frames.open(port, of: agent.sources.count, with: PortFrames())
            hasNotedNewFrame = !agent.fabric.frames[port].isSettled
            agent.fabric.changeFrames(ofSource: port) { [arrival = agent.lastArrival] frames in
                frames.note(isIngress ? pair : pair.mirrored, traits, at: arrival)
                if isIngress, type == 0x0800 || type == 0x86DD {
                    frames.noteTTL(isInitial: !traits.contains(.decrementedTTL))
                }
            }
            agent.scheduleInspection(ofSource: port)
            guard agent.fabric.forwarding == .absent else { return }
            let isOriginated = !isIngress && !traits.contains(.sentDecrementedTTL)
            try findTransit(frame, type: type, at: offset, port: port, isIngress: isIngress, isOriginated: isOriginated)
        } else if isIngress, destination.isBroadcast, port < agent.fabric.counters.count {
            let poll = agent.fabric.counters[port].last
            agent.fabric.signs.noteInspectedBroadcast(at: poll, now: arrival)
        } else if isIngress, type == 0x88CC, destination.bits == 0x0180_C200_000E {
            // Only this destination address is never forwarded by bridges.
            if let neighbor = LLDPNeighbor(frame, at: offset, seen: arrival) { agent.fabric.lldp[port] = neighbor }
        } else if type == 0x8809, try frame.uint8(at: offset) == 1 {
            // Each TLV has type, length, system priority, system, key, port priority and port.
            let actor = try frame.mac(at: offset + 6).bits << 16 | UInt64(frame.uint16(at: offset + 16))
            let partner = try frame.mac(at: offset + 26).bits << 16 | UInt64(frame.uint16(at: offset + 36))
            guard partner >> 16 != 0 else { return }
            agent.fabric.lacp[port] = LACPNeighbor(
                remote: isIngress ? actor : partner, local: isIngress ? partner : actor, seen: arrival)
        }
    }

    private func findTransit(
        _ frame: RawSpan, type: UInt16, at offset: Int, port: Int, isIngress: Bool, isOriginated: Bool
    )
        throws(OutOfBounds)
    {
        let isIPv4 = type == 0x0800
        // Link-local addresses may repeat on every link.
        guard isIPv4 || type == 0x86DD, try frame.uint16(at: offset + (isIPv4 ? 12 : 8)) != (isIPv4 ? 0xA9FE : 0xFE80)
        else { return }
        let source = try (ip: isIPv4 ? frame.ipv4(at: offset + 12) : frame.ipv6(at: offset + 8), mac: frame.mac(at: 6))
        let destination = try (
            ip: isIPv4 ? frame.ipv4(at: offset + 16) : frame.ipv6(at: offset + 24), mac: frame.mac(at: 0)
        )
        guard !agent.hasGuests,
            agent.fabric.transit.note(
                source: source, destination: destination, port: port, isIngress: isIngress, isOriginated: isOriginated)
        else { return }
        agent.fabric.forwarding = .inferred
        agent.fabric.transit = TransitEvidence()
    }
}

extension PortFrames {
    /// Whether an ingress sample had `pair`. Only those set these members.
    fileprivate var isFromIngress: Bool { initialTTLScore > 0 || traits.contains(.decrementedTTL) }
}

extension LLDPNeighbor {
    /// Reads the TLVs that the sampled header includes completely; nil without a port ID. Source: IEEE 802.1AB, section
    /// 8.5.
    fileprivate init?(_ frame: RawSpan, at start: Int, seen: Int64) {
        self.init(seen: seen)
        var offset = start
        while let head = try? frame.uint16(at: offset), head >> 9 != 0,
            Int(head & 0x1FF) <= frame.byteCount - offset - 2
        {
            let value = frame.extracting(offset + 2..<offset + 2 + Int(head & 0x1FF))
            let subtype = try? value.uint8(at: 0)
            offset += 2 + value.byteCount
            switch head >> 9 {
            case 1 where subtype == 4: chassisMAC = try? value.mac(at: 1)
            case 2 where subtype == 3: portMAC = try? value.mac(at: 1)
            case 2: portName = try? value.text(at: 1, count: value.byteCount - 1, limit: 64)
            case 4: portDescription = try? value.text(at: 0, count: value.byteCount, limit: 64)
            case 5: systemName = try? value.text(at: 0, count: value.byteCount)
            case 8 where managementAddress == nil:
                // Length and address family precede the address.
                let family = try? value.uint8(at: 1)
                managementAddress = family == 1 ? try? value.ipv4(at: 2) : family == 2 ? try? value.ipv6(at: 2) : nil
            default: break
            }
        }
        if portName == nil, portMAC == nil { return nil }
    }
}
