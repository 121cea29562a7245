import Bytes
import Glibc
import Testing

/// Each case has its own process, because the variable is read only once.
struct InvariantTests {
    @Test func aViolationStopsTheProcessIfChecksAreEnabled() async {
        await #expect(processExitsWith: .failure) {
            setenv("CHECK_INVARIANTS", "1", 1)
            assertInvariant(false, "violated")
        }
    }

    #if !DEBUG
    @Test func aReleaseBuildIgnoresViolationsByDefault() async {
        await #expect(processExitsWith: .success) {
            unsetenv("CHECK_INVARIANTS")
            assertInvariant(false, "violated")
        }
    }
    #endif
}
