// Compares the messages that the receiver got with the expectations. It uses no code of the detector.

struct Finding {
    enum Kind: String, CaseIterable {
        case falsePage = "false pages"
        case wrongBlame = "wrong blame"
        case missed
        case duplicate = "duplicates"
        case earlyResolved = "early resolved"
        case late = "late pages"
        case notEscalated = "not escalated"
        case neverResolved = "never resolved after repair"
        case wrongJob = "wrong job reports"
    }

    let kind: Kind
    let text: String
}

struct Judge {
    private struct Page {
        let first: Message
        var critical: Double?, resolved: Double?
        /// Indices of the expectations that it is about.
        var causes: [Int] = []
        /// When updates named further causes.
        var updates: [Int: Double] = [:]
    }

    let expectations: [Expectation]
    private(set) var findings: [Finding] = []
    /// Seconds from the start of each detectable fault to its page.
    private(set) var timesToPage: [(seconds: Double, expectation: Expectation)] = []
    /// Whether a deadline of something that has not happened yet is still ahead.
    private(set) var isWaiting = false
    var firstMessages: [Message] { pages.map(\.first) }
    var pageCount: Int { pages.count }

    private let fabric: Fabric
    private var pages: [Page] = []

    /// - Parameter trueTime: converts a time of Weir's clock, as of a true time.
    init(
        _ scenario: Scenario, lostPolls: [LostPoll], messages: [Message], until end: Double,
        trueTime: (Double, _ asOf: Double) -> Double
    ) {
        fabric = scenario.fabric
        expectations = Expectations(scenario, lostPolls: lostPolls).all
        for message in messages { follow(message, claimedStart: trueTime(message.start, message.time)) }
        for index in expectations.indices where !expectations[index].isAmbiguous { check(index, until: end) }
        checkCommonCauses()
    }

    private mutating func report(_ kind: Finding.Kind, _ text: String) {
        findings.append(Finding(kind: kind, text: text))
    }

    /// Like PagerDuty: a `firing` is a new page unless its ID is open.
    private mutating func follow(_ message: Message, claimedStart: Double) {
        let previous = pages.lastIndex { $0.first.id == message.id }
        if let previous, pages[previous].resolved == nil {
            if !message.isFiring { pages[previous].resolved = message.time }
            if message.severity == "critical" { pages[previous].critical = pages[previous].critical ?? message.time }
            if message.isFiring { follow(update: message, of: previous) }
        } else if message.isFiring {
            var page = Page(first: message, critical: message.severity == "critical" ? message.time : nil)
            page.causes = causes(of: message, claimedStart: claimedStart)
            pages.append(page)
        } else if previous == nil {
            report(.missed, "only the resolution arrived: \(message)")
        }
    }

    /// An update notifies of a further fault only if it names it, and if that fault began together with the first.
    private mutating func follow(update: Message, of page: Int) {
        let first = pages[page].causes.map { expectations[$0] }
        for (index, fault) in expectations.enumerated() where !pages[page].causes.contains(index) {
            let isNamed =
                fault.names.contains(update.name) && update.conditions.map(place).contains(where: fault.places.contains)
            // By their polls, two faults can seem closer by an interval than they are.
            let isSimultaneous = first.contains { abs($0.start - fault.start) <= 2.5 * fabric.longestInterval }
            let switches = first.flatMap(\.places).map(\.node)
            let isRelated = update.name == "switch_silent" || fault.places.contains { switches.contains($0.node) }
            guard isNamed, isSimultaneous, isRelated, fault.start <= update.time else { continue }
            pages[page].causes.append(index)
            pages[page].updates[index] = update.time
        }
    }

    /// The host ports of a line card are one page, unless polls were lost or late.
    private mutating func checkCommonCauses() {
        let ports = expectations.indices.filter {
            expectations[$0].names == ["link_down"] && expectations[$0].places.count == 1
                && expectations[$0].isUndisturbed
        }
        let cards = Dictionary(grouping: ports) { [Int(expectations[$0].start), expectations[$0].places[0].node] }
        for card in cards.values where pages.count(where: { $0.causes.contains(where: card.contains) }) > 1 {
            report(.duplicate, "several pages for the line card of \(expectations[card[0]].title)")
        }
    }

