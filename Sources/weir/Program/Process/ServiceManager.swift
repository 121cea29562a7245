// Tells systemd that the service is ready, with the protocol of sd_notify(3): `systemctl start` and `restart` wait for
// it.

internal import Glibc

/// Does nothing if no service manager waits.
func tellServiceManagerReady() {
    guard let path = Weir.environment()["NOTIFY_SOCKET"], path.hasPrefix("/") || path.hasPrefix("@") else { return }
    var address = sockaddr_un()
    // An @ stands for the zero byte at the start of an abstract socket's name.
    let name = Array((path.hasPrefix("@") ? "\0" + path.dropFirst() : path).utf8)
    guard name.count < MemoryLayout.size(ofValue: address.sun_path) else { return }
    address.sun_family = sa_family_t(AF_UNIX)
    withUnsafeMutableBytes(of: &address.sun_path) { $0.copyBytes(from: name) }
    let size = socklen_t(MemoryLayout<sa_family_t>.size + name.count)
    let descriptor = socket(AF_UNIX, Int32(SOCK_DGRAM.rawValue | SOCK_CLOEXEC.rawValue), 0)
    guard descriptor >= 0 else { return }
    defer { close(descriptor) }
    let message = Array("READY=1".utf8)
    _ = withUnsafePointer(to: &address) { pointer in
        pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
            sendto(descriptor, message, message.count, 0, $0, size)
        }
    }
}
