import ActiveDefinitions
import Definitions
import JSON
import Testing

@Suite struct UpdateTests {
    @Test func concurrentUpdatesSeeEachOther() async throws {
        let service = try await Plant().service
        let flow = try Definition(.flow, json: .object(JSONObject(["value": .string("bytes")])))
        try await withThrowingDiscardingTaskGroup { group in
            for _ in 0..<20 {
                group.addTask { try await service.update { .put(name: "flow\($0.version)", flow) } }
            }
        }
        #expect(service.active.names(of: .flow).count == 20)
    }
}
