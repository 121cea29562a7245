// One connection with a neighbour, from the first message to the last (RFC 4271 section 8, without the parts that make
// connections). Bytes and times come in; bytes to send and facts go out.

internal import Bytes

/// The local parameters of a session.
struct SessionTerms: Equatable, Sendable {
    var localASN: UInt32
    var routerID: UInt32
    /// nil accepts any.
    var peerASN: UInt32?
    /// Unit: seconds.
    var holdTime: UInt16
    var families: Set<Family>
    /// Whether the neighbour may announce several routes to a prefix.
    var acceptsAddPath = false
    /// The graceful restart time. Unit: seconds; 0 for not at all.
    var restartTime: UInt16
    var isRestarting: Bool
}

struct Session {
    enum Phase: Equatable {
        /// The neighbour's OPEN is awaited.
        case openSent
        /// Its first keepalive is.
        case openConfirm
        case established
        case closed(Reason)
    }

    /// Why a session has ended.
    enum Reason: Equatable {
        case sent(Notification, detail: String?)
        case received(Notification)
    }

    let terms: SessionTerms
    private(set) var phase = Phase.openSent
    /// The neighbour's OPEN.
    private(set) var peer: OpenMessage?
    /// Bytes to send; the sender clears them.
    var output: [UInt8]
    /// Families for which the neighbour has sent ROUTE-REFRESH.
    var refreshes: Set<Family> = []
    private(set) var announcedCount = 0
    private(set) var withdrawnCount = 0
    /// Why an UPDATE was treated as a withdrawal; the reporter clears it.
    var fault: String?
    /// Whether the prefixes that the neighbour announces are wanted.
    private(set) var keepsRoutes = false
    /// The received changes; the Adj-RIB-In clears them.
    var changes: [RouteChange] = []
    var endedFamilies: Set<Family> = []

    private var framer = MessageFramer()
    /// Unit: seconds, on a clock that is never set.
    private var lastReceived: Double
    private var lastSent: Double
    /// RFC 4271 section 8.2.2: a large one until the neighbour has named its own.
    private static let openHoldTime = 240.0

    init(_ terms: SessionTerms, now: Double) {
        self.terms = terms
        lastReceived = now
        lastSent = now
        var open = OpenMessage(
            asn: terms.localASN, holdTime: terms.holdTime, identifier: terms.routerID, families: terms.families)
        if terms.restartTime > 0 {
            open.restart = .init(isRestarting: terms.isRestarting, time: terms.restartTime, families: terms.families)
        }
        if terms.acceptsAddPath { open.pathTakingFamilies = terms.families.filter { !$0.isFlowSpec } }
        output = open.encoded()
    }

    /// The negotiated families.
    var families: Set<Family> { terms.families.intersection(peer?.families ?? []) }
    var capabilities: PeerCapabilities {
        PeerCapabilities(
            localASN: terms.localASN, isInternal: peer?.asn == terms.localASN,
            hasFourOctetNumbers: peer?.hasFourOctetNumbers ?? true)
    }
    /// The shorter of both; 0 for no limit. Unit: seconds.
    private var holdTime: Double { Double(min(terms.holdTime, peer?.holdTime ?? 0)) }
    var isClosed: Bool { if case .closed = phase { true } else { false } }

    /// - Parameter again: whether those of before are wanted, too: the neighbour is asked for them (RFC 2918).
    mutating func keepRoutes(_ isWanted: Bool, again: Bool) {
        keepsRoutes = isWanted
        guard isWanted, again, phase == .established, peer?.hasRouteRefresh == true else { return }
        for family in Family.allCases where !family.isFlowSpec && families.contains(family) {
            output += Message.encoded(.routeRefresh, [0, UInt8(family.addressFamily), 0, family.subsequent])
        }
    }

    mutating func receive(_ bytes: some Sequence<UInt8>, now: Double) {
        guard !isClosed else { return }
        framer.append(bytes)
        do throws(Notification) {
            while !isClosed, let frame = try framer.next() {
                lastReceived = now
                try take(frame)
            }
        } catch {
            close(error)
        }
    }

    /// Sends what is due, and ends a session whose neighbour is silent.
    mutating func tick(now: Double) {
        guard !isClosed else { return }
        let silence = now - lastReceived
        let limit = phase == .openSent ? Session.openHoldTime : holdTime
        if limit > 0, silence >= limit { return close(.holdTimerExpired) }
        if phase != .openSent, holdTime > 0, now - lastSent >= holdTime / 3 { output += Message.keepalive }
        if !output.isEmpty { lastSent = now }
    }

    /// Sends a NOTIFICATION and closes the session.
    mutating func close(_ notification: Notification, detail: String? = nil) {
        guard !isClosed else { return }
        output += Message.encoded(notification)
        phase = .closed(.sent(notification, detail: detail))
    }

    // MARK: Messages

    private mutating func take(_ frame: MessageFramer.Frame) throws(Notification) {
        switch (phase, frame.kind) {
        case (_, .notification):
            phase = .closed(.received(Notification(frame.body[0], frame.body[1], Array(frame.body.dropFirst(2)))))
        case (.openSent, .open): try take(try OpenMessage(body: frame.body))
        case (.openConfirm, .keepalive): phase = .established
        case (.established, .keepalive): break
        case (.established, .update): try takeUpdate(frame.body)
        case (.established, .routeRefresh):
            // RFC 7313 adds kinds of this message. Without an agreement on them, only the plain one counts.
            let family = Family(
                addressFamily: UInt16(frame.body[0]) << 8 | UInt16(frame.body[1]), subsequent: frame.body[3])
            if let family, families.contains(family) { refreshes.insert(family) }
        case (.openSent, _): throw .unexpectedMessage(in: 1)
        case (.openConfirm, _): throw .unexpectedMessage(in: 2)
        case (.established, _): throw .unexpectedMessage(in: 3)
        case (.closed, _): break
        }
    }

    private mutating func take(_ open: OpenMessage) throws(Notification) {
        if let expected = terms.peerASN, open.asn != expected {
            return close(.badPeerAS, detail: "bad peer AS: received AS \(open.asn), expected AS \(expected)")
        }
        guard open.asn != 0 else { throw .badPeerAS }
        // RFC 6286 section 2.2
        guard open.identifier != 0, open.identifier != terms.routerID || open.asn != terms.localASN else {
            throw .badIdentifier
        }
        guard open.holdTime == 0 || open.holdTime >= 3 else { throw .badHoldTime }
        peer = open
        output += Message.keepalive
        phase = .openConfirm
    }

    private mutating func takeUpdate(_ body: [UInt8]) throws(Notification) {
        let update = try ReceivedUpdate(
            body: body,
            .init(
                families: families,
                pathFamilies: terms.acceptsAddPath
                    ? families.filter { !$0.isFlowSpec }.intersection(peer?.pathSendingFamilies ?? []) : [],
                isInternal: capabilities.isInternal, hasFourOctetNumbers: capabilities.hasFourOctetNumbers,
                keepsRoutes: keepsRoutes))
        announcedCount += update.announcedCount
        withdrawnCount += update.withdrawnCount
        if let fault = update.fault { self.fault = fault }
        if let family = update.endedFamily { endedFamilies.insert(family) }
        if !update.change.withdrawn.isEmpty || !update.change.announced.isEmpty { changes.append(update.change) }
    }
}
