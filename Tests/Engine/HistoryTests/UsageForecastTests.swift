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

    /// The data may begin on any day of the week.
    @Test(arguments: 0..<7, [14, 35]) func busyDaysDecide(weekday: Int, days: Int) {
        func percent(on day: Int, weekendShare: Double) -> Double {
            let isWeekend = (day + weekday) % 7 >= 5
            return (50.125 + Double(day) / 4) * (isWeekend ? weekendShare : 1)
        }
        #expect(forecast(days: days) { percent(on: $0, weekendShare: 0.6) } == 120)
        #expect(forecast(days: days) { ($0 + weekday) % 7 >= 5 ? 30 : 50 } == nil)
        #expect(forecast(days: 28) { percent(on: $0, weekendShare: 1.6) / 1.6 } == 120)
    }

    @Test func aHolidayIsLeftOut() {
        #expect(forecast { (17...19).contains($0) ? 5 : 20.5 + Double($0) } == 60)
        #expect(forecast { $0 >= 24 ? 5 : 20.5 + Double($0) } == 60)
    }

    @Test(arguments: 5...14) func aLastingDropEndsTheTrend(length: Int) {
        #expect(forecast(days: 56) { $0 >= 56 - length ? 30 : 20.5 + Double($0) } == nil)
    }

    @Test func noTrend() {
        #expect(forecast(days: 13) { 20 + Double($0) } == nil)
        #expect(forecast { $0 % 7 < 2 ? 20 : 60 } == nil)
        #expect(forecast { $0 < 14 ? 20 : 50 } == nil)
        #expect(forecast { 20 + Double($0) / 100 } == nil)
        #expect(forecast { 60 - Double($0) } == nil)
    }
}
