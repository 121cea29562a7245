// What an ingest node states in each message to a worker. Messages are numbered and processed in order, so a worker
// that has processed one has all that it covers. Times are arrivals, in nanoseconds since the Unix epoch.

package struct ForwardProgress: Hashable, Sendable {
    /// The first arrival since the ingest node has adopted the map under which it last had datagrams.
    package var trafficSince: Int64 = 0
    /// Nothing that arrived from this time on was dropped for this worker, or forwarded before it was in the map.
    package var deliveredSince: Int64 = 0
    /// The same, and nothing was downsampled either.
    package var completeSince: Int64 = 0
    /// Just after the latest arrival of any datagram, for any worker; 0 before the first one.
    package var until: Int64 = 0

    package init() {}
}
