// The limits of the logs of events and flow records.

internal import EventLogs
internal import Settings

extension Settings {
    var eventRetention: Retention { Retention(count: self.eventsMax, bytes: self.eventsMemory, defaultBytes: 8 << 20) }
    var flowRetention: Retention { Retention(count: self.flowsMax, bytes: self.flowsMemory, defaultBytes: 32 << 20) }
}

extension Retention {
    /// A number that the user has set is not cut short by the default memory.
    fileprivate init(count: Int?, bytes: Int?, defaultBytes: Int) {
        self.init(countMax: count ?? .max, bytesMax: bytes ?? (count == nil ? defaultBytes : .max))
    }
}
