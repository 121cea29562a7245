// Every kind in the table, with the example from its schema: a new kind is tested without a change here.

import ClusterStore
import Definitions
import Foundation
import JSON
import Logging
import NetworkTopology
import Testing

@testable import ActiveDefinitions
@testable import ClusterLeadership

@Suite struct DefinitionKindTests {
    private func example(of kind: DefinitionKind) throws -> Definition {
        let schema = try RelaxedJSON.parse(Array(kind.schema.utf8), sizeMax: 1 << 20)
        return try Definition(kind, json: #require(schema.object?["example"]))
    }

    private func set(with kind: DefinitionKind, by script: String? = nil) throws -> DefinitionSet {
        try DefinitionSet.empty.applying(
            DefinitionChange.put(name: kind.example, example(of: kind)).by(script), reservedMetricNames: [])
    }

    private func leader(of scratch: Scratch) async throws -> (
        store: ClusterDefinitions, loaded: DefinitionStore.Loaded?
    ) {
        let logger = Logger(label: "test")
        let files = ReservingStore(try FileStore(directory: scratch.path), logger: logger)
        let store = ClusterDefinitions(store: files, logger: logger)
        return (store, try await store.loadKept(reservedMetricNames: []))
    }

    @Test func namesAreUnique() {
        let kinds = DefinitionKind.allCases
        for names in [kinds.map(\.name), kinds.map(\.member), kinds.map(\.path)] {
            #expect(Set(names).count == kinds.count)
        }
    }

    @Test func emptyDocumentHasOnlyTheBasicKinds() {
        let members = DefinitionSet.empty.document().object?.members.map(\.name)
        #expect(members == ["version", "flows", "thresholds", "groups", "maps", "topology"])
    }

    @Test(arguments: DefinitionKind.allCases)
    func changeAffectsOnlyItsKind(kind: DefinitionKind) throws {
        let set = try set(with: kind)
        let definition = try example(of: kind)
        #expect(definition.kind == kind && set.definition(of: kind, name: kind.example) == definition)
        #expect(DefinitionKind.allCases.filter { !set.isSame(as: .empty, in: $0) } == [kind])
        #expect(set.count(of: kind) == 1 && set.changedNames(of: kind, since: .empty) == [kind.example])
        #expect(try set.applying(.put(name: kind.example, definition), reservedMetricNames: []).version == set.version)
        #expect(try set.applying(.delete(kind, name: kind.example), reservedMetricNames: []) == .empty)
    }

    @Test(arguments: DefinitionKind.allCases)
    func roundTripThroughFile(kind: DefinitionKind) throws {
        let scratch = try Scratch()
        let set = try set(with: kind)
        try DefinitionStore(directory: scratch.path).save(set, kinds: [kind])
        #expect(scratch.names == ["\(kind.member).json"])
        let loaded = try load(scratch.path)
        #expect(loaded.set == set && loaded.set.version == set.version && loaded.messages.isEmpty)
    }

    @Test(arguments: DefinitionKind.allCases)
    func roundTripThroughClusterStore(kind: DefinitionKind) async throws {
        let scratch = try Scratch()
        let set = try set(with: kind, by: "script")
        try await leader(of: scratch).store.keep(set, kinds: [kind])
        let successor = try await leader(of: scratch)
        let loaded = try #require(successor.loaded)
        #expect(loaded.set == set && loaded.set.version == set.version && loaded.messages.isEmpty)
        #expect(loaded.set.scripts(owning: kind, name: kind.example) == (kind.canBelongToScripts ? ["script"] : []))
    }

    @Test(arguments: DefinitionKind.allCases)
    func nodesReceiveOnlyTheirCategory(kind: DefinitionKind) throws {
        let set = try set(with: kind)
        let sections = DefinitionSections(set)
        for (text, category) in [
            (sections.workerDocument, DefinitionCategory.analytics), (sections.forwardingDocument, .forwarding),
        ] {
            let received = try definitions(String(decoding: text, as: UTF8.self))
            #expect(received == (kind.category == category ? set : .empty))
        }
        // Secrets stay on the coordinators.
        #expect(kind.secrets.isEmpty || ![.analytics, .forwarding].contains(kind.category))
    }

    @Test func aTopologyIsReusedOnlyWhileItIsTheSame() throws {
        func sections(node: String, version: Int = 1) throws -> DefinitionSections {
            var set = try definitions(#"{maps:{a:{x:['}']},topology:{x:['\\"']}},topology:{nodes:{'\#(node)':{}}}}"#)
            set.continueVersions(after: 0, topology: UInt64(version))
            return DefinitionSections(set)
        }
        var received = ReceivedDefinitions()
        // A restored store may have another topology of the same version.
        for sent in try [sections(node: "}},a"), sections(node: "}},b"), sections(node: "}},b", version: 2)] {
            for text in [sent.workerDocument, sent.documentWithTopologyVersion, sent.workerDocument] {
                let set = try received.read(text, reservedMetricNames: [])
                #expect(set == sent.set && set.topology.version == sent.set.topology.version)
            }
        }
        let unknown = try sections(node: "c", version: 3).documentWithTopologyVersion
        #expect(throws: DefinitionError.self) { try received.read(unknown, reservedMetricNames: []) }
        #expect(try received.read(DefinitionSections(.empty).workerDocument, reservedMetricNames: []) == .empty)
    }

    @Test(arguments: [
        (DefinitionKind.neighbor, "{address:'198.51.100.1',as:65000,password:'s3cret'}", #""password":"hidden","#),
        (
            .notification, "{url:'https://example.com/s3cret',key:'s3cret'}",
            #""attacks":true,"url":"hidden; definitions version 1"}"#
        ),
    ])
    func secretsAreOnlyStored(kind: DefinitionKind, body: String, audited: String) throws {
        let scratch = try Scratch()
        let set = try definitions("{\(kind.member):{x:\(body)}}")
        let file = "\(kind.member).json"
        let entry = set.audited(kind, name: "x").text(indent: 0)
        #expect(entry.contains(audited) && !entry.contains("s3cret"))
        #expect(!set.json(of: kind).text(indent: 0).contains("s3cret"))
        try DefinitionStore(directory: scratch.path).save(set, kinds: [kind])
        #expect(try load(scratch.path).set == set)
        #expect(try scratch.text(file).contains("s3cret"))
        #expect(
            try FileManager.default.attributesOfItem(atPath: scratch.path + "/" + file)[.posixPermissions] as? Int
                == 0o600)
    }
}
