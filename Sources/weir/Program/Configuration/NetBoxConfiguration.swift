// The settings of the NetBox import, as its client needs them.

internal import NetBox
internal import Secrets
internal import Settings

/// nil without `--netbox`. Throws if the token or the certificates cannot be read.
func netBoxClient(_ settings: Settings) throws -> NetBoxClient? {
    guard let url = settings.netbox else { return nil }
    @Sendable func readToken() throws -> String? {
        try settings.netboxTokenFile.map {
            try token(at: $0, "NetBox token", advice: "copy the complete API token from NetBox").text
        }
    }
    _ = try readToken()
    return try NetBoxClient(url: url, authoritiesFile: settings.netboxCAFile, token: readToken)
}
