// The operations whose leading rows CVectors handles, if the processor has the instructions for that.

internal import CVectors

extension Vector {
    /// The maximum, or 0 if there are no elements.
    public var largest: UInt32 {
        var leading: UInt32 = 0
        let start = unsafe cvectors_largest(self, count, &leading)
        return (start..<count).reduce(leading) { Swift.max($0, self[$1]) }
    }

    /// Like `gathered`, but without a pass that checks the indices: too large ones select the last element.
    public func clampedLookUp(_ indices: Vector) -> Vector {
        let (elements, last) = (span, UInt32(count - 1))
        // In bounds: clamped.
        return unsafe Vector(count: indices.count) {
            unsafe elements[unchecked: Int(Swift.min(indices[$0], last))]
        } leading: {
            unsafe cvectors_look_up(self, last, indices, indices.count, $0)
        }
    }

    /// The indices of the elements that are in a range.
    public func indices(in range: ClosedRange<UInt32>) -> Vector {
        let (first, last) = (range.lowerBound, range.upperBound)
        return unsafe find {
            $0 &- first <= last &- first
        } leading: {
            unsafe cvectors_find_range(self, count, first, last, $0, &$1)
        }
    }

    /// The indices of the elements for which a table has true.
    public func indices(selecting table: [Bool]) -> Vector {
        unsafe find {
            $0 < table.count && table[code: $0]
        } leading: {
            guard allAre(below: table.count) else { return 0 }
            return unsafe cvectors_find_selected(self, count, table, table.count, $0, &$1)
        }
    }

    /// - Parameter leading: initializes any number of the first elements, and returns that number.
    @inline(__always)
    init(count: Int, element: (Int) -> UInt32, leading: (UnsafeMutablePointer<UInt32>?) -> Int) {
        unsafe self.init(unsafeUninitializedCapacity: count) { buffer, initialized in
            let start = unsafe leading(buffer.baseAddress)
            for index in start..<count { unsafe buffer.initializeElement(at: index, to: element(index)) }
            initialized = count
        }
    }

    /// - Parameter leading: searches any number of the first elements, and returns that number.
    @inline(__always)
    private func find(
        where isIncluded: (UInt32) -> Bool, leading: (UnsafeMutablePointer<UInt32>?, _ found: inout Int) -> Int
    ) -> Vector {
        unsafe Vector(unsafeUninitializedCapacity: count) { buffer, initialized in
            let start = unsafe leading(buffer.baseAddress, &initialized)
            var next = initialized
            for index in start..<count {
                // In bounds: `next` is at most `index`.
                unsafe buffer.initializeElement(at: next, to: UInt32(truncatingIfNeeded: index))
                next &+= isIncluded(self[index]) ? 1 : 0
            }
            initialized = next
        }
    }
}
