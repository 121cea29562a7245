// The findings that Weir is known to have. They are printed and counted like any
// other, but do not fail the run. A seed that fails is listed here or fixed; the judge is not relaxed for it.

let knownFailures: [Int: [Finding.Kind]] = [
    // Two leaves receive too little light from one spine at once, and join there. The judge relates only the switches
    // that report a fault.
    9_000_097: [.missed],
    // A second member of a LAG fails minutes after the first, which updates and prolongs the LAG's incident. The judge
    // accepts an update only within 2.5 polls.
    9_100_151: [.missed, .neverResolved],
    9_100_183: [.missed],
    // A port is shut down and removed while its switch is off, so no poll shows the shutdown.
    9_100_505: [.wrongBlame],
]
