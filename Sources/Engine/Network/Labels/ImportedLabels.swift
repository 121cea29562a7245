// Labels from an inventory such as NetBox, which knows devices and ports by their names.

package import Bytes

package struct ImportedLabels: Equatable, Sendable {
    package struct Device: Hashable, Sendable {
        package var name: String
        /// One of them may be its agent address.
        package var addresses: [IPAddress]
        package var labels: LabelSet
        /// By the name of the port.
        package var ports: [String: LabelSet]

        package init(name: String, addresses: [IPAddress] = [], labels: LabelSet, ports: [String: LabelSet] = [:]) {
            self.name = name
            self.addresses = addresses
            self.labels = labels
            self.ports = ports
        }
    }

    package var devices: [Device]
    package var prefixes: [AddressPrefix: LabelSet]

    package init(devices: [Device] = [], prefixes: [AddressPrefix: LabelSet] = [:]) {
        self.devices = devices
        self.prefixes = prefixes
    }
}
