using System.Diagnostics;

namespace Quorate.Kernel;

/// <summary>
/// Deliberate bugs for mutation testing, each named after the rule that it breaks. The simulations must detect every one. They are compiled
/// only with -p:Mutants=true. To plant a wrong value, call <c>Mutants.Swap(Mutant.X, ref right, wrong)</c>; for anything else, test
/// <c>Mutants.On(Mutant.X)</c> inside <c>#if MUTANTS</c>.
/// </summary>
#if MUTANTS
public // theories are given it
#else
internal
#endif
enum Mutant
{
    None,

    // Raft (raft.md §20, by its numbers)
    CountSelfAtAppend, AckUngated, VoteForgottenInTerm, StaleVoteCounted, StaleRejectionUsed, AckLastIndex, CommitPastVerified, TruncateUnconditionally,
    CommitOlderTermByCounting, DurableByIndexNotTicket, ConfigurationBeforeOwnTerm, ReadIndexBeforeOwnTerm, VoteRequestUngated, MatchKeptAcrossTerms, KeepTailOnInstall,
    MatchFromRejection, VoteForgottenAtRestart, TermForgottenAtRestart, VoteGatedOnItsTerm, VoteReplyUngated, EvenMajorityIsHalf, QuorumIsTheRest, TimerResetByRefusedVote, PreVoteGrantIsContact, NonVoterCampaigns, LearnerRefusesVotes, RemovedAtAppend,
    StaleAppendTaken, StaleAckTaken, DeposedLeaderAppends, UnknownTermMatches, LogNotComparedInVotes, InstallAckUngated, RemovedLeaderStays,
    ConfigurationNotRolledBack, TransferIgnored, VoteInHigherTermForgotten, LeaderBeginsAtCommit,

    // The mark, the dialogue that ends it early (storage.md §2.4, docs/decisions/0009), and a log that lost its base (§4.5)
    LossAnsweredUngated, LossAnswerForgetsPending, LossCountsItself, LossByBareQuorum, MarkIgnoredInVotes, MarkedStands, LostBaseForgotten, LostBaseUnfed,

    // Paxos and CASPaxos (paxos.md §11: 1, 21, 2b, 3, 4, 5, 6, 6', 20; 2, 8, 9, 18, and what §8.4 and §8.5 forbid)
    PaxosPromiseUngated, PaxosVoteUngated, PaxosBallotReusedAfterRestart, PaxosAcceptKeepsPromise, PaxosAcceptBelowPromise, PaxosValueByCount, PaxosStalePromiseCounted, PaxosMessagesCounted, PaxosPromiseReportsPromised,
    RegisterCacheKeptOnFailure, RegisterCacheBeforeOwnVote, RegisterReadFromPhaseOne, RegisterRefusedFromPhaseOne, RegisterRetriedBlindly, RegisterClientForgotten, RegisterRefusalForgotten, RegisterErasedWithoutAges, RegisterErasedOverPromise, RegisterCollectedByQuorum, RegisterCacheKeptOverCollection,
    RegisterRescanSkipped, RegisterRescanUngated, RegisterOlderEpochAnswered, RegisterReplacedInOneChange, RegisterWipedCounts, RegisterNewcomerKeepsState,

    // storage.md
    AcknowledgeBeforeSync, RecoveryTrustsCache, NoOpeningAfterRecovery, SegmentFreedEarly, PromiseLeavesWithSegment, TornTakenForDamage, HeaderBehindLeftOut, SnapshotUsedUnread, NeededCountsOwnBatch, OpeningNamesTheTorn, FactsFromWhatGathers, WipedMemberVotes, OneChangeReplacement,
    SecondHeaderIgnored, HigherHeadersNotSearched, SparesNotSearched, KeyUnchecked, PreviousChecksumUnchecked, OldBatchesRead, HighestNotWrittenAgain, FailedSyncTriedAgain, DamageTakenForTorn, CutReadAgain,
    OpeningTakesTheCutNumber, OpeningOverTheCut, OpeningCountsItself, OpeningForgetsConfigurations, OpeningForgetsMark, OpeningForgetsBegin, EmptyBatchLeftOut, MovedUnderOldStamp, MovedStagedAsLog, AdoptionUnsaid, StagedNothingUnsaid,
    SegmentUsedUnnamed, FullDiskStops, LastSpareForAll, ReserveUngrown, ReserveAsLastSnapshot, SnapshotUnnamed, SnapshotNotReadBack, InstalledWithoutSwitch, SnapshotReplacedEarly, IdentityOneSlot, RowEncodedLate, BornRowEncoded, FormedByQuorum,

