// A tenant's filters, and the datagrams that are rebuilt from the samples that they select.

import Bytes
import Definitions
import JSON
import SFlow

@testable import DatagramForwarding

/// The first line is the tenant's definition, the rest a datagram.
func fuzzTenant(_ input: [UInt8]) {
    let text = Array(input.prefix { $0 != UInt8(ascii: "\n") })
    let datagram = Array(input.dropFirst(text.count + 1))
    var warnings: [DefinitionWarning] = []
    guard let json = try? RelaxedJSON.parse(text, sizeMax: 1 << 20),
        let tenant = try? TenantDefinition(json: json, &warnings)
    else {
        return
    }
    check((try? TenantDefinition(json: tenant.json, &warnings)) == tenant, "a stored tenant is read unchanged")

    let filter = TenantFilter(tenant, known: [], corePorts: [])
    guard let original = read(datagram.span.bytes) else { return }
    let selected = original.samples.filter { filter.selects($0, of: original.header.agent) }
    guard !selected.isEmpty, !TenantEncoder.isLooping(original.header) else { return }
    let encoder = TenantEncoder(nodeID: 1)
    encoder.add(selected, of: datagram.span.bytes, original.header)
    let bytes = encoder.list.bytes
    guard let rebuilt = read(bytes.span.bytes) else { return check(false, "a tenant gets a valid datagram") }
    check(rebuilt.header.agent == original.header.agent, "it has the same agent")
    check(rebuilt.samples.map(\.source) == selected.map(\.source), "it has the selected samples")
    check(
        rebuilt.samples.allSatisfy { filter.selects($0, of: rebuilt.header.agent) }, "it has nothing of other tenants")
}

private func read(_ datagram: RawSpan) -> (header: DatagramHeader, samples: [SampleSummary])? {
    guard let header = try? DatagramHeader(datagram, udpSource: IPAddress(v4: 1)) else { return nil }
    var reader = SampleReader()
    reader.read(datagram, header)
    return (header, reader.samples)
}
