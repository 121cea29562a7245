// The file given by `--define`. It is written by hand, so an error in it ends the start with a message. Probable
// mistakes are only reported, because an export may contain them. The exception is what would match more than was
// meant: an ambiguous rule, and in YAML a tag or a member without a value.

package import DataFiles
package import Definitions

/// Read once at the start, so it may be a pipe. A coordinator applies it every time it becomes the leader.
package struct DefineFile: Sendable {
    private let path: String
    private let document: DefinitionDocument
    private let reservedMetricNames: Set<String>
    /// What it defines.
    package let set: DefinitionSet
    /// Warnings for the operator.
    package let messages: [String]

    /// Throws when the file cannot be read, or is invalid regardless of the other definitions.
    package init(path: String, reservedMetricNames: Set<String>) throws(StoreError) {
        self.path = path
        self.reservedMetricNames = reservedMetricNames
        let bytes: [UInt8]
        do throws(SystemError) {
            bytes = try Descriptor.file(path: path).readAll(sizeMax: DefinitionStore.fileSizeMax)
        } catch {
            throw StoreError(cannot: "read \(path)", error)
        }
        let text: DefinitionText
        do throws(DefinitionError) { text = try DefinitionText(bytes, sizeMax: DefinitionStore.fileSizeMax) } catch {
            throw StoreError(.damaged, "\(path): \(error)")
        }
        do throws(DefinitionError) {
            var warnings: [String] = []
            document = try DefinitionDocument(json: text.json)
            for id in document.definitionIDs { try Self.rejectOmissions(of: id, in: text) }
            var suspect: [DefinitionError] = []
            var empty = DefinitionSet.empty
            // The number of definitions is checked when they are merged with others.
            empty.definitionsMax = .max
            set = try empty.applying(document, reservedMetricNames: reservedMetricNames) { suspect.append($0) }
            if let ambiguous = suspect.first(where: { $0.reason == .ambiguous }) { throw ambiguous }
            for id in document.definitionIDs {
                let ineffective = set.definition(of: id.kind, name: id.name)?.ineffectiveParts(at: DefinitionService.now)
                warnings += (ineffective ?? []).map { "\(path): \(id.locating($0))" }
            }
            messages = warnings + DefinitionStore.messages(suspect: suspect.map(\.description), in: path)
        } catch {
            throw StoreError(.damaged, "\(path): \(text.describe(error))")
        }
    }

    /// Programs that write JSON use `null` for a member that they omit.
    private static func rejectOmissions(of id: DefinitionID, in text: DefinitionText) throws(DefinitionError) {
        do throws(DefinitionError) {
            if text.isYAML { try text.rejectEmptyMembers(of: id) }
        } catch {
            throw id.locating(error)
        }
    }

    /// The given set with everything in the file applied to it.
    package func put(into set: DefinitionSet) throws(StoreError) -> DefinitionSet {
        do throws(DefinitionError) {
            return try set.applying(defineFile: document, reservedMetricNames: reservedMetricNames)
        } catch {
            throw StoreError(.damaged, "\(path): \(error)")
        }
    }
}
