// Decodes the status of a cluster.

import ClusterModel
import Reports
import Wire

extension NodeStatus {
    package init(_ message: Ocr_V1_NodeStatus) {
        self.init()
        id = message.id
        name = message.name
        address = message.address
        version = message.version
        state = NodeState(rawValue: message.state) ?? .unknown
        boot = message.hasBoot ? message.boot : nil
        incarnation = message.hasIncarnation ? message.incarnation : nil
        ageSeconds = message.hasAgeSeconds ? message.ageSeconds : nil
        zone = message.zone.isEmpty ? nil : message.zone
        workers = message.hasWorkers ? message.workers : nil
        busy = message.hasBusy ? message.busy : nil
        pending = message.hasPending ? message.pending : nil
        running = message.hasRunning ? message.running : nil
        done = message.hasDone ? message.done : nil
        failed = message.hasFailed ? message.failed : nil
        stolenIn = message.hasStolenIn ? message.stolenIn : nil
        stolenOut = message.hasStolenOut ? message.stolenOut : nil
        outbox = message.hasOutbox ? message.outbox : nil
        shardsPrimary = message.hasShardsPrimary ? message.shardsPrimary : nil
        shardsHeld = message.hasShardsHeld ? message.shardsHeld : nil
        jobsPerSecond = message.hasJobsPerSecond ? message.jobsPerSecond : nil
        rssBytes = message.hasRssBytes ? message.rssBytes : nil
        suspicionsRefuted = message.hasSuspicionsRefuted ? message.suspicionsRefuted : nil
        drainDeadline = message.hasDrainDeadline ? message.drainDeadline : nil
        pid = message.hasPid ? message.pid : nil
        uptimeSeconds = message.hasUptimeSeconds ? message.uptimeSeconds : nil
        paused = message.hasPaused ? message.paused : nil
        sandbox = message.hasSandbox ? message.sandbox : nil
        languages = message.languages
        engine = message.hasEngine ? message.engine : nil
        slots = message.slots.map { SlotStatus($0) }
        dataDir = message.hasDataDir ? message.dataDir : nil
        droppedDatagrams = message.droppedDatagrams
        datagramsBlocked = message.hasDatagramsBlocked ? message.datagramsBlocked : nil
        secondsToDrain = message.hasSecondsToDrain ? message.secondsToDrain : nil
        leased = message.hasLeased ? message.leased : nil
        ledger = message.hasLedger ? message.ledger : nil
        refusedConnections = message.refusedConnections
        malformedRequests = message.hasMalformedRequests ? message.malformedRequests : nil
        held = message.hasHeld ? message.held : nil
        drainReason = message.hasDrainReason ? message.drainReason : nil
        stealAnswers = message.hasStealAnswers ? message.stealAnswers : nil
        stealMsMedian = message.hasStealMsMedian ? message.stealMsMedian : nil
        stealMsP99 = message.hasStealMsP99 ? message.stealMsP99 : nil
        cloudNotice = message.hasCloudNotice ? message.cloudNotice : nil
        stealing = message.hasStealing ? message.stealing : nil
        reused = message.hasReused ? message.reused : nil
        waitingSeconds = message.hasWaitingSeconds ? message.waitingSeconds : nil
        waitingShare = message.hasWaitingShare ? message.waitingShare : nil
        costPerHour = message.hasCostPerHour ? message.costPerHour : nil
        costSoFar = message.hasCostSoFar ? message.costSoFar : nil
        fetchedImages = message.hasFetchedImages ? message.fetchedImages : nil
        fetchedBytes = message.hasFetchedBytes ? message.fetchedBytes : nil
        instructionSet = message.hasInstructionSet ? message.instructionSet : nil
        waits = message.waits.map { WaitingStatus($0) }
        replicas = message.hasReplicas ? message.replicas : nil
        joinProblem = message.joinTrouble.isEmpty ? nil : message.joinTrouble
        keylessMembers = message.keylessMembers
        addressProblem = message.addressTrouble.isEmpty ? nil : message.addressTrouble
        addressLacksOnlyDatagrams = message.addressLacksOnlyDatagrams
        engineMode = message.hasEngineMode ? message.engineMode : nil
        readers = message.readers.map { ReaderStatus($0) }
        webAddress = message.hasWebAddress ? message.webAddress : nil
        diskFreeBytes = message.hasDiskFreeBytes ? message.diskFreeBytes : nil
        diskBytes = message.hasDiskBytes ? message.diskBytes : nil
        stopped = message.stopped
        health = message.hasHealth ? HealthStatus(message.health) : nil
        modelDigests = message.modelDigests
        pagesPerSecond = message.hasPagesPerSecond ? message.pagesPerSecond : nil
    }
}

