// `weir simulate --gpu`: its configuration, and the ground truth that it prints.

internal import Bytes
internal import Settings
internal import Simulator

extension GPUConfiguration {
    init(_ settings: Settings) throws {
        self.init()
        let standard = FabricConfiguration()
        let unsupported: KeyValuePairs<String, Bool> = [
            "spines": settings.spines != standard.spines, "elephants": settings.elephants != standard.elephants,
            "mice": settings.mice != standard.micePerSecond, "attack": settings.attack != nil,
            "lag": settings.lag != standard.lagMembers,
            "optics": settings.optics, "overlay": settings.overlay,
        ]
        for (name, isSet) in unsupported where isSet { throw CommandError("gpu and \(name) are mutually exclusive") }
        leavesPerRail = settings.leaves
        hostsPerLeaf = settings.hosts
        samplingRate = settings.rate
        rails = settings.gpuRails
        pollingIntervalSeconds = settings.polling
        seed = UInt64(settings.seed)
        hasTimestamps = settings.gpuTimestamps
        hasHostAgents = settings.gpuHostAgents
        reversesPFC = settings.gpuPFCReversed
        if !settings.gpuJobs.isEmpty {
            jobs = try settings.gpuJobs.map { text in
                do { return try GPUJobPlan(text) } catch { throw CommandError("--gpu-jobs \(text): \(error)") }
            }
        }
        faults = try settings.fault.map { text in
            do { return try GPUFault(text) } catch { throw CommandError("--fault \(text): \(error)") }
        }
    }
}

extension GPUSimulator {
    func truthText(epochMilliseconds: Int64) -> String {
        func times(_ seconds: Range<Int>) -> String {
            """
            begin=\(epochMilliseconds + Int64(seconds.lowerBound) * 1000) \
            end=\(epochMilliseconds + Int64(seconds.upperBound) * 1000)
            """
        }
        func rounded(_ value: Double?) -> String { value.map { "\(Double(Int($0 * 1000 + 0.5)) / 1000)" } ?? "none" }
        var text = ""
        for job in jobTruth() {
            text +=
                """
                job name=\(job.name) pattern=\(job.pattern.rawValue) \(times(job.seconds)) \
                stepSeconds=\(rounded(job.stepSeconds))
                """
            text += " bitsPerSecond=\(Int(job.bitsPerSecond)) storageBitsPerSecond=\(Int(job.storageBitsPerSecond))"
            text +=
                """
                 ecnPercent=\(rounded(job.ecnPercent)) nics=\(job.addresses.count) \
                hosts=\(job.hosts.joined(separator: ","))\n
                """
        }
        for fault in faultTruth() {
            text += "fault kind=\(fault.kind.rawValue) \(times(fault.seconds)) job=\(fault.job ?? "none")"
            text += " stepSeconds=\(rounded(fault.stepSeconds))"
            if let host = fault.host { text += " host=\(host)" }
            if let port = fault.ports.first {
                text += " node=\(port.node) agent=\(port.agent) port=\(port.name) ifindex=\(port.ifIndex)"
                text += " ports=" + fault.ports.map { "\($0.node):\($0.name)" }.joined(separator: ",")
            }
            text += "\n"
        }
        return text
    }
}