    /// The titles of the faults that a page or its update has named.
    var notified: Set<String> { Set(pages.flatMap(\.causes).map { expectations[$0].title }) }

    private func place(_ condition: Message.Condition) -> Expectation.Place {
        .init(
            node: fabric.switches.indices.first { fabric.address(of: $0) == condition.agent },
            ifIndex: condition.ifIndex)
    }

    /// The first condition says what a page is about. The others count if they are further causes of the same kind.
    private mutating func causes(of message: Message, claimedStart: Double) -> [Int] {
        let current = expectations.indices.filter { index in
            let expectation = expectations[index]
            return expectation.start <= message.time
                && claimedStart <= expectation.end + 3 * fabric.longestInterval + 60
        }
        func cause(at place: Expectation.Place) -> Int? {
            func distance(_ index: Int) -> Double {
                max(0, expectations[index].start - claimedStart, claimedStart - expectations[index].end)
            }
            return current.filter {
                expectations[$0].names.contains(message.name) && expectations[$0].places.contains(place)
            }
            .min { distance($0) < distance($1) }
        }
        let places = message.conditions.filter { $0.hasDirection == message.conditions[0].hasDirection }.map(place)
        guard let headline = places.first else {
            report(.falsePage, "no location: \(message)")
            return []
        }
        if let node = headline.node, message.name == "switch_silent",
            message.conditions[0].node != fabric.switches[node].name
        {
            report(.wrongBlame, "without the switch's name: \(message)")
        }
        if cause(at: headline) != nil { return Array(Set(places.compactMap(cause))).sorted() }
        let congesting = current.filter {
            Expectations.congestion.contains(message.name) && expectations[$0].effects.contains(headline)
        }
        if congesting.contains(where: { !expectations[$0].isDetectable }) { return [] }
        if let index = congesting.first {
            report(.duplicate, "an effect of \(expectations[index].title): \(message)")
        } else {
            let isDuringFault = current.contains {
                expectations[$0].end + 3 * fabric.longestInterval + 20 >= message.time
            }
            report(isDuringFault ? .wrongBlame : .falsePage, "\(message)")
        }
        return []
    }

    private mutating func check(_ index: Int, until end: Double) {
        let expectation = expectations[index]
        let own = pages.filter { $0.causes.contains(index) }
        let title = expectation.title
        for page in own.dropFirst() { report(.duplicate, "\(title): \(page.first)") }
        for page in own {
            if let resolved = page.resolved {
                if resolved < expectation.end { report(.earlyResolved, "\(title): resolved at \(Int(resolved))") }
                continue
            }
            // A page about several causes lasts as long as any of them.
            let deadline =
                page.causes.map { expectations[$0].isAmbiguous ? .infinity : expectations[$0].resolveDeadline }.max()
                ?? 0
            if isOver(deadline, at: end) { report(.neverResolved, "\(title): due at \(Int(deadline))") }
        }
        guard expectation.isDetectable else { return }
        guard let page = own.first else {
            // Wait a little longer, to tell a late page from none.
            if isOver(expectation.pageDeadline + 120, at: end) {
                report(.missed, "\(title): due at \(Int(expectation.pageDeadline))")
            }
            return
        }
        let paged = page.updates[index] ?? page.first.time
        timesToPage.append((paged - expectation.start, expectation))
        if paged > expectation.pageDeadline {
            report(.late, "\(title): due at \(Int(expectation.pageDeadline)), paged at \(Int(paged))")
        }
        if page.critical ?? .infinity > expectation.criticalDeadline, isOver(expectation.criticalDeadline, at: end) {
            report(.notEscalated, "\(title): due at \(Int(expectation.criticalDeadline))")
        }
    }

    private mutating func isOver(_ deadline: Double, at time: Double) -> Bool {
        if deadline.isFinite, deadline >= time { isWaiting = true }
        return deadline < time
    }
}
