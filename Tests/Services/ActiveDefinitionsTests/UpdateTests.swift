import ActiveDefinitions
import Definitions
import JSON
import Testing

@Suite struct UpdateTests {
    @Test func concurrentUpdatesSeeEachOther() async throws {
        let fixture = try await Plant()
        let flow = try Definition(.flow, json: RelaxedJSON.parse(Array("{value:'bytes'}".utf8), sizeMax: 100))
        try await withThrowingDiscardingTaskGroup { group in
            for _ in 0..<20 {
                group.addTask { try await fixture.service.update { .put(name: "flow\($0.version)", flow) } }
            }
        }
        #expect(fixture.service.active.names(of: .flow).count == 20)
    }
}
