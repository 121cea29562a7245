// GPU jobs for Prometheus. Their label is `gpu_job`, because Prometheus sets `job` itself.

internal import APISupport
internal import FabricHealth
internal import GPUJobs
package import GPUMonitoring
internal import History
package import HTTPRouter
internal import Queries
package import TrafficQueries

package enum JobMetricsRoute {
    package static func route(_ monitor: GPUJobMonitor, _ traffic: TrafficService) -> Route {
        Route(
            .get, "/prometheus/jobs/txt", needs: .read, group: "Prometheus", summary: "GPU jobs",
            details:
                """
                The jobs of `/jobs/json` that have not ended. Rates are means of the last five minutes; unknown \
                values are omitted.
                """,
            answer: .text(example: #"sflow_job_step_seconds{gpu_job="llm-7b"} 4.2"#)
        ) { request in
            let header = PrometheusText.family(
                "sflow_jobs_known", help: "0 while the history cannot be read.", type: "gauge")
            do {
                let report = try await monitor.current(reportingTo: request.completeness)
                let pauses = try await monitor.pauses(of: report.jobs, in: report, traffic.queries(for: request))
                return .text(header + "sflow_jobs_known 1\n" + text(report, pauses))
            } catch is HistoryError {
                return .text(header + "sflow_jobs_known 0\n")
            }
        }
    }

    private static func text(_ report: JobReport, _ pauses: PauseRates) -> String {
        let jobs = report.jobs.filter { $0.status != .ended }
        var text = PrometheusText.family("sflow_jobs", help: "GPU jobs by status.", type: "gauge")
        for status in GPUJob.Status.allCases {
            text += "sflow_jobs{status=\"\(status.rawValue)\"} \(report.jobs.count { $0.status == status })\n"
        }
        text += PrometheusText.family(
            "sflow_jobs_truncated", help: "1 if jobs or their samples are missing because of a limit.", type: "gauge")
        text += "sflow_jobs_truncated \(report.isTruncated ? 1 : 0)\n"
        text += PrometheusText.family(
            "sflow_jobs_downsampling", help: "The analysis reads 1 in this many samples.", type: "gauge")
        text += "sflow_jobs_downsampling \(report.oneIn)\n"
        text += PrometheusText.family("sflow_job_status", help: "1 for the status of each job.", type: "gauge")
        for job in jobs {
            let source = job.isWorkload ? "workload" : "inferred"
            text +=
                "sflow_job_status{\(PrometheusText.labels([("gpu_job", job.id), ("source", source), ("status", job.status.rawValue)]))} 1\n"
        }
        func gauge(_ name: String, _ help: String, _ value: (GPUJob) -> Double?) {
            text += PrometheusText.family("sflow_job_\(name)", help: help, type: "gauge")
            for job in jobs {
                if let value = value(job), value.isFinite {
                    text += "sflow_job_\(name){\(PrometheusText.labels([("gpu_job", job.id)]))} \(value)\n"
                }
            }
        }
        gauge("nics", "NICs that exchange data.") { Double($0.nicCount) }
        gauge("bytes_per_second", "RDMA traffic within the job.") { $0.traffic.bitsPerSecond.map { $0 / 8 } }
        gauge("storage_bytes_per_second", "RDMA traffic with other addresses.") {
            $0.traffic.storageBitsPerSecond.map { $0 / 8 }
        }
        gauge("step_seconds", "The training step.") { $0.status == .stalled ? nil : $0.stepSeconds }
        gauge("baseline_step_seconds", "The step with which it is compared.", \.baselineSeconds)
        gauge("ecn_ratio", "The share of data packets with an ECN mark.") { $0.traffic.ecnPercent.map { $0 / 100 } }
        gauge("cnp_per_second", "Congestion notification packets.", \.traffic.cnpPerSecond)
        gauge("pfc_frames_per_second", "PFC frames on its paths, which other jobs may share.") { job in
            // A frame between two switches is counted where it is received.
            let rates = job.pathPorts(in: report.survey).flatMap {
                [pauses[$0]?.received, report.survey.link(at: $0) == nil ? pauses[$0]?.sent : nil]
            }
            return rates.allSatisfy { $0 == nil } ? nil : rates.reduce(0) { $0 + ($1 ?? 0) }.rounded()
        }
        gauge("gpu_utilization_ratio", "The mean load of its hosts' GPUs.") {
            report.gpus(of: $0).utilization.map { $0 / 100 }
        }
        gauge("gpu_power_watts", "The power of its hosts' GPUs.") { report.gpus(of: $0).watts }
        return text
    }
}
