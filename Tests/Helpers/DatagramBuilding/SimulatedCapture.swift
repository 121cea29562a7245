// A capture that every clone has: a minute of the simulated fabric.

import Bytes
import Capture
import Glibc
import Simulator

enum SimulatedCapture {
    static let name = "simulated"

    /// Written at its first use, into a file that ends with the process.
    static let path: String = {
        guard let file = tmpfile() else { fatalError("no temporary file for the simulated capture: errno \(errno)") }
        let path = "/proc/self/fd/\(fileno(file))"
        do { try write(to: path) } catch { fatalError("the simulated capture cannot be written: \(error)") }
        return path
    }()

    private static func write(to path: String) throws {
        var fabric = try FabricSimulator(FabricConfiguration())
        var writer = try CaptureWriter(path: path)
        for _ in 0..<60 * FabricSimulator.ticksPerSecond {
            fabric.nextTick()
            for datagram in fabric.datagrams {
                let ends = UDPEndpoints(
                    source: datagram.agent, sourcePort: 6343, destination: datagram.agent, destinationPort: 6343)
                try fabric.withPayload(of: datagram) { bytes in
                    try writer.write(
                        arrivalNanoseconds: 1_700_000_000_000_000_000 + datagram.timeNanoseconds, ends, payload: bytes)
                }
            }
        }
        try writer.finish()
    }
}