extension HealthStatus {
    package init(_ message: Ocr_V1_HealthStatus) {
        self.init()
        passedOver = message.passedOver
        symptom =
            message.symptom.isEmpty ? nil : MemberSymptom.allCases.first { $0.name == message.symptom } ?? .unknown
        silentPeers = message.silentPeers
        silentCount = Int(message.silentCount)
        cutOff = message.cutOff
    }
}

extension ReaderStatus {
    package init(_ message: Ocr_V1_ReaderStatus) {
        self.init()
        name = message.name
        pages = message.pages
        failed = message.failed
        running = message.running
        spent = message.spent
        problem = message.trouble.isEmpty ? nil : message.trouble
    }
}

extension WaitingStatus {
    package init(_ message: Ocr_V1_WaitingStatus) {
        self.init()
        kind = Kind(rawValue: message.kind) ?? .unknown
        what = message.what
        jobs = message.jobs
        more = message.more
        seconds = message.seconds
        reason = message.reason
        best = message.best
    }
}

extension SlotStatus {
    package init(_ message: Ocr_V1_SlotStatus) {
        self.init()
        slot = Int(message.slot)
        state = message.state
        pid = message.hasPid ? message.pid : nil
        job = message.hasJob ? message.job : nil
        source = message.hasSource ? SourceReference(bytes: Array(message.source)) : nil
        runningSeconds = message.hasRunningSeconds ? message.runningSeconds : nil
        jobsDone = message.hasJobsDone ? message.jobsDone : nil
        rssBytes = message.hasRssBytes ? message.rssBytes : nil
        language = message.hasLanguage ? message.language : nil
    }
}

extension StatusReport {
    package init(_ message: Ocr_V1_StatusResponse) {
        self.init()
        cluster = ClusterStatus(message.cluster)
        work = WorkStatus(message.work)
        batches = message.batches.map { BatchStatus($0) }
        nodes = message.nodes.map { NodeStatus($0) }
        answeredBy = message.answeredBy
        verdicts = message.verdicts.map { ClaimReport($0) }
    }
}

extension ClusterStatus {
    package init(_ message: Ocr_V1_ClusterStatus) {
        self.init()
        name = message.name
        nodesAlive = message.hasNodesAlive ? message.nodesAlive : nil
        nodesTotal = message.hasNodesTotal ? message.nodesTotal : nil
        shards = message.hasShards ? message.shards : nil
        replicas = message.hasReplicas ? message.replicas : nil
        underReplicatedShards = message.hasUnderReplicatedShards ? message.underReplicatedShards : nil
        protocolVersion = message.hasProtocolVersion ? message.protocolVersion : nil
    }
}

extension WorkStatus {
    package init(_ message: Ocr_V1_WorkStatus) {
        self.init()
        jobs = JobCounts(message)
        total = message.total
        jobsPerSecond = message.hasJobsPerSecond ? message.jobsPerSecond : nil
        etaSeconds = message.hasEtaSeconds ? message.etaSeconds : nil
        duplicates = message.hasDuplicates ? message.duplicates : nil
        divergent = message.hasDivergent ? message.divergent : nil
        imagesPerDollar = message.hasImagesPerDollar ? message.imagesPerDollar : nil
        complete = message.complete
        unknownShards = message.unknownShards
        deferred = message.hasDeferred ? message.deferred : nil
        unreachable = message.hasUnreachable ? message.unreachable : nil
        reused = message.hasReused ? message.reused : nil
        watches = message.hasWatches ? message.watches : nil
        costPerHour = message.hasCostPerHour ? message.costPerHour : nil
        costSoFar = message.hasCostSoFar ? message.costSoFar : nil
        costToFinish = message.hasCostToFinish ? message.costToFinish : nil
        damaged = message.hasDamaged ? message.damaged : nil
        lowConfidencePages = message.hasPoorPages ? message.poorPages : nil
        accuracy = message.hasAccuracy ? message.accuracy : nil
        otherLanguagePages = message.otherLanguagePages
        hasAllConfidences = message.poorPagesComplete
        completeness = CompletenessReport(message.completeness)
        files = message.hasFiles ? message.files : nil
        pages = message.hasPages ? message.pages : nil
        pagesPerSecond = message.hasPagesPerSecond ? message.pagesPerSecond : nil
        clusterPaused = message.clusterPaused
    }
}

extension ClaimReport {
    package init(_ message: Ocr_V1_VerdictMessage) {
        self.init()
        claim = message.claim
        batch = message.batch.isEmpty ? nil : message.batch
        proved = message.proved
        evidence = message.evidence.map { ($0.subject, $0.value) }
    }
}
