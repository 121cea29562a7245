// Settings for the NetBox import.

/// Read like the members of `SettingKeys`: `settings.netbox`.
package final class NetBoxKeys: Sendable {
    package static let shared = NetBoxKeys()

    package let netbox = SettingKey<String?>(
        "netbox", .optional(.serverAddress), default: nil, for: [.serve, .coordinator],
        help: "URL of the NetBox that supplies sites, racks, roles, tenants, cables and named prefixes")
    package let netboxTokenFile = SettingKey<String?>(
        "netbox.token.file", .optional(.file), default: nil, for: [.serve, .coordinator],
        help: "File with a NetBox API token that may view devices, interfaces and prefixes")
    package let netboxCAFile = SettingKey<String?>(
        "netbox.ca.file", .optional(.file), default: nil, for: [.serve, .coordinator],
        help: "CA certificates in PEM for NetBox; defaults to those of the system")
    /// Unit: seconds.
    package let netboxInterval = SettingKey<Int>(
        "netbox.interval", .wholeSeconds(1...604_800), default: 900, for: [.serve, .coordinator],
        help: "Pause between two reads of NetBox")
    package let netboxCables = SettingKey<Bool>(
        "netbox.cables", .boolean, default: true, for: [.serve, .coordinator],
        help: "Add NetBox's cables between switches to the topology")

    var group: SettingGroup {
        SettingGroup("NetBox", netbox, netboxTokenFile, netboxCAFile, netboxInterval, netboxCables)
    }
}