    // A new cluster that begins with one survivor
    NewClusterLetsInAtOnce, NewClusterCountsOn, NewClusterWithoutTail, NewClusterTakesAnyVote, NewClustersAlike,

    // A new cluster that begins with ZooKeeper's data
    ImportIgnoresEpoch, ImportCountsEmptyMembers, ImportAcceptedWithoutData,

    // A leader whose disk is full
    FullLeaderStays, FullLeaderHandsOverToAnybody,

    // An older copy of one member's directory
    OlderCopyBelieved, CopiesKnownByRunsAlone, BeganUnasked, PartitionsBeginUnasked, LearnerTrustsOlderCopy, LearnerIsNoWitness,
    OnlyRootQuorumAsked,

    // Large clusters (sessions.md §4.3, partitions.md §3.4)
    WindowIgnoresMembers, ReferralOmitted,

    // sessions.md
    WaiterFoundByNumberAlone, LaterNumberFirst,
    FenceUnchecked, StreamNumberTwice, ResendOnlyOnLeaderChange, EventAfterReply, AttachJudgedLocally, ExpireWithoutExtraSpan,
        LastOneLeavesAtOnce, ServeForever, PendingKeptAcrossTerms, StaleAttachmentServed, SyncAnsweredLocally,
    EmptiedAttachResentWhole, QueueKeptAcrossTerms, PreparedOverConfiguration, EpochBitFromConfiguration, PositionResetByRemoval, ServedWithoutBeingNamed,
    ClientsReadUnproven,
    TouchBehindHandshake, TouchesSentOnce, OldReportEchoed, ReportEchoedByPart, ClaimKeptAcrossLeaders, SpanKeptAcrossLeaders, AttachDoesNotTouch, ExpireBeforeQueuedAttach, VerdictsLeftOut, VerdictOfWhoLags,
    ApplyLagIgnored, InstallWithConnectionsOpen, OlderConnectionStays, EphemeralsOutliveTheirSession, MissedEventForgotten, WatchRegisteredLate, PersistentTakenWithOneShot, EventUnfiltered, ParkedReadsAfterApply, ListChangesInTheMiddle, EventInsideList,

    // Multi-Paxos (paxos.md §11, by its numbers, and §16)
    SlotsPromiseUngated, SlotsBallotReusedAfterRestart, SlotsAcceptKeepsPromise, SlotsAcceptBelowPromise, SlotsStalePromiseCounted, SlotsChosenPastVerified, SlotsOpenBehindOwnLast, SlotsPartOfReportCounted, SlotsForgottenIsFree,
    SlotsLeaseWithoutBound, SlotsLeaseFromReply, SlotsLeaseForgottenAtRestart, SlotsLeaseIgnored, SlotsStopPassed, SlotsSwitchedUnknown, SlotsPhasesSwapped, SlotsPromiseReportsPromised, SlotsVoteUngated, SlotsCountSelfAtPropose,
    SlotsStaleVoteCounted, SlotsReadBeforeOpen, SlotsAckOwnLast, SlotsGapsAccepted, SlotsPrepareUngated, SlotsInstallUngated, SlotsTailLostWithSnapshot, SlotsLostVoteIgnored,
    SlotsValueByCount, SlotsAppendedOverVotes, SlotsLossByMajority, SlotsDirectoryIgnored,

