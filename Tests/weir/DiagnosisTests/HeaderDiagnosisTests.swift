// The findings about sampled headers.

import Diagnosis
import JSON
import Testing

@Suite struct HeaderDiagnosisTests {
    @Test func eachDefectNamesItsAgentsAndTheSetting() throws {
        let text = """
            [{defect:'short',bytes:64,agents:['10.0.0.1']},{defect:'short',bytes:128,agents:['10.0.0.2']},
            {defect:'unreadable',agents:['10.0.0.3']}]
            """
        let defects = try RelaxedJSON.parse(Array(text.utf8), sizeMax: 1 << 20)
        let findings = HeaderDiagnosis.findings(defects: defects, agents: nil)
        try #require(findings.map(\.weight) == [.fault, .hint, .fault])
        #expect(findings[0].what.hasPrefix("The sampled headers of 10.0.0.1 are too short: 64 bytes"))
        #expect(findings[1].advice.hasPrefix("Raise the sFlow header size to at least 256 bytes"))
        #expect(HeaderDiagnosis.findings(defects: defects, agents: ["10.0.0.3"]) == [findings[2]])
    }
}
