// The format version of a data directory.

import ActiveDefinitions
import DataFiles
import Definitions
import Testing

struct FormatVersionTests {
    @Test func aDirectoryWithoutAVersionOpensAndGetsOne() throws {
        let scratch = try Scratch()
        try scratch.write("flows.json", "{flows:{tcp:{value:'bytes'}}}")
        for _ in 0..<2 {
            #expect(try load(scratch.path).set.names(of: .flow) == ["tcp"])
            #expect(try scratch.text(FormatVersion.name) == "\(FormatVersion.current)\n")
        }
    }

    @Test(arguments: ["\(FormatVersion.current + 1)\n", "", "0", "-1", "1 2", "1.5", "99999999999999999999"])
    func aNewerOrUnreadableVersionIsRefused(text: String) throws {
        let scratch = try Scratch()
        try scratch.write(FormatVersion.name, text)
        try scratch.write("flows.json", "a later form")
        let error = try #require(failure { _ = try load(scratch.path) })
        #expect(error.reason == .unusable)
        #expect(error.message.hasPrefix("the directory \(scratch.path) has "))
        #expect(scratch.names == ["flows.json"])
        #expect(try scratch.text(FormatVersion.name) == text)
    }

    @Test func aVersionThatCannotBeWrittenDoesNotPreventTheStart() throws {
        let scratch = try Scratch()
        _ = try DataDirectory(path: "\(scratch.path)/\(FormatVersion.name).new")
        #expect(try load(scratch.path).messages.isEmpty)
        #expect(FileIdentity(path: "\(scratch.path)/\(FormatVersion.name)") == nil)
    }
}