    // ZAB and its elections (zab.md §6, and what its "On this host" forbids)
    ElectionChallengeUnchecked, ElectionLeaderUnasked, ElectionStrangersCounted, ElectionVoteKept, ElectionWholeVotesCompared, ZabAcceptedForgotten, ZabAckEpochUngated,
    ZabAckGatedOnTheWriteBefore, ZabAckUngated, ZabAttemptIgnored, ZabClaimsWhatItApplied, ZabCommitsPastItsStream, ZabConfigurationNotRolledBack, ZabCounterOverflows,
    ZabDeliversWhileSyncing, ZabLeadsFromBehind, ZabMarkPromises, ZabMarkedStands, ZabNewEpochUngated, ZabNewQuorumAlone, ZabOldAckTaken, ZabOldEpochFollowed, ZabOldQuorumAlone,
    ZabProposesEarly, ZabRankedByLength, ZabReadsBeforeEstablished, ZabRemovedLeaderStays, ZabSelfAcksEarly, ZabSyncLooksForward, ZabUncountedAckCounted,

    // PBFT (pbft.md §14 and §17): durability, quorums and certificates, views, checkpoints and catching up, what only this host asks
    PbftPreparesBeforeDisk, PbftCommitsBeforeDisk, PbftProposesBeforeDisk, PbftCheckpointBeforeDisk, PbftCountsUndurableSelf, PbftPendingViewForgotten, PbftProposesAgainAfterRestart, PbftSpeaksWithLostRecords,
    PbftQuorumTwoFPlusOne, PbftPrimaryPrepares, PbftSignersUnchecked, PbftTakesSecondOrder, PbftDecisionUnchecked, PbftStableUnchecked, PbftPartUnchecked,
    PbftForgetsPrepared, PbftMajorityOfCertificates, PbftLastOfTheFirstList, PbftOpensWithFewer, PbftPlanUnchecked, PbftExecutesAgain, PbftJoinsTheHighest, PbftViewChangeSaidOnce, PbftViewTimedAtOnce, PbftTimeoutResetByView,
    PbftKeepsDifferentState, PbftLogBeginsUncertified, PbftOverBoundary, PbftChangeAtNextCheckpoint, PbftViewIsPosition, PbftServesByFewer, PbftRequestsNotSpread, PbftStampHasLowerBound, PbftClientBelievesOne,
    PbftTurnTouchesTimeout, PbftWaitsForTheGone, PbftWeakAnswersBesideReads, PbftReadsWithoutEnd, PbftReadsBehindItsAnswers, PbftDarkUntilCheckpoint,
    PbftServingTimeTrusted, OutcomeForgottenLate,
    PbftAnswersWhoAskedLast, PbftSpeaksForOthers, PbftSilenceByFewer, PbftSilentInTurn, PbftTakesBackInOrderOnly, PbftVouchedByItself,

    // Totem's ring (totem.md §12, by its races: 1, 2, 2, 4, 6, 7, 11, 13, 17, 18, 19)
    AruRaisedByAnybody, SafeOnOneVisit, DiscardOnOneVisit, RingNumberForgotten, RingNumberRollsBack, CommitCopyTaken, WindowUnsigned, OneWayLinksIgnored, InstalledBeforeAllTold, OnlyOwnHolesCount, DeliveredOverHoles,

    // Totem's log on the ring (totem.md §10, §12: 8, 9, 22, 23; §17: H3, H4, H7), and three that its own worlds found
    WordUngated, LongestLogIsBest, MinorityPlans, MarkedMemberCounts, DeniedByTheNewestVoters, MarkedLogIsBest, ReceivedCountsAsHeld, OneHolderDecides, OrderedBehindConfiguration, EpochBeforeItsLog, ReadAnsweredLocally, ReadAfterHalfARotation, ProvenByReceipt,
    OldSupplyTaken, VotersOfAWordKept,

