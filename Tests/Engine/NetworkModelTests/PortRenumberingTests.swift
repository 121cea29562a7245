// A port is followed through several numberings, in which it may move and be renamed.

import AgentCoverage
import AgentRecords
import Testing

@Suite struct PortRenumberingTests {
    private static let removed: UInt32 = PortRenumbering.removedFlag

    /// The last ifIndex of each port of the first numbering.
    /// - Parameter numberings: each letter is the name of a port, beginning at ifIndex 1.
    private func follow(_ numberings: String...) throws -> [UInt32] {
        let names: [InterfaceNames] = numberings.map { letters in
            InterfaceNames(ordered: letters.enumerated().map { (key: UInt32($0 + 1), value: String($1)) })
        }
        let changes: [PortRenumbering?] = zip(names, names.dropFirst()).map { PortRenumbering(from: $0, to: $1) }
        let steps: PortRenumbering = try #require(PortRenumbering(composing: changes))
        let all = PortRenumbering(from: names[0], to: names[names.count - 1], through: steps)
        return names[0].entries.map { all?[$0.key] ?? $0.key }
    }

    @Test func aRenamedPortIsFollowed() throws {
        #expect(try follow("abc", "bac", "bxc") == [2, 1, 3])
        #expect(try follow("abc", "xbc", "bxc") == [2, 1, 3])
        #expect(try follow("abc", "bac", "yxc") == [2, 1, 3])
        #expect(try follow("abc", "bac", "bax") == [2, 1, 3])
    }

    @Test func aPortThatLosesItsNameDuringARenumberingIsRemoved() throws {
        #expect(try follow("abc", "bxc", "bxy") == [1 | Self.removed, 1, 3])
    }

    @Test func aNameTakesPrecedence() throws {
        // The second numbering was recorded when only some ports had been polled.
        #expect(try follow("abcd", "bacc", "badc") == [2, 1, 4, 3])
        // The name a returns at the ifIndex to which b has moved.
        #expect(try follow("abc", "cxb", "cxa") == [3, 2 | Self.removed, 1])
    }
}
