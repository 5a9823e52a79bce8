// Credentials that the machine itself, or its container's host, hands out.

internal import CloudMetadata
internal import ClusterModel
import FoundationEssentials

/// The task role of ECS, the pod identity of EKS.
struct ContainerCredentials: CredentialSource {
    let context: CredentialContext

    private static let relativeHost = "http://169.254.170.2"
    /// Where plain HTTP may go: the machine itself, and the addresses of ECS and EKS.
    private static let allowedHosts: Set<String> = ["169.254.170.2", "169.254.170.23", "fd00:ec2::23", "localhost"]
    private static let tokenByteCount = 16_384

    let name = "container (AWS_CONTAINER_CREDENTIALS_…)"

    func load() async throws(CredentialError) -> Credentials? {
        let url: String
        if let relative = context.variable("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI") {
            guard relative.hasPrefix("/"), Self.isPlain(relative) else {
                throw CredentialError("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI does not begin with a slash")
            }
            url = Self.relativeHost + relative
        } else if let full = context.variable("AWS_CONTAINER_CREDENTIALS_FULL_URI") {
            guard Self.isAllowed(full) else {
                throw CredentialError(
                    "AWS_CONTAINER_CREDENTIALS_FULL_URI points to another machine without encryption: only https, this "
                        + "machine itself, and the ECS and EKS addresses are allowed")
            }
            url = full
        } else {
            return nil
        }
        var headers: [(name: String, value: String)] = [("Accept", "application/json")]
        if let token = try authorization() { headers.append(("Authorization", token)) }
        let answer: MetadataResponse
        do throws(MetadataError) {
            let exchange = SmallExchange { $0.trustAuthorities() }
            answer = try await exchange.send(url, headers: headers)
        } catch {
            throw CredentialError("container: \(error.text)")
        }
        guard answer.status == 200 else {
            throw CredentialError(
                "container: the credentials endpoint answered \(answer.status): check the role of the task or pod")
        }
        return try CredentialDocument.credentials(answer.body, from: "container")
    }

    /// Reads the authorization token. Its file is read every time, because it is replaced before the token expires.
    private func authorization() throws(CredentialError) -> String? {
        let token: String
        if let path = context.variable("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE") {
            guard let text = try CredentialContext.text(ofFile: path) else {
                throw CredentialError("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE: \(path) does not exist")
            }
            token = text.trimmed
        } else if let text = context.variable("AWS_CONTAINER_AUTHORIZATION_TOKEN") {
            token = text
        } else {
            return nil
        }
        // A line break would end the header.
        guard token.utf8.count <= Self.tokenByteCount, token.utf8.allSatisfy({ (0x20...0x7E).contains($0) }) else {
            throw CredentialError("the container's authorization token is not valid in an HTTP header")
        }
        return token
    }

    private static func isPlain(_ text: String) -> Bool { text.utf8.allSatisfy { (0x21...0x7E).contains($0) } }

    static func isAllowed(_ url: String) -> Bool {
        guard isPlain(url), let parts = URLComponents(string: url), var host = parts.host, parts.user == nil else {
            return false
        }
        if parts.scheme == "https" { return true }
        guard parts.scheme == "http" else { return false }
        if host.hasPrefix("["), host.hasSuffix("]") { host = String(host.dropFirst().dropLast()) }
        if allowedHosts.contains(host) { return true }
        guard let address = StoreURL.addressBytes(host) else { return false }
        return address.count == 4 ? address[0] == 127 : address.dropLast().allSatisfy { $0 == 0 } && address.last == 1
    }
}

/// The role of an EC2 instance, by IMDSv2.
package struct InstanceCredentials: CredentialSource {
    private let service: MetadataService?

    private static let path = "/latest/meta-data/iam/security-credentials/"

    /// Without a metadata endpoint (`CredentialContext.instance`), this source sends no requests.
    package init(_ context: CredentialContext) { service = context.instance.map { MetadataService($0) } }

    package let name = "EC2 instance role"

    package func load() async throws(CredentialError) -> Credentials? {
        guard let service else { return nil }
        let role: MetadataResponse
        let document: MetadataResponse
        do throws(MetadataError) {
            role = try await service.get(Self.path)
            // An instance without a role.
            if role.status == 404 { return nil }
            guard role.status == 200, let name = role.text.split(whereSeparator: \.isNewline).first,
                name.utf8.allSatisfy({
                    (0x21...0x7E).contains($0) && $0 != UInt8(ascii: "?") && $0 != UInt8(ascii: "#")
                })
            else { throw MetadataError("the metadata service answered \(role.status) and no role") }
            document = try await service.get(Self.path + name)
        } catch {
            throw CredentialError("EC2 instance role: \(error.text)")
        }
        guard document.status == 200 else {
            throw CredentialError("EC2 instance role: the metadata service answered \(document.status)")
        }
        return try CredentialDocument.credentials(document.body, from: "EC2 instance role")
    }
}
