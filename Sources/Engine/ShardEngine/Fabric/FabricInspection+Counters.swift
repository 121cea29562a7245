// Checks each counter record of a port for faults. Rates come from the metric tables, which have already validated
// them.

internal import AgentRecords
internal import Bytes
internal import MetricCatalogue
internal import SFlow

extension FabricInspection {
    private static let pauseFramesPerSecond = 10.0, pausedShare = 0.01
    /// Polls closer than this are ignored. Unit: nanoseconds.
    private static let intervalMin: Int64 = 100_000_000

    mutating func beginCounterSample(_ sample: CounterSample) -> Bool {
        dataSource = sample.dataSource
        agent.fabric.interfacesInSample = 0
        return true
    }

    mutating func counterRecord(_ layout: CounterLayoutID, _ body: RawSpan) {
        if layout == .interfaceCounters {
            agent.fabric.interfacesInSample &+= 1
            try? readInterface(body)
        } else if layout == .sfp {
            try? readOptics(body)
        } else if layout == .priorityFlowControl {
            readPauses()
        } else if layout == .hostAdapters, dataSource.classNumber == 2 {
            try? readAdapters(body)
        }
    }

    var source: Int? { dataSource.isInterface ? agent.source(ofInterface: dataSource.index) : nil }

    /// The table and the row of a data source, if this datagram has updated it.
    private func updatedRow(_ table: StructureTable.Key, source: Int) -> (table: Int, row: Int)? {
        guard let table = agent.table(table), let row = agent.tables[table].row(ofSource: source),
            agent.tables[table].rows[row].arrival == arrival
        else { return nil }
        return (table, row)
    }

    func note(
        _ kind: PortFault.Kind, _ value: Double, of reference: Double, detail: PortFault.Detail = .init(), source: Int
    ) {
        agent.fabric.counters.open(source, of: agent.sources.count, with: PortCounters())
        agent.fabric.counters[source].hasFaults = true
        agent.fabric.faults[source, default: PortFaults()].note(kind, value, of: reference, detail: detail, at: arrival)
    }

    // MARK: if_counters

    private mutating func readInterface(_ body: RawSpan) throws(OutOfBounds) {
        let ifIndex = try body.uint32(at: 0)
        let columns = InterfaceColumns.standard
        if dataSource.classNumber == 0, ifIndex != 0 { dataSource = DataSource(classNumber: 0, index: ifIndex) }
        guard let source, let (table, row) = updatedRow(columns.table, source: source) else { return }
        agent.fabric.counters.open(source, of: agent.sources.count, with: PortCounters())
        let last = agent.fabric.counters[source].last.polled
        guard arrival - last >= FabricInspection.intervalMin else { return }
        // It falls gradually, because agents also send counters out of turn when a port changes its status.
        if last > 0 {
            agent.fabric.pollingInterval = max(
                min(arrival - last, Expiry.slowRhythms.upperBound), agent.fabric.pollingInterval / 8 * 7)
        }

        func number(_ column: Int) -> Double { agent.tables[table].numbers[row, column] }
        let speed = number(columns.speed)
        let input = 8 * number(columns.input.octets)
        let output = 8 * number(columns.output.octets)
        let bits = try body.uint32(at: 20)
        let status: PortPoll.Status = bits & 2 != 0 ? .up : bits & 1 != 0 ? .down : .disabled
        let uptime = Int64(agent.uptimeMilliseconds) * 1_000_000
        let totals = try totals(body)
        let starts = agent.fabric.counters[source].starts
        if agent.fabric.counters[source].update(
            status, totals, speed: speed, input: input, output: output, uptime: uptime, at: arrival)
        {
            agent.fabric.faults[source, default: PortFaults()].noteTransition(at: arrival)
        }
        if agent.fabric.counters[source].starts != starts { agent.fabric.portsRevision = nil }
        func check(_ direction: InterfaceColumns.Direction, errors: PortFault.Kind, discards: PortFault.Kind) {
            let errorRate = number(direction.errors)
            let discardRate = number(direction.discards)
            guard errorRate > 0 || discardRate > 0 else { return }
            // The packet counters omit these packets. RFC 2863 includes them on output, but Linux and switch ASICs do
            // not.
            let all =
                Double.maximum(0, number(direction.packets)) + Double.maximum(0, errorRate)
                + Double.maximum(0, discardRate)
            func check(_ kind: PortFault.Kind, _ rate: Double, _ limit: CounterLimits.Loss) {
                if limit.isReached(by: rate, of: all) { note(kind, rate, of: all, source: source) }
            }
            check(errors, errorRate, CounterLimits.errors)
            check(discards, discardRate, CounterLimits.discards)
            if discards == .inputDiscards { agent.fabric.signs.note(inputDiscards: discardRate, of: all, at: arrival) }
        }
        check(columns.input, errors: .inputErrors, discards: .inputDiscards)
        check(columns.output, errors: .outputErrors, discards: .outputDiscards)
        let floodRate = Double.maximum(0, number(columns.broadcasts)) + Double.maximum(0, number(columns.multicasts))
        if last > 0 { noteSigns(floodedPackets: floodRate * Double(arrival - last) / 1e9, source: source) }
        let load = status == .up ? Double.maximum(input, output) / speed : .nan
        let correction = agent.fabric.counters[source].correction(forLoad: load)
        if CounterLimits.saturation.contains(correction * input / speed) {
            note(.inputSaturation, correction * input, of: speed, source: source)
        }
        if CounterLimits.saturation.contains(correction * output / speed) {
            note(.outputSaturation, correction * output, of: speed, source: source)
        }
        if agent.fabric.counters[source].hasFaults { expireFaults(source: source, isDown: status == .down) }
    }

