// Crashes at every step, and files damaged by bad disks or by editors.

import ActiveDefinitions
import Bytes
import DataFiles
import Definitions
import Foundation
import JSON
import SeededRandom
import Testing

@Suite struct DamageTests {
    /// A directory with definitions of every kind.
    private func full() throws -> Scratch {
        let scratch = try Scratch()
        try DefinitionStore(directory: scratch.path).save(definitions(everything), kinds: DefinitionKind.allCases)
        return scratch
    }

    /// A crash leaves a temporary file that is empty, cut anywhere, or complete but not yet renamed.
    @Test func crashesWhileWritingChangeNothing() throws {
        let scratch = try full()
        let set = try definitions(everything)
        let next = set.document(kinds: [.flow]).bytes(indent: 1)
        for length in 0...next.count {
            try scratch.write("flows.json.new", String(decoding: next.prefix(length), as: UTF8.self))
            let store = try DefinitionStore(directory: scratch.path)
            let loaded = try store.load(reservedMetricNames: [])
            #expect(loaded.set == set && loaded.messages.isEmpty)
            if length % 50 == 0 {
                try store.save(set, kinds: [.flow])
                #expect(!scratch.names.contains("flows.json.new"))
            }
        }
    }

    /// A stored definition is kept, even if a later version would refuse it.
    @Test func whatWouldBeRefusedTodayStays() throws {
        let scratch = try Scratch()
        let kept = [
            ("flows", "{\"typo\":{\"keys\":\"ipsorce\",\"value\":\"bytes\",\"filter\":\"vlan=x\"}}", 2),
            ("topology", "{\"node\":{}}", 1),
        ]
        for (member, content, _) in kept { try scratch.write("\(member).json", "{\"version\":7,\"\(member)\":\(content)}") }
        let before = try kept.map { try scratch.text("\($0.0).json") }
        let loaded = try load(scratch.path)
        #expect(loaded.set.json(of: .flow, name: "typo")?.object?["keys"] == .string("ipsorce") && loaded.set.version == 7)
        #expect(loaded.set.topology.json.text(indent: 0).contains("\"node\":{}"))
        #expect(loaded.messages.count == 3 && loaded.messages.allSatisfy { $0.hasSuffix("the definition remains active") })
        #expect(loaded.messages.first?.contains("flow \"typo\": keys, character 0: unknown flow key 'ipsorce'") == true)
        #expect(try kept.map { try scratch.text("\($0.0).json") } == before, "nothing is written")
        let file = try DefineFile(path: scratch.path + "/flows.json", reservedMetricNames: [])
        #expect(file.set.names(of: .flow) == ["typo"] && file.messages.count == 2)
    }

    static let damages: [(String, String)] = [
        ("", "is corrupt: line 1, column 1: expected a value"),
        (
            "{\"flows\":{\"tcp\":{\"val",
            "is corrupt: line 1, column 18: expected a closing quote for the string that starts here"
        ),
        ("\u{0}\u{0}\u{0}\u{0}", "is corrupt: line 1, column 1: expected UTF-8 text; save the file or request body as UTF-8"),
        ("{flows:[]}", "is corrupt: flows: expected an object keyed by name, found an array"),
        (
            "[]",
            "is corrupt: expected an object with flows, thresholds, groups, maps, topology, neighbors, routes, rules, sources, "
                + "nextHops, protection, baseline, notifications, forwarding, tenants, mutes, labels, names, found an array"
        ),
        ("{version:'x',flows:{}}", "is corrupt: version: expected an integer from 0 to 2^53; the member is optional"),
        (
            "{other:1}",
            "is corrupt: other: unknown member; valid members: flows, thresholds, groups, maps, topology, neighbors, routes, rules, sources, "
                + "nextHops, protection, baseline, notifications, forwarding, tenants, mutes, labels, names"
        ),
        ("{flows:{},maps:{}}", "contains maps, which do not belong in this file"),
    ]

    @Test(arguments: damages.indices)
    func aDamagedFileIsMovedAsideAndTheRestLoads(index: Int) throws {
        let (text, why) = DamageTests.damages[index]
        let scratch = try full()
        try scratch.write("flows.json", text)
        var loaded = try load(scratch.path)
        #expect(
            loaded.messages == [
                "\(scratch.path)/flows.json: \(why); moved to flows.json.damaged-1, continuing without its definitions"
            ])
        #expect(loaded.set.flows.isEmpty)
        for kind in DefinitionKind.allCases where kind != .flow { #expect(loaded.set.count(of: kind) == 1) }
        #expect(try scratch.text("flows.json.damaged-1") == text)
        #expect(!scratch.names.contains("flows.json"))
        // Damage is reported once; the next damaged file gets the next number.
        loaded = try load(scratch.path)
        #expect(loaded.messages.isEmpty)
        try scratch.write("flows.json", "again")
        #expect(try load(scratch.path).messages.first?.contains("moved to flows.json.damaged-2,") == true)
        #expect(try scratch.text("flows.json.damaged-1") == text)
        #expect(try scratch.text("flows.json.damaged-2") == "again")
    }

