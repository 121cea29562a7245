// The catalogue of warnings. Clients depend on these codes, so a released one never changes its name or its meaning.
// deploy/docs/response-codes.md explains each of them, and a test compares that page with this list.

package enum WarningCode: String, ResponseCode {
    // The request
    case unknownParameter = "unknown_parameter"
    case ineffectiveParameter = "ineffective_parameter"
    case unknownMetric = "unknown_metric"
    case unknownDefinition = "unknown_definition"
    case unknownLabel = "unknown_label"
    case lowercaseSelector = "lowercase_selector"
    case emptySelection = "empty_selection"
    case noMatchingEndpoints = "no_matching_endpoints"
    case unknownKindsOmitted = "unknown_kinds_omitted"
    case filterOnCurrentValue = "filter_on_current_value"
    case ambiguousHost = "ambiguous_host"
    case formerName = "former_name"
    case listTruncated = "list_truncated"

    // Definitions and imports
    case suspectDefinition = "suspect_definition"
    case nameChange = "name_change"
    case bgpDisabled = "bgp_disabled"
    case emergencyStopActive = "emergency_stop_active"
    case ruleFailed = "rule_failed"
    case ruleMatchesNothing = "rule_matches_nothing"
    case ruleChangesPast = "rule_changes_past"
    case ruleEffectsIncomplete = "rule_effects_incomplete"
    case labelsPending = "labels_pending"
    case skippedEntries = "skipped_entries"
    case unmatchedPorts = "unmatched_ports"
    case portsUnchecked = "ports_unchecked"
    case sharedWorkloadAddress = "shared_workload_address"

    // Missing data
    case lostSamples = "lost_samples"
    case missingShards = "missing_shards"
    case gaps
    case nothingRecorded = "nothing_recorded"
    case silentAgent = "silent_agent"
    case unreadData = "unread_data"
    case missingPayload = "missing_payload"
    case missingPorts = "missing_ports"
    case missingDatabase = "missing_database"
    case missingWorkerDatabase = "missing_worker_database"
    case missingFacts = "missing_facts"
    case currentFacts = "current_facts"
    case missingIncidents = "missing_incidents"
    case missingLocations = "missing_locations"
    case unknownThresholdState = "unknown_threshold_state"
    case prometheusIncomplete = "prometheus_incomplete"
    case staleRoutes = "stale_routes"

    // Sampling
    case unsampledSwitches = "unsampled_switches"
    case lateSampling = "late_sampling"
    case unsampledPorts = "unsampled_ports"
    case unsampledInput = "unsampled_input"
    case unsampledOutput = "unsampled_output"
    case samplingMismatch = "sampling_mismatch"
    case missingOutputs = "missing_outputs"
    case unobservedExit = "unobserved_exit"
    case nothingFound = "nothing_found"

    // Resolution and limits
    case stepTooFine = "step_too_fine"
    case coarseSteps = "coarse_steps"
    case summaries
    case proratedSummary = "prorated_summary"
    case omittedFlows = "omitted_flows"
    case downsampled
    case downsampledCounts = "downsampled_counts"
    case selectedByVolume = "selected_by_volume"
    case truncated
    case intervalShortened = "interval_shortened"

    // Counting each packet once
    case unknownRoles = "unknown_roles"
    case repeatedPackets = "repeated_packets"
    case translatedPackets = "translated_packets"
    case onlyRepeats = "only_repeats"
    case defaultTooHigh = "default_too_high"
    case roughRows = "rough_rows"
    case overlappingRows = "overlapping_rows"
    case sharedAddress = "shared_address"
    case topologyRequired = "topology_required"
    case partialTopology = "partial_topology"
    case lagOverlap = "lag_overlap"
    case forwardingLoop = "forwarding_loop"

    // Usage
    case missingPercentiles = "missing_percentiles"
    case incompleteSum = "incomplete_sum"
    case lowCounterCoverage = "low_counter_coverage"
    case lowVolumeCoverage = "low_volume_coverage"
    case lowPercentileCoverage = "low_percentile_coverage"
    case impossibleRate = "impossible_rate"
    case beyondSpeed = "beyond_speed"
    case unknownLAGMembers = "unknown_lag_members"
    case approximateHour = "approximate_hour"
    case lostDatagrams = "lost_datagrams"
    case similarLabelValue = "similar_label_value"

    // The server
    case unpromotedCopy = "unpromoted_copy"
    case mitigationSuspended = "mitigation_suspended"
    case unprotectedSecrets = "unprotected_secrets"
    case certificateExpiry = "certificate_expiry"

    package var parameterNames: [String] {
        switch self {
        case .unknownParameter, .ineffectiveParameter, .ambiguousHost: ["parameter"]
        case .unknownMetric, .unknownLabel, .lowercaseSelector, .filterOnCurrentValue, .formerName: ["name"]
        case .unknownDefinition: ["kind", "name"]
        case .listTruncated: ["limit"]
        case .suspectDefinition: ["member"]
        case .ruleFailed, .ruleMatchesNothing: ["rule"]
        case .ruleChangesPast: ["rule", "label"]
        case .unmatchedPorts: ["node", "port"]
        case .lostSamples, .lowCounterCoverage, .lowVolumeCoverage, .lowPercentileCoverage: ["share"]
        case .gaps: ["count"]
        case .missingDatabase: ["database"]
        case .missingWorkerDatabase: ["database", "worker"]
        case .missingLocations: ["incident"]
        case .unknownThresholdState: ["threshold"]
        case .staleRoutes: ["neighbor"]
        case .unsampledSwitches, .lateSampling, .missingOutputs: ["agent"]
        case .unsampledPorts, .unsampledInput, .unsampledOutput, .unobservedExit: ["port"]
        case .nothingFound, .omittedFlows: ["totalMax"]
        case .stepTooFine: ["resolutionMs"]
        case .coarseSteps, .summaries: ["period"]
        case .downsampled: ["oneIn"]
        case .sharedAddress: ["address"]
        case .topologyRequired: ["flow"]
        case .incompleteSum: ["found", "listed"]
        default: []
        }
    }
}
