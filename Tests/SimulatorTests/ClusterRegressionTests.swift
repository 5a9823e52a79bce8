// Seeds in which whole nodes once went wrong. A change of the nodes or of the simulator may give a seed another fate: what is
// written beside it is what it was found with.

import Simulator
import TestHarness
import Testing

@Suite(.computes) struct ClusterRegressionTests {
    struct Regression: Sendable, CustomTestStringConvertible {
        let seed: UInt64
        let kinds: [ClusterPlan.Fault]?
        /// Whether clients order second passes.
        let redo: Bool
        /// Whether results go to sinks.
        let sinks: Bool
        /// Whether people and machines blunder besides.
        let operatorErrors: Bool
        let what: String

        init(
            _ seed: UInt64, _ kinds: [ClusterPlan.Fault]?, redo: Bool = false, sinks: Bool = false,
            operatorErrors: Bool = false, _ what: String
        ) {
            self.seed = seed
            self.kinds = kinds
            self.redo = redo
            self.sinks = sinks
            self.operatorErrors = operatorErrors
            self.what = what
        }

        var testDescription: String { "\(seed): \(what)" }
    }

    static let regressions: [Regression] = [
        Regression(47, [], "a submission was confirmed before its first copy, because its job was claimed meanwhile"),
        Regression(251, [], "a receipt that came twice ended the waiting for another one, and a debt stayed for ever"),
        Regression(1, [.sources], "a job failed as source-unreachable that was undecodable"),
        Regression(34, [.sources], "a job whose source was unreachable was failed as interrupted"),
        Regression(45, [.diskLoss], "a job that was given back and granted again was failed as interrupted"),
        Regression(13, [.oldImage], "a restarted node ran again what others had ended meanwhile"),
        Regression(548, nil, "a node dropped a record on the receipt of the draining node that had entrusted it"),
        Regression(1_320, nil, "debts of an earlier process to a lost node stayed for ever"),
        Regression(1_365, nil, "a node whose last peer was gone confirmed no submission"),
        Regression(2_360, nil, "two languages of one job in one epoch: the language of one, the result of the other"),
        Regression(3_551, nil, "jobs that a primary had not answered for when it left were admitted and not begun"),
        Regression(3_685, nil, "a granted job waited in the thief's own queue too"),
        Regression(4_427, nil, "an ended job was counted as copied to a replica that had just come"),
        Regression(5_249, nil, "a batch removed through a node that drained was there again"),
        Regression(5_416, nil, "the same, with nobody there when the node left"),
        Regression(
            15_690, nil, "a job went round between victim and thief: a return that came twice ended its next lease"),
        Regression(1_336, nil, "a restarted node ran what a draining one had done, the only other one"),
        Regression(4_164, nil, "gossip missed a member of six: for 20 s it did not know of one that had joined"),
        Regression(312_355, nil, "two nodes that took each other for failing ones sent each other digests without end"),
        Regression(3_021_353, nil, "the end of a job was the 32nd back-up of an epoch whose job ran nowhere"),
        Regression(4_020_502, nil, "a new primary held a job from an earlier one that another thief renewed"),
        Regression(5_002_566, nil, "all was said to be done while copies were on their way to a replica that was back"),
        Regression(
            7_029_772, nil, "suspects lay un-started at a thief beside one that killed it, and were given up with it"),
        Regression(8_001_651, nil, "a node left that still owed a copy, and all was said to be done"),
        Regression(8_034_174, nil, "a replica to which one that left had given a copy did not look at the others"),
        Regression(8_051_020, nil, "the only copy went to one of three replicas, and all was said to be done"),
        Regression(
            21_000_032, nil, redo: true, "a second pass ended while the first result was on the other side of a cut"),
        Regression(21_000_493, nil, redo: true, "the same, beside a new primary that had the first job for pending"),
        Regression(21_000_580, nil, redo: true, "a batch was removed by a name that another one had taken"),
        Regression(21_000_652, nil, redo: true, "an unknown batch was taken for a removed one"),
        Regression(22_002_308, nil, redo: true, "a client ordered a second pass of a batch that it had removed"),
        Regression(22_002_479, nil, redo: true, "the same, under the name of another second pass"),
        Regression(
            22_003_730, nil, redo: true, "the only node with a first result was cut off for longer than replace_after"),
        Regression(
            22_005_018, nil, redo: true, "jobs submitted to a second pass by its name went with the first batch"),
        Regression(22_005_370, nil, redo: true, "the only node with a first result had a full disk for that long"),
        Regression(23_002_793, nil, redo: true, "a second pass waited for its answer in each process that was killed"),
        Regression(23_011_712, nil, redo: true, "the second pass that had given results was removed"),
        Regression(23_011_961, nil, redo: true, "a first result came back and was taken for lost at the same moment"),
        Regression(30_004_561, nil, "two nodes that drained waited for each other's answers about pages beyond an end"),
        Regression(
            30_031_701, nil,
            "only a node that crashed knew the end of an attempt, which counted as one more that had none"),
        Regression(2_949, nil, "a restarted node that had found one peer forgot its debts to the others"),
        Regression(66, nil, sinks: true, "a refused primary never asked its replicas whether they had delivered"),
        Regression(55, nil, sinks: true, "the first part of a cancelled file was done without its other parts"),
        Regression(
            25_000_174, nil, sinks: true, "of an equal result of a later epoch only the older one's remainder was kept"),
        Regression(
            40_026_571, nil, "the only node to know of a batch's removal left before it had found the others again"),
        Regression(304, nil, operatorErrors: true, "the original of a copied disk never heard of the copy"),
        Regression(62, nil, operatorErrors: true, "a job that had ended workers waited at a node without its language"),
        Regression(633, nil, operatorErrors: true, "a job that only thieves ran was tried for ever"),
        Regression(458, nil, operatorErrors: true, "a job that began anew while its file came was forgotten"),
        Regression(626, nil, operatorErrors: true, "the file of a job was fetched again and again"),
        Regression(1_151, nil, operatorErrors: true, "a transfer that was given up ended the one after it"),
        Regression(
            1_000_893, nil, operatorErrors: true,
            "a node for which a place had failed once never got a job from there again"),
        Regression(1_000_989, nil, operatorErrors: true, "a thief gave a job back to itself, whose victim had gone"),
        Regression(
            5_004_493, nil, operatorErrors: true,
            "a stolen job that was cancelled while its file came was held for ever"),
        Regression(2_431, nil, operatorErrors: true, "a job was given back for a language that was there again"),
        Regression(
            30_002_292, nil, operatorErrors: true, "a stolen job was begun whose language had been removed meanwhile"),
        Regression(
            31_011_457, nil, operatorErrors: true,
            "a job that was submitted again stood in the queue, and in a lane beside it"),
        Regression(
            31_024_722, nil, operatorErrors: true, "a node that was left alone never looked whether a language had come"
        ),
        Regression(
            31_033_457, nil, operatorErrors: true,
            "a job that thieves gave back un-begun was taken for one that kills nodes"),
        Regression(
            31_049_532, nil, operatorErrors: true,
            "a job whose file was slow to come was given up with the nodes that had gone while they waited for it"),
        Regression(31_050_701, nil, operatorErrors: true, "an older disk image ran a job of a batch removed since"),
        Regression(
            50_050_468, nil, operatorErrors: true,
            "a job was given up with an attempt whose language was missing and there again when it ended"),
        Regression(
            50_053_761, nil, operatorErrors: true, "a copy of a node heard the receipts that its original was to have"),
    ]

    @Test(
        arguments: [
            (113, "both sides of a partition left the PDF of a split file to the other"),
            (188, "the same, with a replica that was behind"),
            (438, "replicas answered each other's earlier results without end"),
            (3_746, "a stale run of a changed file restarted its parts with the old version"),
        ] as [(UInt64, String)])
    func `a seed that went wrong with every fault enabled is in order`(_ seed: UInt64, _ what: String) {
        var plan = ClusterPlan(seed: seed)
        plan.enableEverything()
        #expect(plan.run().violations.isEmpty, "\(what)")
    }

    @Test(arguments: regressions) func `a seed that went wrong is in order`(_ regression: Regression) {
        var plan = ClusterPlan(seed: regression.seed)
        plan.kinds = regression.kinds
        plan.requestsSecondPasses = regression.redo
        plan.writesToSinks = regression.sinks
        plan.hasOperatorErrors = regression.operatorErrors
        let outcome = plan.run()
        #expect(outcome.violations.isEmpty, "\(outcome.violations.map(\.text)); \(outcome.faults)")
    }
}