    // Primary-backup: the root's row, and the cores (primary-backup.md §12, §13)
    ChangeWithoutVersion, ElectedByCachedView, RefusalKeepsVersion, DirectoryTakenUnversioned, UncleanStaysInSync, TermKeptOverRestart,
    OldRunJoins, RemovedIsEligible, EligibleKept,
    ActsUnregistered, CutToCommitAtStart, GrantForgottenAtRestart, GrantForgottenInNewTerm, PromotionCutsToDelivered, AckByNamesake,
    ShrunkUnconfirmed, GrownLate, RemovedStillGates, GrowsWhileWaiting, LagForgivenByWords, JoinsBehind,
    CommitsOverOldLease, MinInSyncIgnored, CommitsOldTerm, PrimaryCountsUnsynced, AsyncWithoutLease, CommitsPastVerified, OldTermTaken,
    TermsNotCompared, AcksOwnLast, BackupAckUngated, LeaseFromReceipt, LeaseWithoutBound, OneEchoIsEnough,
    ReadsBeforeTakeover, InstalledUngated,

    // Atomic commit (atomic-commit.md §15: 1, 2, 3, 8, 7, and what its "Found here" lists; then three-phase commit: 10, §4.3)
    CommitYesBeforeDisk, CommitToldBeforeDisk, CommitForgottenByFirst, CommitDoubtIsAbort, CommitDoubtForgottenAtRestart,
    CommitAcknowledgedBeforeDisk, CommitUnknownIsAborted, CommitVotesCountedTwice, CommitTakesLateAbort, CommitNothingIsAborted,
    CommitOrphanIgnored, ThreePhaseSkipsTheThird, ThreePhaseHearsTheDead, ThreePhaseRestartedTakesPart,

    // The space of typed primitives, and its lines (design/primitives.md §2, §3, §5)
    SpaceVersionUnchecked, SpaceEndUnforeseen, SpaceEndUntold, SpaceDueKeptAcrossTerms, SpaceRefusedKeepsChanges, SpaceAnswerNotKept, SpaceNumberTwice,
    SpaceRowEncodedLate, SpaceBornRowEncoded,
    LineTryPassesWhoWaits, LineHeavyWaitsForever, LineTokenOfRequest, LineGivesUpUnheard, LineFreeWhileSharing, LineSharedForOneOnly,
        LeaseEndUntold,
    DataConditionOfApplied, DataOwnerKept, DataCheckPassed, TransactionKeepsPart, FenceNotRaised, FenceDroppedUnheard, LifeByWallClock,
        LifeSetBackByLeader, LifeEndedByOneThatLies, LifeWaitsForWallClocks,

    // Transactions that span partitions (design/transactions.md)
    DecidedAfterNever, DecidedByAnybody, NeverSaidUnwritten, DecisionForgotten, ReadRowsUnlocked, LockedRowRead, LockedRowChanged,
    LockedRowEnds, LockedLifeEnds, FenceUnlocked, FenceMarkStarved, FinishedByAnybody, GivenUpUnasked,
    LocksUncountedAfterRestart, DecisionNamesFirstOnly, DecisionEndsWithSession, DecisionForgottenUnfinished, FinishedTwice,
    AskedOutcomeDropped, ForgottenIsNever, FinishBudgeted, QueueItemUnlocked, ReservationIgnored, RetiredDeciderReturns,
    DecisionScanRestarts, DecisionNamesAnyPartition, AbandonedInSmallBatches, ReleasedLocksUncounted,

    // Convergent data (src/Quorate.Primitives/Convergent)
    AbsentIsRemoved, ContextOvertakesData, DotsOfOldRun, RemovalUnseen,
    GapCountsAsSeen, SeenChangeTakenAgain, WriteReplacesUnseen, RemovalTakesUnseen, SiblingsWithoutEnd, StampByClockAlone,
    SiblingsAsTheyCame, PrintOfKeyAlone, TreeForgetsRemovals, CounterTakesAll, DotsCountedByEntry, CutOffIsAbsent, LateWatcherMisses,
    CounterKeepsReplacedShare, PullSpansRestart, GossipStopsWithoutHandOver,

