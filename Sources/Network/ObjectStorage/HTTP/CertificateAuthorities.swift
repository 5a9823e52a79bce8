// Whom HTTPS clients trust: the system's CA certificates, or on a system without any, those of the portable archive.

import AsyncHTTPClient
internal import NIOSSL
import SystemSupport

extension HTTPClient.Configuration {
    /// Those of Debian and Ubuntu, and of RHEL and Amazon Linux. NIOSSL finds them itself.
    private static let knownBundles: [String] = [
        "/etc/ssl/certs/ca-certificates.crt", "/etc/pki/tls/certs/ca-bundle.crt",
    ]
    /// Those of newer Fedora and RHEL releases, of SUSE, and of LibreSSL.
    private static let otherBundles: [String] = [
        "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem", "/etc/ssl/ca-bundle.pem", "/etc/ssl/cert.pem",
    ]

    private static let roots: NIOSSLTrustRoots = {
        func exists(_ path: String) -> Bool { FileStatus(path)?.isFile == true }
        if knownBundles.contains(where: exists) { return .default }
        let bundle: String? = otherBundles.first(where: exists) ?? Installation.current.carried("ca-certificates.crt")
        return bundle.map(NIOSSLTrustRoots.file) ?? .default
    }()

    /// Trusts the CA certificates of this machine.
    ///
    /// - Parameter custom: a PEM file with more of them.
    package mutating func trustAuthorities(and custom: String? = nil) {
        var security = TLSConfiguration.makeClientConfiguration()
        security.trustRoots = Self.roots
        security.additionalTrustRoots = custom.map { [.file($0)] } ?? []
        tlsConfiguration = security
    }
}
