// Regions in names of Amazon's hosts. Some partitions (China, the European Sovereign Cloud, those of governments) have domains of
// their own (botocore, data/partitions.json).

package enum AmazonRegion {
    /// By the beginning of a region's name.
    private static let domains: [(prefix: String, domain: String)] = [
        ("cn-", "amazonaws.com.cn"), ("eusc-", "amazonaws.eu"), ("us-iso-", "c2s.ic.gov"),
        ("us-isob-", "sc2s.sgov.gov"),
        ("us-isof-", "csp.hci.ic.gov"), ("eu-isoe-", "cloud.adc-e.uk"),
    ]
    /// Of hosts that are reached by IPv6 as well.
    private static let dualStackDomains = ["api.aws", "api.amazonwebservices.com.cn", "api.amazonwebservices.eu"]

    /// Whether a text can be a region, which becomes part of a host's name.
    static func isName(_ text: String, byteLimit: Int) -> Bool {
        (1...byteLimit).contains(text.utf8.count)
            && text.utf8.allSatisfy("abcdefghijklmnopqrstuvwxyz0123456789-".utf8.contains)
    }

    /// What the names of a region's services end with: "amazonaws.com".
    package static func domain(of region: String) -> String {
        domains.first { region.hasPrefix($0.prefix) }?.domain ?? "amazonaws.com"
    }

    /// The region that the host of a queue is of; nil for a host that is not Amazon's.
    ///
    ///     sqs.REGION.amazonaws.com, sqs-fips.REGION.amazonaws.com, sqs.REGION.api.aws,
    ///     vpce-….sqs.REGION.vpce.amazonaws.com, REGION.queue.amazonaws.com, queue.amazonaws.com
    package static func ofQueue(host: String) -> String? {
        let all = ["amazonaws.com"] + domains.map(\.domain) + dualStackDomains
        guard let domain = all.first(where: { host.hasSuffix(".\($0)") }) else { return nil }
        let labels = host.dropLast(domain.count + 1).split(separator: ".")
        if let service = labels.firstIndex(where: { $0 == "sqs" || $0 == "sqs-fips" }), service + 1 < labels.count {
            return String(labels[service + 1])
        }
        // The names of before there were others: one without a region is of the first.
        return labels.count == 2 && labels[1] == "queue" ? String(labels[0]) : "us-east-1"
    }
}