    private func noteSigns(floodedPackets: Double, source: Int) {
        agent.fabric.signs.note(floodedPackets: floodedPackets, at: arrival)
        guard source < agent.fabric.frames.count, agent.fabric.frames[source].receivesRoutedPackets else { return }
        // The collectives of GPU jobs surge in both directions all the time.
        guard !agent.fabric.frames[source].traits.contains(.rdma) else { return }
        let poll = agent.fabric.counters[source].last
        agent.fabric.signs.note(routedPort: poll, at: arrival)
    }

    private func expireFaults(source: Int, isDown: Bool) {
        agent.fabric.faults[source]?.expire(at: arrival)
        guard let faults = agent.fabric.faults[source], faults.active.isEmpty, faults.transitions.isEmpty,
            !isDown || !agent.fabric.counters[source].last.hasChanged
        else { return }
        agent.fabric.faults[source] = nil
        agent.fabric.counters[source].hasFaults = false
    }

    /// Only unicasts: devices differ in whether they count pause frames and other link-local multicasts. nil if they
    /// are not counted.
    private func totals(_ body: RawSpan) throws(OutOfBounds) -> PortCounters.Totals? {
        let received = try body.uint32(at: 32)
        let sent = try body.uint32(at: 64)
        let receivedOctets = try body.uint64(at: 24)
        let sentOctets = try body.uint64(at: 56)
        guard received != .max, sent != .max, received != 0 || sent != 0 || receivedOctets | sentOctets == 0 else {
            return nil
        }
        // RFC 2863: ifOutUcastPkts includes packets that were not sent, and ifInUcastPkts excludes those that were not
        // delivered.
        return PortCounters.Totals(
            sentPackets: try sent &- body.uint32(at: 76) &- body.uint32(at: 80),
            receivedPackets: try received &+ body.uint32(at: 44) &+ body.uint32(at: 48) &+ body.uint32(at: 52),
            sentOctets: sentOctets, receivedOctets: receivedOctets)
    }

    // MARK: Other records

    private func readPauses() {
        let columns = PauseColumns.standard
        guard let source, let (table, row) = updatedRow(columns.table, source: source) else { return }
        func rate(_ column: Int) -> Double { Double.maximum(0, agent.tables[table].numbers[row, column]) }
        // pause_duration is in microseconds.
        let paused = min(1, rate(columns.duration) / 1e6)
        let isStorm = rate(columns.storms) > 0
        if rate(columns.received) >= FabricInspection.pauseFramesPerSecond || paused >= FabricInspection.pausedShare
            || isStorm
        {
            note(
                .pauseReceived, rate(columns.received), of: paused, detail: .init(isPauseStorm: isStorm), source: source
            )
        }
        if rate(columns.sent) >= FabricInspection.pauseFramesPerSecond {
            note(.pauseSent, rate(columns.sent), of: 0, source: source)
        }
    }

