// A slab keeps its elements while it grows.
import Bytes
import Testing

@Suite struct Slabs {
    @Test func keepTheirElementsWhileTheyGrow() {
        var slab = Slab<UInt64>()
        for number in 0..<1_000 {
            slab.append(UInt64(number))
            slab.prefetch(number)
            slab.prefetch(number + 1)
            slab.prefetch(-1)
        }
        slab[500] &+= 7
        #expect(slab.count == 1_000)
        #expect(slab.indices.allSatisfy { slab[$0] == UInt64($0) + ($0 == 500 ? 7 : 0) })
        slab.append(repeating: 3, count: 0)
        slab.append(repeating: 3, count: 77)
        #expect(slab.count == 1_077 && slab[1_076] == 3 && slab[999] == 999)
    }

    @Test func windowsWrapAround() {
        let slab = Slab(repeating: 0, count: 8), window = SlabWindow<4, Int>(slab, from: 2)
        (window[0], window[5], window[-1]) = (1, 2, 3)
        let elements = slab.indices.map { slab[$0] }
        #expect(elements == [0, 0, 1, 2, 0, 3, 0, 0])
    }
}
