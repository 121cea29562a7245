// The names of ports at each time, for the rows and series of the history.

package import Bytes
package import Labels

extension FactRecorder {
    /// By the ifIndex of each time: the port's own names, beginning with the one that its agent reports.
    package func portNames(of agent: IPAddress) -> [UInt32: Dated<[String]>] {
        DeviceHistory(agent, log[agent]).portNames
    }
}
