// What the batches must contain: see CoordinationCodec.

import ClusterModel
internal import FoundationEssentials

extension CoordinationCodec {
    static func encode(_ digests: [BatchDigest]) -> Ocr_V1_InventoryListMessage {
        var message = Ocr_V1_InventoryListMessage()
        message.batches = digests.map { entry in
            var batch = Ocr_V1_BatchSelectionMessage()
            batch.batch = entry.batch.name
            batch.generation = entry.batch.generation
            return batch
        }
        message.digests = digests.map(\.digest)
        return message
    }

    static func encode(_ update: InventoryUpdate) -> Ocr_V1_InventoryUpdateMessage {
        var message = Ocr_V1_InventoryUpdateMessage()
        message.batch = encode(update.batch)
        message.inventory = Data(update.inventory.bytes)
        message.number = update.number
        message.isWhole = update.isWhole
        return message
    }

    static func decode(_ message: Ocr_V1_InventoryListMessage) throws(PacketError) -> [BatchDigest] {
        guard message.batches.count <= Limits.catalogueChunkCount, message.digests.count == message.batches.count else {
            throw .malformed("list of inventories")
        }
        return try zip(message.batches, message.digests).map { entry, digest throws(PacketError) in
            BatchDigest(batch: try batch(name: entry.batch, generation: entry.generation), digest: digest)
        }
    }

    static func decode(
        _ message: Ocr_V1_InventoryUpdateMessage, _ layout: ShardLayout
    ) throws(PacketError) -> InventoryUpdate {
        InventoryUpdate(
            batch: try decode(message.batch), inventory: try inventory(message.inventory, layout),
            number: message.number,
            isWhole: message.isWhole)
    }

    static func inventory(_ bytes: Data, _ layout: ShardLayout) throws(PacketError) -> Inventory {
        try Inventory(bytes: Array(bytes), layout: layout).required("inventory")
    }
}
