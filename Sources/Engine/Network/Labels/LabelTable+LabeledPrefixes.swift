// The addresses and prefixes by which `label(_:ofAddress:)` and its dated form look anything up. Two addresses that
// are in the same ones of these have the same labels at all times, so a scan evaluates only one of them.

package import Bytes

extension LabelTable {
    /// In any order, and possibly repeated.
    package func labeledPrefixes(past: PastFacts?) -> [AddressPrefix] {
        var addresses: [IPAddress] = devices.keys + hosts.addresses
        addresses += hostVLANs.keys + sharedAddresses.keys
        var networks: [AddressPrefix] = prefixes.all.map { $0.prefix }
        if let past {
            addresses += past.accessPorts.keys
            addresses += past.sharedAddresses.keys
            for label in past.labels.values {
                addresses += label.devices.keys
                networks += label.datedPrefixes
            }
        }
        return networks + addresses.compactMap { AddressPrefix($0, length: $0.isIPv6 ? 128 : 32) }
    }

    /// An estimate of their number, from the tables that can be large.
    package func labeledPrefixCount(past: PastFacts?) -> Int {
        let ofHosts: Int = hosts.count + hostVLANs.count + (past?.accessPorts.count ?? 0)
        return ofHosts + devices.count + prefixes.count
    }
}