    private func readAdapters(_ body: RawSpan) throws(OutOfBounds) {
        agent.fabric.adapters.removeAll(keepingCapacity: true)
        var offset = 4
        for _ in 0..<min(Int(try body.uint32(at: 0)), FabricObservations.adaptersMax) {
            let count = try body.uint32(at: offset + 4)
            if count > 0, try body.mac(at: offset + 8).bits != 0 {
                agent.fabric.adapters.append(
                    NetworkAdapter(ifIndex: try body.uint32(at: offset), mac: try body.mac(at: offset + 8)))
            }
            offset += 8 + 8 * Int(count)
        }
    }
}

extension PortCounters {
    /// With a shorter uptime, a switch may still be booting. Unit: nanoseconds.
    private static let bootTime: Int64 = 60_000_000_000

    /// - Parameter uptime: of the agent; 0 if it reports none. Unit: nanoseconds.
    /// - Returns: whether the port went up or down.
    fileprivate mutating func update(
        _ new: PortPoll.Status, _ totals: Totals?, speed: Double, input: Double, output: Double, uptime: Int64,
        at arrival: Int64
    ) -> Bool {
        let isTransition = last.status != .unknown && (last.status == .up) != (new == .up)
        if new != last.status { (last.status, last.statusSince) = (new, arrival) }
        if isTransition { (last.hasChanged, hasFaults) = (true, true) }
        // The metric tables retain their last rates when counters begin again, as after a reboot.
        let hasFallen =
            totals?.sentOctets ?? 0 < self.totals.sentOctets && totals?.receivedOctets ?? 0 < self.totals.receivedOctets
        let countersRestarted = series.start > 0 && hasFallen
        // Operators, drivers and line cards also clear counters, but the uptime then continues.
        let mayHaveBooted = uptime - PortCounters.bootTime < arrival - last.polled
        let isStillDownAfterBoot = new == .down && last.wasReset && !isTransition
        let isDownAtBoot = new == .down && last.polled == 0 && (1..<PortCounters.bootTime).contains(uptime)
        let isReset = countersRestarted && mayHaveBooted || isStillDownAfterBoot || isDownAtBoot
        let hasRates = !countersRestarted && !isReset
        // Packets in flight are lost when a link goes down, which is not silent.
        count(new == .up ? totals : nil, at: arrival)
        (last.speed, last.previousOutputRate) = (speed > 0 ? Float(speed) : .nan, last.outputRate)
        last.wasReset = isReset
        last.inputRate = hasRates ? Float(input) : .nan
        last.outputRate = hasRates ? Float(output) : .nan
        last.polled = arrival
        return isTransition
    }
}

/// The index of a counter metric among the numbers of its row.
private func column(_ name: String) -> Int {
    guard case let number?? = MetricName(name).numbers.first else {
        preconditionFailure("BUG: \(name) is not a number in the catalogue")
    }
    return number
}

private struct InterfaceColumns {
    struct Direction {
        let octets: Int, packets: Int, errors: Int, discards: Int

        init(_ prefix: String) {
            (octets, packets) = (column(prefix + "octets"), column(prefix + "pkts"))
            (errors, discards) = (column(prefix + "errors"), column(prefix + "discards"))
        }
    }

    let table = MetricName("ifspeed").columns[0].table
    let speed = column("ifspeed"), input = Direction("ifin"), output = Direction("ifout")
    let broadcasts = column("ifinbroadcastpkts"), multicasts = column("ifinmulticastpkts")

    static let standard = InterfaceColumns()
}

private struct PauseColumns {
    let table = MetricName("pfc_requests").columns[0].table
    let sent = column("pfc_requests"), received = column("pfc_indications")
    let duration = column("pfc_pause_duration"), storms = column("pfc_storm_detected")

    static let standard = PauseColumns()
}
