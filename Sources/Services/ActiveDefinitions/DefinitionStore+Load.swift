// Loads stored definitions and handles damaged files. Nothing is ever deleted: what cannot be used is kept beside the good
// files under another name.

package import DataFiles
package import Definitions
import Synchronization

extension DefinitionStore {
    package struct Loaded: Sendable {
        package let set: DefinitionSet
        /// Warnings for the operator: files that were moved aside, definitions that are no longer valid.
        package let messages: [String]

        package init(set: DefinitionSet, messages: [String]) {
            self.set = set
            self.messages = messages
        }
    }

    /// Number of refused definitions per file that are reported individually.
    private static let namedRefusalsMax = 10

    /// Loads the stored definitions. A damaged file is moved aside, and the others are loaded. Definitions that are no longer valid
    /// are left out, and a copy of their file is kept. Throws when a file cannot be read, or when such a copy cannot be written,
    /// since the next save would destroy the original.
    package func load(reservedMetricNames: Set<String>) throws(StoreError) -> Loaded {
        try directory.withLock { directory throws(StoreError) in
            try StagedFiles(directory: directory).recover()
            var set = DefinitionSet.empty
            var messages: [String] = []
            var mended: [DefinitionKind] = []
            for kind in DefinitionKind.allCases {
                let name = DefinitionStore.fileName(of: kind)
                switch try DefinitionStore.read(kind, from: directory) {
                case .absent: break
                case .unusable(let why):
                    let aside = try directory.moveAside(name)
                    messages.append(
                        "\(directory.path)/\(name): \(why); moved to \(aside), continuing without its definitions")
                case .document(let document, let bytes):
                    var suspect: [String] = []
                    let refused = set.restore(document, reservedMetricNames: reservedMetricNames) { suspect.append("\($0)") }
                    messages += DefinitionStore.messages(suspect: suspect, in: "\(directory.path)/\(name)")
                    guard !refused.isEmpty else { break }
                    mended.append(kind)
                    let aside = try directory.keepAside(bytes, of: name)
                    messages += DefinitionStore.messages(refused, file: "\(directory.path)/\(name)", aside: aside)
                }
            }
            for kind in mended { try save(set, kind, in: directory) }
            return Loaded(set: set, messages: messages)
        }
    }

    enum Content {
        case absent
        case document(DefinitionDocument, bytes: [UInt8])
        case unusable(String)
    }

    static func read(_ kind: DefinitionKind, from directory: DataDirectory) throws(StoreError) -> Content {
        let name = fileName(of: kind)
        let bytes: [UInt8]
        do throws(SystemError) {
            switch try directory.read(name, sizeMax: fileSizeMax) {
            case nil: return .absent
            case .notAFile?: return .unusable("not a file")
            case .tooLarge?: return .unusable("larger than \(fileSizeMax) bytes")
            case .bytes(let content)?: bytes = content
            }
        } catch {
            // Nobody knows what is in it: it may be all right.
            throw StoreError(cannot: "read the definitions in", path: "\(directory.path)/\(name)", error)
        }
        do throws(DefinitionError) {
            let document = try DefinitionDocument(text: bytes, sizeMax: fileSizeMax)
            if let stranger = document.kinds.first(where: { $0 != kind }) {
                return .unusable("contains \(stranger.member), which do not belong in this file")
            }
            return .document(document, bytes: bytes)
        } catch {
            return .unusable("is corrupt: \(error)")
        }
    }

    /// Warnings about definitions that stay active although they would be refused today.
    package static func messages(suspect: [String], in place: String) -> [String] {
        let messages = suspect.prefix(namedRefusalsMax).map { "\(place): \($0); the definition remains active" }
        let more = suspect.count - messages.count
        return more > 0 ? messages + ["\(place): \(more) similar warnings omitted"] : messages
    }

    private static func messages(_ refused: [DefinitionError], file: String, aside: String) -> [String] {
        var messages = refused.prefix(namedRefusalsMax).map { "\(file): \($0); skipped" }
        if refused.count > namedRefusalsMax {
            messages.append("\(file): \(refused.count - namedRefusalsMax) more definitions skipped")
        }
        messages.append("\(file): the original file was saved as \(aside)")
        return messages
    }
}
