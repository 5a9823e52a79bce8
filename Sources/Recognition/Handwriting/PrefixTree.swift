// The total weight of the entries that begin with a text.

/// A trie whose nodes are numbers.
struct PrefixTree: Sendable {
    typealias Node = Int32

    private struct Entry {
        var weight: Float = 0
        var firstChild: Node = PrefixTree.absent
        var sibling: Node = PrefixTree.absent
        let symbol: Symbol
        var childCount: UInt8 = 0
    }

    static let root: Node = 0
    /// Stands for every text that no entry begins with.
    static let absent: Node = -1

    private var entries: [Entry] = [Entry(symbol: 0)]

    mutating func add(_ symbols: some Sequence<Symbol>, weight: Float) {
        var node: Node = Self.root
        entries[0].weight += weight
        for symbol in symbols {
            var (next, last) = (entries[Int(node)].firstChild, Self.absent)
            while next != Self.absent, entries[Int(next)].symbol != symbol {
                (last, next) = (next, entries[Int(next)].sibling)
            }
            if next == Self.absent {
                // Behind its siblings, which came with more frequent entries.
                next = Node(entries.count)
                entries.append(Entry(symbol: symbol))
                if last == Self.absent {
                    entries[Int(node)].firstChild = next
                } else {
                    entries[Int(last)].sibling = next
                }
                entries[Int(node)].childCount += 1
            }
            entries[Int(next)].weight += weight
            node = next
        }
    }

    /// Moves siblings next to each other, so that a search misses the cache less. It renumbers the nodes.
    mutating func pack() {
        var packed: [Entry] = [entries[0]]
        packed.reserveCapacity(entries.count)
        for index in entries.indices where packed[index].firstChild != Self.absent {
            var next: Node = packed[index].firstChild
            packed[index].firstChild = Node(packed.count)
            while next != Self.absent {
                var entry: Entry = entries[Int(next)]
                next = entry.sibling
                if next != Self.absent { entry.sibling = Node(packed.count + 1) }
                packed.append(entry)
            }
        }
        entries = packed
    }

    func child(of node: Node, _ symbol: Symbol) -> Node {
        var next: Node = node == Self.absent ? node : entries[Int(node)].firstChild
        while next != Self.absent, entries[Int(next)].symbol != symbol { next = entries[Int(next)].sibling }
        return next
    }

    func weight(of node: Node) -> Float { node == Self.absent ? 0 : entries[Int(node)].weight }

    func childCount(of node: Node) -> Float { node == Self.absent ? 0 : Float(entries[Int(node)].childCount) }

    /// The weight of a node as a share of all.
    func share(of node: Node) -> Float { node == Self.absent ? 0 : weight(of: node) / entries[0].weight }
}
