@testable import ClusterStore
import Foundation
import Testing

@Suite struct StoreAddressTests {
    @Test func addressesAreRead() throws {
        #expect(try StoreAddress("file:/var/lib/weir") == .file(directory: "/var/lib/weir"))
        #expect(try StoreAddress("file:a:b") == .file(directory: "a:b"))
        #expect(try StoreAddress("kubernetes") == .kubernetes)
        #expect(
            try StoreAddress("etcd:http://a:2379,https://b.c:1/,http://[::1]:65535")
                == .etcd(EtcdAddress(endpoints: ["http://a:2379", "https://b.c:1", "http://[::1]:65535"])))
        #expect(
            try StoreAddress("etcd:https://10.0.0.1:2379?ca=/etc/a,b?c.pem")
                == .etcd(EtcdAddress(endpoints: ["https://10.0.0.1:2379"], authoritiesFile: "/etc/a,b?c.pem")))
    }

    @Test func etcdCredentialsAreParsed() throws {
        let inline = try EtcdAddress("https://weir:p%2C%25:@x@a:1,https://b:1?ca=r&d.pem&cert=c.pem&key=k.pem")
        #expect(inline.endpoints == ["https://a:1", "https://b:1"])
        #expect(inline.user == .init(name: "weir", password: .text("p,%:@x")))
        #expect(inline.authoritiesFile == "r&d.pem")
        #expect(inline.certificate?.path == "c.pem")
        #expect(inline.certificate?.keyPath == "k.pem")
        #expect(try EtcdAddress("http://a:1?user=weir&password-file=p").user == .init(name: "weir", password: .file("p")))
    }

    @Test(arguments: [
        "https://u:hunter2@a:1", "etcd:u:hunter2@a:1", "etcd:http://u:hunter2@a", "etcd:http://u:hunter2,x@a:1",
        "etcd:http://u:hunter2?x@a:1", "etcd:http://u:1?hunter2@a:1", "etcd:http://u:hunter2%@a:1", "etcd:http://a:1?password=hunter2",
        "etcd:http://u:hunter2@a:1,http://v:hunter2@b:1", "etcd:http://u:hunter2@a:1?user=u&password-file=p",
    ]) func errorsDoNotShowPasswords(text: String) {
        let fault = #expect(throws: StoreFault.self) { try StoreAddress(text) }
        #expect(fault?.message.contains("hunter2") == false)
    }

    @Test(arguments: [
        "", "file", "file:", "kubernetes:", "kubernetes:x", "redis:x", "etcd", "etcd:", "etcd:localhost:2379",
        "etcd:http://", "etcd:http://:2379", "etcd:http://a", "etcd:http://a:", "etcd:http://a:0", "etcd:http://a:65536",
        "etcd:http://a:2379,", "etcd:http://a:2379/path", "etcd:http://u@a:2379", "etcd:http://a b:2379",
        "etcd:http://a:2379?ca=", "etcd:http://a:2379?x=y", "etcd:ftp://a:1", "etcd:http://::1:2379", "etcd:http://a#:1",
        "etcd:http://a:1?cert=c", "etcd:http://a:1?user=u", "etcd:http://a:1?ca=a&ca=b", "etcd:http://a:1?ca=a&crt=b", "etcd:http://a:1?",
        "etcd:" + Array(repeating: "http://a:1", count: 33).joined(separator: ","), "file:a\u{0}b", "\n",
    ]) func otherTextsAreRefused(text: String) {
        do {
            _ = try StoreAddress(text)
            Issue.record("\(text) was taken")
        } catch {
            #expect(error.reason == .rejected)
            #expect(!error.message.contains("\n"))
        }
    }

    @Test func storesAreOpened() async throws {
        let scratch = try Scratch()
        let file = try StoreAddress("file:\(scratch.path)/made").open(cluster: "test", environment: [:])
        #expect(try await file.read("map") == nil)
        let etcd = try StoreAddress("etcd:http://127.0.0.1:1").open(cluster: "test", environment: [:], time: .lenient)
        await expectFault(.unreachable) { () throws(StoreFault) in try await etcd.read("map") }
        await etcd.close()
        #expect(throws: StoreFault.self) { try StoreAddress("kubernetes").open(cluster: "test", environment: [:]) }
        #expect(throws: StoreFault.self) { try StoreAddress("file:x").open(cluster: "Te/st", environment: [:]) }
    }
}
