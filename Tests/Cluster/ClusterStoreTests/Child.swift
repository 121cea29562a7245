// Servers as child processes, on ports of the loopback interface that the system chose.

import FairWaiting
import Foundation

final class Child: Sendable {
    private let process = Process()
    /// Standard input of the child. When this process ends, it is closed, which ends a child that reads it.
    private let input = Pipe()
    let firstLine: String

    /// - Parameter readsLine: whether to wait for the first line of output.
    init(_ program: String, _ arguments: [String], readsLine: Bool = false) async throws {
        let output = Pipe()
        process.executableURL = URL(fileURLWithPath: "/usr/bin/env")
        process.arguments = [program] + arguments
        process.standardInput = input
        process.standardOutput = readsLine ? output : FileHandle.nullDevice
        process.standardError = FileHandle.nullDevice
        try process.run()
        let reader = output.fileHandleForReading
        let line = readsLine ? try await onOwnThread { reader.availableData } : Data()
        firstLine = String(decoding: line, as: UTF8.self).trimmingCharacters(in: .newlines)
    }

    deinit { end() }

    func signal(_ number: Int32) { kill(process.processIdentifier, number) }

    /// Returns when the child has stopped. Until one of its threads gets a processor to handle SIGSTOP, the others continue.
    func pause() async throws {
        signal(SIGSTOP)
        try await eventually("the child stops") {
            try String(contentsOfFile: "/proc/\(process.processIdentifier)/stat", encoding: .utf8).contains(") T ")
        }
    }

    /// Kills the child (SIGKILL), and waits for its end.
    func end() {
        guard process.isRunning else { return }
        signal(SIGKILL)
        process.waitUntilExit()
    }
}

/// The concurrency pool has one thread per processor: blocking them would let the deadlines of other tests expire.
private func onOwnThread<Value: Sendable>(_ body: @escaping @Sendable () throws -> Value) async throws -> Value {
    try await withCheckedThrowingContinuation { done in Thread.detachNewThread { done.resume(with: Result(catching: body)) } }
}

/// Runs a program until it ends.
func run(_ program: String, _ arguments: String...) async throws { try await onOwnThread { try runBlocking(program, arguments) } }

private func runBlocking(_ program: String, _ arguments: [String]) throws {
    let process = Process()
    process.executableURL = URL(fileURLWithPath: "/usr/bin/env")
    process.arguments = [program] + arguments
    process.standardOutput = FileHandle.nullDevice
    process.standardError = FileHandle.nullDevice
    try process.run()
    process.waitUntilExit()
    guard process.terminationStatus == 0 else { throw Late(what: "\(program) ended with \(process.terminationStatus)") }
}

func isInstalled(_ program: String) -> Bool { (try? runBlocking("sh", ["-c", "command -v \(program)"])) != nil }

/// Ports that were free a moment ago, for servers that cannot choose a port themselves.
func freePorts(_ count: Int) -> [UInt16] {
    let sockets = (0..<count).map { _ in socket(AF_INET, Int32(SOCK_STREAM.rawValue), 0) }
    defer { for socket in sockets { close(socket) } }
    return sockets.map { socket in
        var address = sockaddr_in()
        address.sin_family = sa_family_t(AF_INET)
        address.sin_addr.s_addr = UInt32(0x7F00_0001).bigEndian
        var length = socklen_t(MemoryLayout<sockaddr_in>.size)
        withUnsafeMutablePointer(to: &address) { pointer in
            pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) { generic in
                _ = bind(socket, generic, length)
                _ = getsockname(socket, generic, &length)
            }
        }
        return UInt16(bigEndian: address.sin_port)
    }
}

/// A directory for one test, removed with the last reference.
final class Scratch: Sendable {
    let path: String

    init() throws {
        path = FileManager.default.temporaryDirectory.path + "/weir-store-\(UUID().uuidString)"
        try FileManager.default.createDirectory(atPath: path, withIntermediateDirectories: true)
    }

    deinit { try? FileManager.default.removeItem(atPath: path) }

    func write(_ name: String, _ text: String) throws {
        try Data(text.utf8).write(to: URL(fileURLWithPath: path + "/" + name), options: .atomic)
    }

    /// Writes a self-signed certificate for 127.0.0.1 to `certificate.pem`, and its key to `key.pem`.
    func makeCertificate() async throws {
        try await run(
            "openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes", "-days", "2",
            "-subj", "/CN=store", "-addext", "subjectAltName=IP:127.0.0.1", "-keyout", path + "/key.pem", "-out",
            path + "/certificate.pem")
    }
}

struct Late: Error {
    let what: String
}

/// The first value that `probe` returns; it is called repeatedly for some seconds.
func eventually<Value>(
    _ what: String, seconds: Double = 60, _ probe: () async throws -> Value?
) async throws -> Value {
    var found: Value?
    let isThere = try await comesTrue(within: seconds) {
        found = try await probe()
        return found != nil
    }
    guard isThere, let found else { throw Late(what: "not within \(seconds) s: \(what)") }
    return found
}

func eventually(_ what: String, seconds: Double = 60, _ holds: () async throws -> Bool) async throws {
    let _: Bool = try await eventually(what, seconds: seconds) { try await holds() ? true : nil }
}
