// Validation of the many short strings in messages and documents.

extension String {
    /// nil unless the bytes are valid UTF-8. `init(validating:as:)` is not specialized, and is much slower.
    package init?(validatingUTF8Bytes bytes: ArraySlice<UInt8>) {
        if bytes.allSatisfy(Unicode.ASCII.isASCII) {
            self.init(decoding: bytes, as: UTF8.self)
        } else {
            self.init(validating: bytes, as: UTF8.self)
        }
    }
}
