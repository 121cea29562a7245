// Operations on entire columns of numbers. Each is one short loop without calls, so it takes about a nanosecond per
// element. All indices are checked.

public import CPrefetch

/// Dictionary codes, row numbers or small values, one for each row.
public typealias Vector = [UInt32]

extension Array where Element: BitwiseCopyable {
    /// Unlike `map`, this compiles to a loop that checks no capacity.
    @inlinable @inline(__always)
    public init(count: Int, element: (Int) -> Element) {
        unsafe self.init(unsafeUninitializedCapacity: count) { buffer, initialized in
            for index in 0..<count { unsafe buffer.initializeElement(at: index, to: element(index)) }
            initialized = count
        }
    }

    @inlinable
    public subscript(code code: UInt32) -> Element {
        @inline(__always) get { self[Int(code)] }
    }

    /// The elements at these indices.
    @inlinable
    public func gathered(_ rows: Vector) -> [Element] {
        precondition(rows.allAre(below: count), "BUG: a row outside its column")
        if Element.self == UInt32.self, !isEmpty {
            // The types are the same.
            return unsafe unsafeBitCast(unsafeBitCast(self, to: Vector.self).clampedLookUp(rows), to: [Element].self)
        }
        let (elements, rows) = (span, rows.span)
        // In bounds: checked above.
        return Array(count: rows.count) { unsafe elements[unchecked: Int(rows[unchecked: $0])] }
    }

    /// - Parameter rows: nil for all.
    @inlinable
    public func selected(_ rows: Vector?) -> [Element] { rows.map(gathered) ?? self }

    /// The number of elements that meet a condition, provided that they precede all others. A binary search.
    @inlinable @inline(__always)
    public func partitionPoint(where precedes: (Element) -> Bool) -> Int {
        var (low, high) = (0, count)
        while low < high {
            let middle = (low &+ high) >> 1
            if precedes(self[middle]) { low = middle &+ 1 } else { high = middle }
        }
        return low
    }

    /// Prefetches an element of up to 64 bytes. Not an access: any index is allowed.
    @inlinable @inline(__always)
    public func prefetch(element index: Int) { span.prefetch(element: index) }
}

extension Array {
    /// Reserves room in large pages, which saves most page faults and TLB misses of a table with many megabytes.
    public mutating func reserveInLargePages(_ count: Int) {
        guard count > capacity else { return }
        var larger: [Element] = []
        larger.reserveCapacity(count)
        unsafe larger.withUnsafeMutableBytes {
            let start = UInt(bitPattern: $0.baseAddress)
            let end = start + UInt(count * MemoryLayout<Element>.stride)
            let first = (start + largePageBytes - 1) / largePageBytes * largePageBytes
            guard first + largePageBytes <= end else { return }
            // In bounds: a part of the reserved memory.
            unsafe prefer_large_pages(UnsafeMutableRawPointer(bitPattern: first), Int(end - first))
        }
        larger += self
        self = larger
    }
}

private let largePageBytes: UInt = 2 << 20

extension Span where Element: BitwiseCopyable {
    /// Prefetches an element of up to 64 bytes. Not an access: any index is allowed.
    @inlinable @inline(__always)
    public func prefetch(element index: Int) {
        unsafe withUnsafeBufferPointer { elements in
            let stride = MemoryLayout<Element>.stride
            let start = Int(bitPattern: elements.baseAddress) &+ index &* stride
            unsafe prefetch_line(UnsafeRawPointer(bitPattern: start))
            if stride > 8 { unsafe prefetch_line(UnsafeRawPointer(bitPattern: start &+ stride &- 1)) }
        }
    }
}

extension Vector {
    /// The indices below `count` that meet a condition. The loop has no branch that the data decides.
    @inlinable @inline(__always)
    public init(indicesBelow count: Int, where isIncluded: (Int) -> Bool) {
        unsafe self.init(unsafeUninitializedCapacity: count) { buffer, initialized in
            var next = 0
            for index in 0..<count {
                // In bounds: `next` is at most `index`.
                unsafe buffer.initializeElement(at: next, to: UInt32(truncatingIfNeeded: index))
                next &+= isIncluded(index) ? 1 : 0
            }
            initialized = next
        }
    }

