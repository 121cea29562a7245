// Fields whose range is checked as they are read.

extension WireReader {
    /// Unit: nanoseconds since the Unix epoch; not negative.
    package mutating func time() throws(WireError) -> Int64 {
        let time = try signed()
        guard time >= 0 else { throw fault(.badValue) }
        return time
    }

    /// A finite number that is not negative.
    package mutating func amount() throws(WireError) -> Double {
        let value = try finiteNumber()
        guard value.sign == .plus else { throw fault(.badValue) }
        return value
    }

    /// An index into a list of `count` elements.
    package mutating func place(below count: Int) throws(WireError) -> Int {
        let place = try unsigned()
        guard place < UInt64(count) else { throw fault(.badValue) }
        return Int(place)
    }

    /// The length of a list that may have at most `limit` elements.
    package mutating func count(minimumBytes: Int, limit: Int) throws(WireError) -> Int {
        let count = try count(minimumBytes: minimumBytes)
        guard count <= limit else { throw fault(.badValue) }
        return count
    }
}

extension WireWriter {
    /// For `WireReader.quantity()`.
    package mutating func write(quantities: Int...) { for quantity in quantities { write(unsigned: UInt64(quantity)) } }
}
