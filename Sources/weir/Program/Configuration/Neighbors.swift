// BGP as the settings ask for it.

internal import BGP
internal import BGPSpeaker
internal import Logging
internal import Settings

/// - Parameter deliver: takes the neighbours' tables to where samples are evaluated.
/// - Returns: nil when BGP is off.
func bgpSpeaker(
    _ settings: Settings, _ logger: Logger, deliver: @escaping @Sendable (AgentRoutes?) async -> Void = { _ in }
) -> Speaker? {
    guard settings.bgpStart else { return nil }
    return Speaker(
        Speaker.Configuration(address: settings.bgpAddress, port: settings.bgpPort), logger: logger, deliver: deliver)
}