    // Partitions of groups (design/partitions.md §2, §4)
    MissingGroupEnds, LostNumbersGivenAgain, SeatSaidUnwritten, OverReadAgain, FirstListForgotten, FormatRaisedByHolders,
    HandedToWhoIsClosed, FullMemberLeadsPartitions, StuckLogStays, WindowTakenWhole, GoneWritesKeepRoom, BrokenGoesOn,
    PartitionsBeatSlowly, PartitionsReadUnproven, NameFreeAtOnce, ReplacedInQuietOnly,
    MemoryKeepsItsDirectory, MappedOutlivesItsMachine, RenewedBesideTheOld, RenewedInOldEpoch, RenewedAtOnce,
    RecoveredEpochsGoOn, RemovedMemberAwaited, AbandonedWithoutForce,
    RestsWithClients, OneInheritsAll, NobodyStandsIn, EntriesByNumber, SnapshotsAsTheyCame, WaitingSnapshotGrowsOld,
    IncarnationVotesAsFormer, FormerIncarnationRead, RefusedRemovalDrains,

    // Readiness and redundancy (design/partitions.md §9)
    ReadyWithoutGossip,
    ReadyWithoutPartitions, ReadyWithoutRootVote, ReadyAwaitsLostPartition, SafeToStopCountsLinks, HealthCountsLinks,

    // Work queues and barriers (design/primitives.md §9)
    QueueTakerPassesWhoWaits, QueueGivingUpCounts, QueueRetriesInStep, QueueCompletedByAnybody, QueueItemHeldFromHearing,
    QueueAdderPassesWhoWaits, QueueSkipsClaimedItem, QueueWaiterUnfenced, BarrierCountsWhoLeft, BarrierEnteredAgain,
    CountdownPassesZero, CountdownForgetsZero, CountdownKnownByNumber, OwnRunsEverywhere, QueueGivesBackWithRoomOnly,

    // The memory budget (design/sessions.md §4.5)
    MemoryHasNoReserve, MemoryOfPeersIgnored, MemoryNeverCompacted, LogsInMemoryUnlimited, ReplayPeaksAddUp,

    // The catalogue of partition groups, and where their replicas stand (design/partitions.md §4, §6)
    CatalogueNumberTwice, CatalogueListedEarly, CatalogueAnyDirectory, CatalogueMissingIsGone, CatalogueEpochBack, CatalogueForgetsEarly,
    PlacementLeadsFromOne, PlacementSharesHost, PlacementForgetsOthers, PlacementChoosesWhoIsAway,
    PlacementSharesZone, PlacementForgetsLabels,
    MoveTakesFormerDirectory, MoveToWhoHasOne, OldLeavesFirst, JoinerTakesItselfForFounder, MovedUncommitted,
    MoverTrustsOldCatalogue, StrayBelievesItself, MovedOfAnotherMove, CalledOffByOldProof, OldBackupLeavesFirst,
    LossAcceptedBesidePrimary, AsyncLossUntold, SessionsOutliveLoss, LostNumbersAwaited, LastInSyncForgotten, OwnDiskForgiven,
    ElectsByOldReports, OneWordIsEnough, SilentBeforeItsTerm,

    // The members' side for typed clients (design/primitives.md §1, §2, §5 to §7)
    PingAnsweredAtOnce, PingForgottenByNextLeader, ZxidForeseenFromApplied,
    TypedTimeoutOfMember, TypedNumberUnknown, TypedReadOfOldState, TypedLastStateMissed, TypedReplyPassesChanges, TypedBeforeAllKnow,

    // Typed clients (design/primitives.md §3, §5)
    LostCountsFromAnyAnswer, LostSessionKept, UnansweredSentAnew, LeavesOnlyWhatWasAnswered, SharedPlaceUnnamed,

    // Rows that typed clients follow (design/primitives.md §6)
    FollowGoesOnFromPart, FollowShowsOlderPage, FollowListsFirst,

