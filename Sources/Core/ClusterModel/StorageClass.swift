// The S3 storage classes that affect reading an object, through a retrieval fee or the need to restore it first.

/// An S3 storage class. The raw values are the names in listings and inventories.
package enum StorageClass: String, Hashable, CaseIterable, Sendable {
    /// Also every other class without a retrieval fee, such as Intelligent-Tiering, and those of other object stores.
    case standard = "STANDARD"
    case standardInfrequentAccess = "STANDARD_IA"
    case oneZoneInfrequentAccess = "ONEZONE_IA"
    case glacierInstantRetrieval = "GLACIER_IR"
    case glacierFlexibleRetrieval = "GLACIER"
    case deepArchive = "DEEP_ARCHIVE"

    /// The class that a listing or an inventory names.
    package init(listed name: String) { self = StorageClass(rawValue: name) ?? .standard }

    /// Whether its objects must be restored before they can be read. A restored object keeps its class.
    package var isArchived: Bool { self == .glacierFlexibleRetrieval || self == .deepArchive }
}
