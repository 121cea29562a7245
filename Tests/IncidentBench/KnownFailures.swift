// The findings that Weir is known to have among the seeds of the test suite. They are printed and counted like any
// other, but do not fail the run. A seed that fails is listed here or fixed; the judge is not relaxed for it.

let knownFailures: [Int: [Finding.Kind]] = [:]
