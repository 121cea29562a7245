// Consecutive elements of a slab, for tight loops. After every store the compiler reloads the address and the count of
// a slab that belongs to an object, and checks the index again; a window stays in a register and needs no check.

/// Valid until its slab grows or is destroyed. `count` is a power of two, and indices are taken modulo `count`, so none
/// is outside.
@safe
public struct SlabWindow<let count: Int, Element: BitwiseCopyable>: BitwiseCopyable {
    @usableFromInline let start: UnsafeMutablePointer<Element>

    /// - Parameter first: the index in the slab of the window's element 0.
    @inlinable
    @inline(__always)
    public init(_ slab: borrowing Slab<Element>, from first: Int = 0) {
        precondition(count.nonzeroBitCount == 1 && first <= slab.count &- count, "BUG: a window outside its slab")
        unsafe start = slab.address(of: first)
    }

    @inlinable
    public subscript(index: Int) -> Element {
        @inline(__always) get { unsafe start[index & (count &- 1)] }
        @inline(__always) nonmutating _modify { yield unsafe &start[index & (count &- 1)] }
    }
}
