// Small algorithms that several stages use.

import PageModel

extension Collection {
    /// The elements whose extents on one axis overlap, directly or through others, in ascending order of the groups.
    func overlapping(from low: (Element) -> Double, to high: (Element) -> Double) -> [[Element]] {
        var edge: Double = -.infinity
        return sorted { low($0) < low($1) }.groups { group, next in
            edge = Swift.max(edge, high(group[group.count - 1]))
            return low(next) < edge
        }
    }
}

extension [PageBox] {
    /// The indices in an order that holds each box back until all that lie above it have come, and is otherwise
    /// unchanged. The time is quadratic.
    var downward: [Int] {
        func isAbove(_ one: Int, _ other: Int) -> Bool {
            let (upper, lower) = (self[one], self[other])
            return upper.intersection(lower).width > 0 && upper.middle.y < lower.top && upper.bottom < lower.middle.y
        }
        var blockers: [Int] = indices.map { index in indices.count { isAbove($0, index) } }
        var (waiting, sorted): ([Int], [Int]) = ([Int](indices), [])
        while let position = waiting.firstIndex(where: { blockers[$0] == 0 }) {
            let next: Int = waiting.remove(at: position)
            for other in waiting where isAbove(next, other) { blockers[other] -= 1 }
            sorted.append(next)
        }
        return sorted + waiting
    }
}

/// Groups of the numbers below a count (union-find).
struct DisjointSets {
    private var parents: [Int]

    init(count: Int) { parents = Array(0..<count) }

    mutating func join(_ one: Int, _ other: Int) {
        let (first, second): (Int, Int) = (root(of: one), root(of: other))
        parents[max(first, second)] = min(first, second)
    }

    /// Each in ascending order, and in the order of their first members.
    var groups: [[Int]] {
        var (sets, members) = (self, [[Int]](repeating: [], count: parents.count))
        for index in parents.indices { members[sets.root(of: index)].append(index) }
        return members.filter { !$0.isEmpty }
    }

    private mutating func root(of member: Int) -> Int {
        var index: Int = member
        while parents[index] != index {
            parents[index] = parents[parents[index]]
            index = parents[index]
        }
        return index
    }
}
