// PEM text in memory, to and from OpenSSL's objects.

private import COpenSSL

/// - Returns: the object that `read` makes, which the caller must free.
func readPEM(_ text: String, _ read: (_ bio: OpaquePointer) -> OpaquePointer?) -> OpaquePointer? {
    guard let bio = unsafe BIO_new(BIO_s_mem()) else { return nil }
    defer { unsafe BIO_free(bio) }
    unsafe BIO_puts(bio, text)
    return unsafe read(bio)
}

/// - Parameter write: returns 1 if it succeeds.
func writePEM(_ write: (_ bio: OpaquePointer) -> Int32) throws(TLSError) -> String {
    guard let bio = unsafe BIO_new(BIO_s_mem()) else { throw .lastCall() }
    defer { unsafe BIO_free(bio) }
    guard unsafe write(bio) == 1 else { throw .lastCall() }
    var bytes = [UInt8](repeating: 0, count: unsafe BIO_ctrl_pending(bio))
    // In bounds: the array has that size.
    unsafe BIO_read(bio, &bytes, Int32(bytes.count))
    return String(decoding: bytes, as: UTF8.self)
}
