// Names and labels in Prometheus' text format.

import Queries
import Testing

@Suite struct PrometheusTextTests {
    @Test(arguments: [
        ("ifinoctets", "ifinoctets"), ("app-load", "app_load"), ("a.b c:d", "a_b_c_d"), ("9lives", "_9lives"), ("", ""),
        ("é", "__"), ("A_9", "A_9"),
    ])
    func name(text: String, expected: String) { #expect(PrometheusText.name(text) == expected) }

    @Test func labels() {
        #expect(PrometheusText.labels([]) == "")
        #expect(PrometheusText.labels([("a", "b"), ("c", "")]) == "a=\"b\",c=\"\"")
        #expect(PrometheusText.labels([("x", "\\ \" \n \t é")]) == "x=\"\\\\ \\\" \\n \t é\"")
        #expect(PrometheusText.labels([("x", "\r\n")]) == "x=\"\r\\n\"", "one Character, two scalars")
    }

    @Test func guests() {
        #expect(GuestLabels("k8s_POD_web-1_default_0a1b_0") == nil, "a sandbox runs nothing")
        let pod = GuestLabels("k8s_nginx_web-1_default_0a1b_0")?.labels ?? []
        #expect(
            pod.map(\.0) == ["k8s_name", "k8s_namespace"], "not vir_host: the pod's identifier changes at each restart")
        #expect(pod.map(\.1) == ["web-1", "default"])
        let task = GuestLabels("web.1.\(String(repeating: "x", count: 25))")?.labels ?? []
        #expect(task.map(\.0) == ["swarm_name"] && task.first?.1 == "web")
        #expect(GuestLabels("vm1")?.labels.map(\.0) == ["vir_host"])
    }
}
