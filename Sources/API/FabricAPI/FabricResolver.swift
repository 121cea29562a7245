// Resolves the interval of a request to the fabric as it was then: its links, and the incidents at its ports.

package import AlertService
internal import APISupport
internal import FabricHealth
internal import Facts
internal import HTTPRouter
package import Monitors
internal import QueryDistribution
package import TrafficQueries

package struct FabricResolver: Sendable {
    private let labels: LabelMonitor
    private let alerts: AlertService
    private let traffic: TrafficService

    package init(labels: LabelMonitor, alerts: AlertService, traffic: TrafficService) {
        self.labels = labels
        self.alerts = alerts
        self.traffic = traffic
    }

    /// The survey with the links at the time of the parameter `to`.
    func survey(of report: FabricReport, for request: RouteRequest) async throws -> FabricSurvey {
        guard request.text("to") != nil else { return report.survey }
        let interval: Range<Int64> = try request.interval(now: traffic.now, default: 1)
        let past: LabelMonitor.Past = await labels.past(during: interval)
        return report.survey(during: interval, formerLinks: past.network?.formerLinks ?? [:])
    }

    func portCheck(_ report: FabricReport, _ survey: FabricSurvey, for request: RouteRequest) async throws -> PortCheck
    {
        let interval: Range<Int64> = try request.interval(now: traffic.now, default: 60)
        var check = PortCheck(traffic.reader(for: request), report, survey, in: interval)
        check.known = await alerts.incidents(in: check.incidentInterval)
        return check
    }
}