    public init(indicesBelow count: Int) { self.init(count: count) { UInt32(truncatingIfNeeded: $0) } }

    public init(zeros count: Int) { self.init(repeating: 0, count: count) }

    /// For each row, the number of its run.
    /// - Parameter ends: of the runs, in ascending order.
    public init(runsEndingAt ends: Vector) {
        let count = Int(ends.last ?? 0)
        unsafe self.init(unsafeUninitializedCapacity: count + 8) { buffer, initialized in
            let bytes = UnsafeMutableRawBufferPointer(buffer)
            var start = 0
            for (run, end) in ends.enumerated() {
                precondition(end <= count, "BUG: runs out of order")
                // Most runs are short, so one store covers them. The next run overwrites the rest.
                let numbers = SIMD8(repeating: UInt32(truncatingIfNeeded: run))
                repeat {
                    // In bounds: there is room for eight further elements.
                    unsafe bytes.storeBytes(of: numbers, toByteOffset: 4 &* start, as: SIMD8<UInt32>.self)
                    start &+= 8
                } while start < end
                start = Int(end)
            }
            initialized = count
        }
    }

    /// The index after each run of equal elements.
    public var runEnds: Vector {
        guard !isEmpty else { return [] }
        let values = span
        // In bounds: the index is below `count - 1`.
        let changes = Vector(count: count - 1) { unsafe values[unchecked: $0] ^ values[unchecked: $0 &+ 1] }
        return changes.indices(in: 1...UInt32.max).map { $0 &+ 1 } + [UInt32(count)]
    }

    /// Each includes its own element, and wraps around.
    public var runningSums: Vector {
        var sum: UInt32 = 0
        return Vector(count: count) {
            sum &+= self[$0]
            return sum
        }
    }

    /// The maximum of the type if there are no elements.
    public var smallest: UInt32 { reduce(.max) { $0 < $1 ? $0 : $1 } }

    public func allAre(below limit: Int) -> Bool { isEmpty || largest < limit }

    /// Applies a function to the elements of two columns. The loop checks no indices, so it can be vectorized.
    @inlinable @inline(__always)
    public func combined(with other: Vector, _ combine: (UInt32, UInt32) -> UInt32) -> Vector {
        precondition(other.count == count, "BUG: uneven columns")
        let (first, second) = (span, other.span)
        // In bounds: checked above.
        return Vector(count: count) { unsafe combine(first[unchecked: $0], second[unchecked: $0]) }
    }

    /// The bits of this column where the masks have ones, and those of the other one elsewhere.
    public func choosing(or other: Vector, by masks: Vector) -> Vector {
        precondition(other.count == count && masks.count == count, "BUG: uneven columns")
        let (first, second, masks) = (span, other.span, masks.span)
        // In bounds: checked above.
        return Vector(count: count) {
            let mask = unsafe masks[unchecked: $0]
            return unsafe first[unchecked: $0] & mask | second[unchecked: $0] & ~mask
        }
    }

    /// The bits that are not the same in all elements.
    public var varyingBits: UInt32 {
        guard let first else { return 0 }
        return reduce(0) { $0 | ($1 ^ first) }
    }

    /// nil if no element is zero.
    public var nonzeroIndices: Vector? { zeroCount == 0 ? nil : indices(in: 1...UInt32.max) }

    public func indices(equalTo value: UInt32) -> Vector { indices(in: value...value) }

    /// The inverse of `gathered`.
    public mutating func scatter(_ values: Vector, to rows: Vector) {
        var span = mutableSpan
        for index in rows.indices { span[Int(rows[index])] = values[index] }
    }

    /// Where these numbers first occur, provided that they do so in ascending order.
    public func firstIndices(of numbers: Range<Int>) -> Vector {
        var found = Vector()
        var next = numbers.lowerBound
        for index in indices {
            guard next < numbers.upperBound else { break }
            guard self[index] == next else { continue }
            found.append(UInt32(truncatingIfNeeded: index))
            next += 1
        }
        return found
    }
}
