// What `node doctor` checks of object stores and web servers. Nothing is asked of a store that nobody named: neither in the
// configuration nor on the command line.

import ClusterModel
import ObjectStorage

extension Doctor {
    /// - Parameter sources: `s3://bucket/prefix` and http(s) URLs that have to be readable.
    func stores(reading sources: [String]) async -> [DoctorFinding] {
        let stores: RemoteStores
        do {
            stores = try StoreAccess.stores(configuration, environment: environment)
        } catch {
            return [DoctorFinding("s3", failedBy: error)]
        }
        var findings = proxies(stores.client.options.proxies)
        let asksS3 = sources.contains { SourceReference(path: $0).remoteScheme == .s3 }
        if asksS3 || stores.s3.addressing.endpoint != nil { findings.append(await credentials(stores.s3)) }
        if let endpoint = stores.s3.addressing.endpoint { findings.append(await reach(endpoint, stores.client)) }
        for source in sources { findings.append(await read(source, stores)) }
        return findings
    }

    /// Nothing where the environment names none.
    private func proxies(_ proxies: ProxySettings) -> [DoctorFinding] {
        var findings: [DoctorFinding] = []
        if let text = proxies.text { findings.append(DoctorFinding("proxy", .ok, "\(text), except for NO_PROXY")) }
        for name in proxies.unusable {
            findings.append(
                DoctorFinding(
                    "proxy", .warn, "\(name) is not a valid HTTP proxy and is ignored",
                    fix: "expected http://[USER:PASSWORD@]HOST[:PORT]"))
        }
        return findings
    }

    private func credentials(_ s3: S3Client) async -> DoctorFinding {
        do throws(CredentialError) {
            guard let credentials = try await s3.credentials() else {
                return DoctorFinding("s3 credentials", .ok, "none: requests are unsigned (anonymous)")
            }
            return DoctorFinding("s3 credentials", .ok, "\(credentials), region \(await s3.firstRegion())")
        } catch {
            return DoctorFinding(
                "s3 credentials", .fail, error.text, fix: "docs/guides/s3.md lists the credential sources")
        }
    }

    private func reach(_ endpoint: StoreURL, _ client: StoreClient) async -> DoctorFinding {
        do throws(StoreError) {
            let status = try await client.status(at: endpoint)
            guard status != 401, status != 403 else {
                return DoctorFinding(
                    "s3 endpoint", .warn,
                    "\(endpoint.origin) is reachable and rejects unsigned requests (status \(status))",
                    fix: "test the credentials on your bucket: node doctor --source s3://BUCKET/PREFIX")
            }
            return DoctorFinding("s3 endpoint", .ok, "\(endpoint.origin) is reachable (status \(status))")
        } catch {
            return DoctorFinding(
                "s3 endpoint", .fail, error.text, fix: "check [s3] endpoint or AWS_ENDPOINT_URL, and the network")
        }
    }

    /// Lists a prefix and opens its first object that is not empty, or opens one file.
    private func read(_ text: String, _ stores: RemoteStores) async -> DoctorFinding {
        let source = SourceReference(path: text)
        let text: String = source.withoutSecrets.text
        do throws(StoreError) {
            switch source.remoteScheme {
            case .s3, .gs:
                guard let location = S3Location(source) else {
                    return DoctorFinding("source", .fail, "\(text) is not an s3://bucket/prefix")
                }
                let page = try await stores.s3.page(stores.s3.scope(of: location))
                // A folder marker is empty, so it needs no key and proves nothing about the scans.
                guard let first = page.objects.first(where: { $0.fingerprint.byteCount > 0 }) else {
                    let found: String = page.objects.isEmpty ? "no object has this prefix" : "its objects are empty"
                    return DoctorFinding("source", .warn, "\(text) can be listed; \(found)")
                }
                _ = try await stores.s3.object(
                    location.with(key: first.key), expected: first.fingerprint
                ).open()
                return DoctorFinding("source", .ok, "\(text) can be listed and read")
            case .http, .https:
                _ = try await stores.client.file(source, expected: nil).open()
                return DoctorFinding("source", .ok, "\(text) can be read")
            case nil: return DoctorFinding("source", .fail, "\(text) is not an s3://, gs://, http:// or https:// URL")
            }
        } catch {
            return DoctorFinding("source", .fail, error.text, fix: "docs/guides/s3.md explains what each error means")
        }
    }
}
