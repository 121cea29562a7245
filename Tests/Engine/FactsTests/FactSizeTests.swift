// Prints the size of a year of facts. Devices have separate series, so a sample of them is scaled up.

import Bytes
import Definitions
import Facts
import History
import Labels
import SeededRandom
import Testing
import Wire

@Test func sizeOfAYearOfFacts() {
    let (deviceCount, portCount, day): (UInt32, UInt32, Int64) = (2, 100, 86_400_000_000_000)
    var random = SeededGenerator(seed: 1)
    var recorder = FactRecorder()
    func description() -> String { "CUST: customer-\(Int.random(in: 0..<100_000, using: &random))" }

    for number in 1...deviceCount {
        var device = LabeledDevice(agent: IPAddress(v4: number), names: ["leaf\(number)"])
        for port in 1...portCount {
            device.ports[port, default: .init()].names = ["Ethernet\(port)"]
            device.ports[port]?.labels = ["kind": "host"]
            device.ports[port]?.description = description()
        }
        for days in 20_000..<Int64(20_365) {
            device.ports[.random(in: 1...portCount, using: &random)]?.description = description()
            recorder.record(ObservedDevice(device), at: days * day + .random(in: 0..<day, using: &random))
        }
    }
    let page = FactPage(recorder.log.wireBytes, isJournal: false)
    #expect(page.contents == recorder.log.wireBytes)
    let megabytes = [recorder.log.byteCount, page.byteCount].map { $0 / Int(deviceCount * portCount) }
    print("A year of a million ports, 1 % changing each day: \(megabytes[0]) MB in memory, \(megabytes[1]) MB stored")
}