    @Test func everyFileMayBeDamaged() throws {
        let scratch = try full()
        for kind in DefinitionKind.allCases { try scratch.write(kind.member + ".json", "{") }
        let loaded = try load(scratch.path)
        #expect(loaded.set == .empty && loaded.messages.count == DefinitionKind.allCases.count)
        #expect(scratch.names == DefinitionKind.allCases.map { "\($0.member).json.damaged-1" }.sorted())
    }

    @Test func freeNumbersAreFound() throws {
        let scratch = try Scratch()
        for number in [1, 2, 4] { try scratch.write("maps.json.damaged-\(number)", "old \(number)") }
        try scratch.write("maps.json", "!")
        #expect(try load(scratch.path).messages.count == 1)
        #expect(try scratch.text("maps.json.damaged-3") == "!")
        for number in [1, 2, 4] { #expect(try scratch.text("maps.json.damaged-\(number)") == "old \(number)") }
    }

    @Test func directoriesAndPipesAreNoFiles() throws {
        let scratch = try full()
        try FileManager.default.removeItem(atPath: scratch.path + "/flows.json")
        try FileManager.default.createDirectory(
            atPath: scratch.path + "/flows.json", withIntermediateDirectories: false)
        try FileManager.default.removeItem(atPath: scratch.path + "/maps.json")
        #expect(mkfifo(scratch.path + "/maps.json", 0o644) == 0)
        let loaded = try load(scratch.path)
        #expect(loaded.messages.count == 2 && loaded.messages.allSatisfy { $0.contains("not a file; moved to ") })
        #expect(loaded.set.thresholds.count == 1)
        #expect(scratch.names.contains("flows.json.damaged-1") && scratch.names.contains("maps.json.damaged-1"))
    }

    /// A file that cannot be read, for instance on a volume that is not mounted yet, is not treated as damaged.
    @Test func whatCannotBeReadIsNoDamage() throws {
        let scratch = try full()
        try FileManager.default.removeItem(atPath: scratch.path + "/flows.json")
        try FileManager.default.createSymbolicLink(atPath: scratch.path + "/flows.json", withDestinationPath: "nowhere")
        let before = scratch.names
        #expect(
            failure { _ = try load(scratch.path) }
                == StoreError(.notFound, "cannot read the definitions in \(scratch.path)/flows.json: No such file or directory"))
        #expect(scratch.names == before)
    }

    @Test func whatIsNoLongerPossibleIsLeftOutAndKeptAside() throws {
        let scratch = try full()
        let text = "{version:9,flows:{load_one:{value:'bytes'},good:{value:'bytes'},bad:{}}}"
        try scratch.write("flows.json", text)
        var loaded = try load(scratch.path)
        let path = scratch.path + "/flows.json"
        #expect(
            loaded.messages == [
                "\(path): flow \"load_one\": \"load_one\" is the name of a counter metric; choose another name for the flow; skipped",
                "\(path): flow \"bad\": value: missing; expected the value to measure, such as \"bytes\" or \"frames\"; skipped",
                "\(path): the original file was saved as flows.json.damaged-1",
            ])
        #expect(loaded.set.names(of: .flow) == ["good"] && loaded.set.version == 9)
        #expect(loaded.set.count(of: .map) == 1)
        #expect(try scratch.text("flows.json.damaged-1") == text)
        loaded = try load(scratch.path)
        #expect(loaded.messages.isEmpty && loaded.set.names(of: .flow) == ["good"] && loaded.set.version == 9)
    }

    @Test func manyRefusalsAreCounted() throws {
        let scratch = try Scratch()
        try scratch.write("flows.json", "{flows:{\((0..<50).map { "f\($0):{}" }.joined(separator: ","))}}")
        let messages = try load(scratch.path).messages
        #expect(messages.count == 12)
        #expect(messages[10] == "\(scratch.path)/flows.json: 40 more definitions skipped")
    }

    @Test func randomDamageNeverTrapsNorLoses() throws {
        let seed = UInt64.random(in: 0...UInt64.max)
        var random = SeededGenerator(seed: seed)
        let good = try definitions(everything).document(kinds: [.topology]).bytes(indent: 1)
        for _ in 0..<300 {
            let scratch = try Scratch()
            var bytes = Array(good.prefix(Int.random(in: 0...good.count, using: &random)))
            for _ in 0..<Int.random(in: 0...3, using: &random) where !bytes.isEmpty {
                bytes[Int.random(in: 0..<bytes.count, using: &random)] = UInt8.random(in: 0...255, using: &random)
            }
            try Data(bytes).write(to: URL(fileURLWithPath: scratch.path + "/topology.json"))
            let loaded = try load(scratch.path)
            if !loaded.messages.isEmpty {
                // A file whose damage is uncertain stays in place.
                let name = scratch.names.contains("topology.json.damaged-1") ? "topology.json.damaged-1" : "topology.json"
                let kept = try Data(contentsOf: URL(fileURLWithPath: scratch.path + "/" + name))
                #expect(Array(kept) == bytes, "seed \(seed)")
            }
        }
    }
}