    // Access, security settings and TLS (design/access.md)
    CertificateIsAnyUser, RevocationSkipsConnections, WriterManagesGroups, FenceNeedsNoPermission, GossipSkipsGate, MessagesSkipGate,
    HttpSkipsGate, WriterSeesStoredValue, FenceAuditedEarly, EmptySettingClearsSecurity, AnyRootTrusted,
    ReadersNeverPause, ReaderKeepsTicket, ReaderPassesReservation, ReaderStoresWithoutLimit,

    // Fences across partitions (primitives.md §4)
    FenceJudgedByOtherLog, FenceTokenTrusted, FenceFloorUnsynced, FenceFloorOutdated, FenceUnreachableIsLost, FenceSpellingKept,
    FenceSpellingsUnmerged, BareFenceIsDefault,

    // Revoked sessions (sessions.md §9)
    RevokedReleasedAtOnce, RevokedNotCountedAnew, RevokedPingsAnswered, RevokedReportEchoed, RevokedPulseEchoed, RevokedAttaches,
    RevokedNotInSnapshot,

    // Groups partitioned by key (keys.md)
    OlderClientRoutesByName, ForeignKeyAccepted, EmptiedPartitionTrustsOldToken, MergeSkipsMissingPage, FollowShowsPartOfVersion,
    FollowCompleteAfterOnePartition, KnownGroupLookedUpAgain,

    // Who is there (src/Quorate.Protocols/Gossip/README.md, by its rules)
    SwimStartForgotten, SwimRefutesAtSame, SwimRefutesByOne, SwimOldWordRevives, SwimAnswersForOthers, SwimUnsentForgiven,
    SwimOneAccuserIsEnough, SwimAwaitsTheMissing, SwimAccusedUntold, SwimFeelsWell, SwimForgetsTheDead, SwimHearsayKills,
    SwimReturnsWhileLeaving, SwimAnyIncarnation, SwimSleepCounts, SwimRumoursNeverEnd,
    SwimClientUndefended, SwimStrangerKept, SwimClientOutlivesMember,

    // Taking a backup (docs/design/backup.md)
    BackupTrustsHold, BackupHoldNeverExpires, BackupFreezesStaleReplica,

    // Broadcast trees (src/Quorate.Protocols/Broadcast/README.md, by its rules)
    TreeLifeReused, TreeOldLifeHeard, TreeReachIgnored, TreeDownUntold, TreeUpUntold, TreeUnsentForgotten, TreeDownStaysAsked,
    TreeAsksOneOnly, TreeGoneUnsaid, TreeDoublesKept, TreeSourceForgone, TreeSendsToAll, TreeEarlyPassesGap, TreeMissedUnsaid,
    TreeLateDelivered, TreeKeptTooShort, TreeOldForNew,

    // Messages between clients (src/Quorate.Runtime/Messages/README.md, by its rules)
    MessageToStranger, MessageBegunUntold, MessageToNobody, MessageWaitsForEver, MessageLossUncounted, MessageUnseenLost,
    MessageReplyOfAnybody, MessageSaidTwice, MessageHeardTwice,
}

/// <summary>Selects the bug that is planted on the current thread.</summary>
internal static class Mutants
{
    /// <summary>Replaces the right value with the wrong one if the specified bug is planted.</summary>
    [Conditional("MUTANTS")]
    public static void Swap<T>(Mutant mutant, ref T right, T wrong)
    {
#if MUTANTS
        if (On(mutant)) right = wrong;
#endif
    }
#if MUTANTS
    [ThreadStatic] private static Mutant t_planted;

    public static Mutant Planted { get => t_planted; set => t_planted = value; }

    public static bool On(Mutant mutant) => t_planted == mutant;

    [ThreadStatic] private static bool t_isByzantine;

    /// <summary>
    /// Gets or sets whether the member on this thread behaves maliciously toward clients and peers. This is not a bug, but a fault that a
    /// PBFT group must tolerate.
    /// </summary>
    public static bool IsByzantine { get => t_isByzantine; set => t_isByzantine = value; }
#endif
}
