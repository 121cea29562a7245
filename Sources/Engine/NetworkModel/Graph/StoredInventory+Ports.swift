// What the record of a switch takes over from the polls of its ports.

internal import ShardEngine

extension StoredInventory.Switch {
    mutating func describe(_ device: DeviceState, at now: Int64) {
        hostName = device.hostName ?? hostName
        if device.node != nil || device.hostName != nil { node = device.node }
        for index in device.ports.indices where device.ports[index].counters.status == .up {
            let ifIndex = device.ports[index].ifIndex
            let lag = device.ports[index].aggregation?.ifIndex
            if !retiredPorts.isEmpty { retiredPorts.remove(ifIndex) }
            guard lag != ifIndex, lag != nil || !lagOfMember.isEmpty, lag != lagOfMember[ifIndex] else { continue }
            // The LAG record of a port that misses its polls expires before its status does.
            guard lag != nil || now - device.ports[index].counters.polled <= pollingInterval else { continue }
            if lag == nil || lagOfMember.count < StoredInventory.portsMax { lagOfMember[ifIndex] = lag }
        }
        if !device.isHost { noteUsedPorts(of: device) }
        noteSampling(of: device)
    }

    /// Sampling that stops later is part of the coverage.
    private mutating func noteSampling(of device: DeviceState) {
        guard let hasSamples = device.facts?.hasPacketSamples else { return }
        if let since = unsampled?.lowerBound {
            if hasSamples, unsampled?.upperBound == .max { unsampled = since..<max(since, device.lastArrival) }
        } else if hasSamples {
            unsampled = 0..<0
        } else if device.hasPolledAllPorts {
            unsampled = device.firstArrival..<Int64.max
        }
    }

    private mutating func noteUsedPorts(of device: DeviceState) {
        if usedPorts.count > device.ports.count, device.hasPolledAllPorts {
            usedPorts = usedPorts.filter { device.index(ofPort: $0) != nil }
        }
        for index in device.ports.indices {
            let ifIndex = device.ports[index].ifIndex
            let poll = device.ports[index].counters
            if poll.status == .disabled, usedPorts.contains(ifIndex), disabledPorts.count < StoredInventory.portsMax {
                disabledPorts[ifIndex] = poll.statusSince
            } else if poll.status == .up || poll.status == .down, !disabledPorts.isEmpty {
                disabledPorts[ifIndex] = nil
            }
            // Only real changes touch the set, which is shared with the stored record.
            if !usedPorts.contains(ifIndex) {
                if poll.status == .up, usedPorts.count < StoredInventory.portsMax { usedPorts.insert(ifIndex) }
            } else if poll.status == .disabled
                || poll.status == .down && poll.polled - poll.statusSince > StoredInventory.edgeLifetime
            {
                usedPorts.remove(ifIndex)
            }
        }
    }
}
