// Only a steady rise gives a forecast.

import Testing

@testable import Billing
@testable import History

@Suite struct UsageForecastTests {
    /// The day on which a port reaches 80 %.
    private func forecast(days: Int = 28, percent: (_ day: Int) -> Double) -> Double? {
        let day = 24 * PortHour.length
        let steps = (0..<days).map {
            UsageFigures(input: .init(p95: 1e7 * percent($0), utilization: percent($0)), coverage: 1)
        }
        let time = UsageRow(figures: [UsageFigures()] + steps).forecast(in: 0..<Int64(days) * day, step: day)
        return time.map { (Double($0) / Double(day)).rounded() }
    }

    @Test func trends() {
        #expect(forecast { 20.5 + Double($0) } == 60)
        #expect(forecast { 70 + Double($0) } == 28)
    }

    @Test func noTrend() {
        #expect(forecast(days: 13) { 20 + Double($0) } == nil)
        #expect(forecast { $0 % 7 < 2 ? 20 : 60 } == nil)
        #expect(forecast { $0 < 14 ? 20 : 50 } == nil)
        #expect(forecast { 20 + Double($0) / 100 } == nil)
        #expect(forecast { 60 - Double($0) } == nil)
    }
}
