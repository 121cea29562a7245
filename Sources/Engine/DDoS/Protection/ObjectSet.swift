// A hash table of objects that contain their own keys. Unlike with a dictionary, the caller supplies the hash, so one
// serves several tables and prefetching, and nothing is hashed again when the table grows or shrinks.

internal import Bytes

/// Its order is arbitrary. Hashes must be seeded, because senders choose the keys.
struct ObjectSet<Object: AnyObject>: Sequence {
    fileprivate struct Slot {
        var hash = 0
        var object: Object?
    }

    struct Iterator: IteratorProtocol {
        fileprivate let slots: [Slot]
        fileprivate var index = 0

        mutating func next() -> Object? {
            while index < slots.count {
                ObjectSet.prefetchObject(after: index, in: slots)
                index += 1
                if let object = slots[index - 1].object { return object }
            }
            return nil
        }
    }

    /// Linear probing. Their number is 0 or a power of two, and at most three quarters are used.
    private var slots: [Slot] = []
    private(set) var count = 0

    /// Unit: slots. Visiting so many takes longer than a cache miss.
    private static var prefetchDistance: Int { 16 }
    /// The part of a track or a series that a clean-up reads.
    private static var prefetchedBytes: Int { 384 }

    var isEmpty: Bool { count == 0 }

    func makeIterator() -> Iterator { Iterator(slots: slots) }

    /// The result is valid until the object is removed.
    @inline(always)
    func find(_ hash: Int, where matches: (Object) -> Bool = { _ in true }) -> Uncounted<Object>? {
        guard count > 0 else { return nil }
        var index = hash & (slots.count - 1)
        while let object = slots[index].object.map(Uncounted.init) {
            if slots[index].hash == hash, object.with(matches) { return object }
            index = (index + 1) & (slots.count - 1)
        }
        return nil
    }

    /// The set must not have an object with the same key.
    mutating func insert(_ object: Object, hash: Int) {
        count += 1
        if 4 * count > 3 * slots.count { rebuild() }
        store(Slot(hash: hash, object: object))
    }

    mutating func removeAll(where isObsolete: (Object) -> Bool) {
        let before = count
        for index in slots.indices {
            Self.prefetchObject(after: index, in: slots)
            guard slots[index].object.map(isObsolete) == true else { continue }
            slots[index].object = nil
            count -= 1
        }
        if count != before { rebuild() }
    }

    /// Before a loop over all objects, which itself prefetches only the later ones.
    func prefetchFirstObjects() {
        for index in 0..<Swift.min(Self.prefetchDistance, slots.count) { Self.prefetchObject(at: index, in: slots) }
    }

    /// For loops over all objects, which are not in the cache.
    @inline(always)
    private static func prefetchObject(after index: Int, in slots: [Slot]) {
        if index + prefetchDistance < slots.count { prefetchObject(at: index + prefetchDistance, in: slots) }
    }

    @inline(always)
    private static func prefetchObject(at index: Int, in slots: [Slot]) {
        slots[index].object.map(Uncounted.init)?.prefetch(byteCount: prefetchedBytes)
    }

    private mutating func rebuild() {
        var capacity = count == 0 ? 0 : 4
        while 4 * count > 3 * capacity { capacity *= 2 }
        var old = exchange(&slots, with: Array(repeating: Slot(), count: capacity))
        // Moving the references does not touch the objects, which are not in the cache.
        while let slot = old.popLast() { if slot.object != nil { store(slot) } }
    }

    @inline(always)
    private mutating func store(_ slot: consuming Slot) {
        var index = slot.hash & (slots.count - 1)
        while slots[index].object != nil { index = (index + 1) & (slots.count - 1) }
        slots[index] = slot
    }
}
