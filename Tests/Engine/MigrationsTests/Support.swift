// What the tests of migrations share.

import JSON

func json(_ text: String) throws -> JSONValue { try RelaxedJSON.parse(Array(text.utf8), sizeMax: 1 << 20) }
