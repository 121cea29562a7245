// Checks and records the `FormatVersion` of a cluster store.

package import Clocks
internal import DataFiles

extension ClusterStore {
    /// Throws `.unsupportedFormat` if this release must not use the store, and other faults if that is unknown.
    /// - Returns: whether the store has a version.
    @discardableResult package func checkFormat() async throws(StoreFault) -> Bool {
        let stored: StoredValue?
        do throws(StoreFault) {
            stored = try await read(FormatVersion.name)
        } catch {
            // The fault of a remote store may be that of a proxy's response.
            guard error.reason == .damaged, self is FileStore else { throw error }
            throw StoreFault(.unsupportedFormat, FormatVersion.unreadable(title, cause: error.message).message)
        }
        guard let stored else { return false }
        do throws(StoreError) {
            try FormatVersion.check(stored.bytes, of: title)
        } catch {
            throw StoreFault(.unsupportedFormat, error.message)
        }
        return true
    }

    /// Throws only `.unsupportedFormat`. A coordinator also starts without its store, and `followFormat` then checks it
    /// when it returns.
    package func checkFormatIfAvailable(time: JobClock = .machine) async throws(StoreFault) {
        do throws(StoreFault) {
            _ = try await time.limit(FormatVersion.name, to: .seconds(2)) { () throws(StoreFault) in
                try await self.checkFormat()
            }
        } catch {
            if error.reason == .unsupportedFormat { throw error }
        }
    }

    /// Records the version whenever the store has none, as after a restore, until the task is cancelled.
    /// - Returns: the fault as soon as the store has a version that this release must not use.
    package func followFormat(time: JobClock = .machine) async -> StoreFault? {
        for await _ in watch(FormatVersion.name) {
            // The watch does not repeat an update.
            while !Task.isCancelled {
                do throws(StoreFault) {
                    if try await checkFormat() { break }
                    _ = try await write(FormatVersion.name, FormatVersion.bytes, expecting: nil)
                    break
                } catch {
                    if error.reason == .unsupportedFormat { return error }
                    await time.sleep(.seconds(1))
                }
            }
        }
        return nil
    }
}
