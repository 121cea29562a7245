// The description at the start of a backup.

internal import DataFiles
internal import JSON

package struct BackupManifest: Equatable, Sendable {
    package struct Cluster: Equatable, Sendable {
        package let shardCount: Int
        package let replicas: Int

        package init(shardCount: Int, replicas: Int) {
            self.shardCount = shardCount
            self.replicas = replicas
        }
    }

    package let release: String
    /// In the form of RFC 3339.
    package let created: String
    /// nil for a single server.
    package let cluster: Cluster?
    /// The names of the workers that have one. That of a single server is empty.
    package let histories: [String]
    package let includesSamples: Bool
    /// For users, such as "from … to …"; nil if nothing has been recorded.
    package let usagePeriod: String?
    /// For users: the usage that it is known to lack.
    package var gap: String?
    /// The files of generated credentials that it has.
    package var credentials: [String] = []

    package init(
        release: String, created: String, cluster: Cluster?, histories: [String], includesSamples: Bool,
        usagePeriod: String?
    ) {
        self.usagePeriod = usagePeriod
        self.release = release
        self.created = created
        self.cluster = cluster
        self.histories = histories
        self.includesSamples = includesSamples
    }

    package var summary: String {
        let source: String = cluster == nil ? "a server" : "a cluster"
        let usage: String = usagePeriod.map { "usage \($0)" } ?? "no usage"
        let contents: String = usage + (includesSamples ? " and samples" : " and no samples")
        let workers: String = cluster == nil ? "" : ", of \(histories.joined(separator: ", "))"
        let history: String = histories.isEmpty ? "without a history" : "with \(contents)\(workers)"
        return "\(source) at \(created), \(history)" + (gap.map { ", although \($0)" } ?? "")
    }

    var bytes: [UInt8] {
        var object: JSONObject = JSONObject()
        object.set("formatVersion", .number(Double(FormatVersion.current)))
        object.set("release", .string(release))
        object.set("created", .string(created))
        object.set("histories", .array(histories.map(JSONValue.string)))
        object.set("samples", .bool(includesSamples))
        if let usagePeriod { object.set("usage", .string(usagePeriod)) }
        if let gap { object.set("gap", .string(gap)) }
        object.set("credentials", .array(credentials.map(JSONValue.string)))
        if let cluster {
            object.set("shards", .number(Double(cluster.shardCount)))
            object.set("replicas", .number(Double(cluster.replicas)))
        }
        return JSONValue.object(object).bytes(indent: 0)
    }

    init(bytes: [UInt8]) throws {
        let object: JSONObject = (try? RelaxedJSON.parse(bytes, sizeMax: bytes.count))?.object ?? JSONObject()
        func invalid(_ member: String) -> BackupError { BackupError("the backup's manifest has no valid \(member)") }
        func number(_ member: String, in range: ClosedRange<Int>) throws -> Int {
            guard case .number(let value)? = object[member], let integer = Int(exactly: value), range ~= integer else {
                throw invalid(member)
            }
            return integer
        }
        func text(_ value: JSONValue?, _ member: String) throws -> String {
            guard case .string(let text)? = value, text.utf8.count <= 512, text.utf8.allSatisfy({ $0 >= 0x20 }) else {
                throw invalid(member)
            }
            return text
        }
        try FormatVersion.check(Array("\(try number("formatVersion", in: 1...Int.max))".utf8), of: "the backup")
        release = try text(object["release"], "release")
        created = try text(object["created"], "created")
        guard case .array(let names)? = object["histories"] else { throw invalid("histories") }
        histories = try names.map { try text($0, "histories") }
        includesSamples = object["samples"] == .bool(true)
        usagePeriod = try object["usage"].map { try text($0, "usage") }
        gap = try object["gap"].map { try text($0, "gap") }
        if case .array(let listed)? = object["credentials"] {
            credentials = DataFileNames.credentials.filter { listed.contains(.string($0)) }
        }
        cluster = try object["shards"].map { _ in
            Cluster(shardCount: try number("shards", in: 1...65_536), replicas: try number("replicas", in: 1...2))
        }
        guard cluster != nil || histories.count <= 1 else { throw invalid("histories") }
    }
}
