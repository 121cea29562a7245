// The findings that Weir is known to have. They are printed and counted like any
// other, but do not fail the run. A seed that fails is listed here or fixed; the judge is not relaxed for it.

let knownFailures: [Int: [Finding.Kind]] = [
    // A port is shut down and removed while its switch is off, so no poll shows the shutdown.
    9_100_505: [.wrongBlame],
    // Weir restarts around the removal of a port that was shut down, and pages for the other end.
    9_200_009: [.wrongBlame],
    9_201_228: [.wrongBlame],
    9_300_105: [.wrongBlame],
    // Congestion pages 2 to 4 seconds late.
    9_200_633: [.late],
    9_200_667: [.late],
    9_200_721: [.late],
    // A LAG member is enabled while its peer has just lost power, and pages 4 seconds before that switch.
    9_200_730: [.wrongBlame],
    // With polls every minute, an incident is still open 440 seconds after its switch has returned.
    // The cause is unknown.
    9_201_524: [.neverResolved],
]

let knownCampusFailures: [Int: [Finding.Kind]] = [:]
