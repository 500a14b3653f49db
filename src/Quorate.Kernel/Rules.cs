using System.Diagnostics;

namespace Quorate.Kernel;

/// <summary>
/// The points in the code at which a numbered rule takes effect. <c>quorate sim --coverage</c> counts how many seeds reach each one. Their
/// numbers and descriptions are in src/Quorate.Simulation/Coverage/rules.txt.
/// </summary>
internal enum Rule
{
    // Raft (src/Quorate.Protocols/Raft/README.md)
    PreVoteAsked, PreVoteAskedOnHint, CandidateAsksFirstAgain, RemovedVoterStands, PreVoteGranted, PreVoteRefusedSticky, PreVoteRefusedBehind, CampaignedWhenPreElected,
    CampaignedByTransfer, GaveHopelessCampaignUp, VoteGranted, VoteGrantedAgain, LearnerVoted, VoteRefusedTaken, VoteRefusedBehind, VoteRefusedOldTerm, VoteIgnoredSticky,
    MarkJudgedInVote, StaleVoteDropped, Elected, LeaderDeposed, LeaderLostItsQuorum, LinkResetHinted, TransferBegan, TransferSent, TransferGivenUp, Retired, TermRaisedToTheLogs,
    HeardLeader, OldWordOfALeader, StaleLeaderTold, PermissionProven, AppendRejected, SkippedWhatItHas, CutAtConflict, AppendedSeveralTerms, AcknowledgedWhenDurable,
    RoundEchoedBeforeTheDisk, Probed, AppendSplit, EntriesReadFromDisk, AcknowledgedOutOfOrder, StaleRejectionDropped, BackedUpByTerms, LostBaseHeardOf, NewRunForgotten,
    CommittedByCounting, OlderTermNotCounted, TermOpened, RoundConfirmed, ReadWaitsForOpenTerm, ReadsJoinTheNextRound, ReadForwarded, ForwardedReadAnswered, ForwardedReadRefused,
    ReadRefusedWithoutLeader, ChangeAppended, ChangeWaitsForOpenTerm, ChangeWaitsForTheOther, TwoVotersRefused, LearnerNotCaughtUp, ConfigurationRolledBack, LeavingPeerTold,
    RemovedLeaderLeft, LogCompacted, LogHeldForAStream, SnapshotSent, SnapshotNotNeeded, SnapshotRefusedAsTooOld, SnapshotNotStored, SnapshotCameToNothing, InstalledAnew,
    InstalledKeepingTheTail, RecoveredOntoSnapshot, BaseLost, LostBaseFed, DamagedEntryPutBack, BroughtPastItsMark, AskedAboutItsMark, LossQuestionAnswered, LossQuestionIgnored,
    DeniedEntryLeftTheMark, MarkEndedWithoutALeader, LossAcceptedByOperator,

    // Storage (design/storage.md)
    SegmentOpened, RunMoved, StagedRunMoved, SegmentFreed, EmptyBatchWritten, TornBatchCut, BatchWithoutHeader, BegunAnew, RefusedUnknownDamage, HighestMadeDurable, OpeningWritten,
    OpeningStood, CutPassedOver, NoRoomForASegment, ReserveNotGrown, UnswitchedSnapshotRemoved, SnapshotReplacedBySwitch, DamagedSnapshotPassed, WipedMemberLostItsVote,
    WipedMemberGotItBack,

    // Sessions (design/sessions.md)
    NothingPreparedOverConfiguration, PendingThrownAway, FenceSkipped, EpochRaised, LoneTermOpened, NumbersTaken, OldRunRefused, NumbersSentAgain, AttachSentEmpty,
    HandshakeRefusedFromTheLog, SessionMoved, StaleAttachmentClosed, SessionExpired, OldReportNotEchoed, VerdictGiven, HungUpWithoutProof, HungUpBehindItsProof, HungUpUnnamed,
    HungUpForASnapshot, ParkedAnsweredBeforeAWrite, MissedEventSent,

    // Multi-Paxos (src/Quorate.Protocols/MultiPaxos/README.md)
    PrePrepareAsked, PrePrepareAskedOnHint, PrePrepareGranted, PrePrepareRefusedSticky, PrePrepareRefusedTaken, HopelessGivenUp, LeaderSuspected, StoodWhenConnected, StoodByHandOver, BallotGivenUp, BallotBackedOff,
    QuorumLost, HandedOver, HandOverGivenUp, PromisedWhenDurable, PromisedAgain, PrepareIgnored, PromiseOfAnotherBallotDropped, ReportInParts, ChosenByEqualStamp, ValuesAskedFor, ValuesHandedOver, Restamped, HoleClosed, LedByPromises, BallotOpened,
    PromisedByAccepting, OldBallotRejected, BehindAHoleRefused, PutOverAnOlderVote, AcceptedWhenDurable, PeerAskedForItsLog, MissedHeardOf, PeersNewRunForgotten, ChosenByCounting, RoundAnsweredByAQuorum,
    ReadWaitsForTheInherited, ReadAskedOfTheLeader, ReadByLease, StopProposed, StopFound, Switched, LeaderWithoutVoteLeft, LogBeginsLater, StateSent, StateTaken, VotesKeptAboveIt, ChosenByAnEarlierLife, StateLost, LostValueHealed, LossAccepted,

    // ZAB (src/Quorate.Protocols/Zab/README.md)
    ZabLooked, ZabBetterVoteAdopted, ZabNewerRoundJoined, ZabOldRoundTold, ZabEnsembleJoined, ZabVoteUnchallenged, ZabDecided, ZabLinkHinted, ZabLookerCalledBack, ZabLeaderLooks,
    ZabProspected, ZabCalledUnelected, ZabCalled, ZabTurned, ZabYieldedToWhoIsAhead, ZabEpochChosen, ZabHigherEpochChosen, ZabOldEpochRefused, ZabUncountedAck, ZabElected, ZabSyncedByDiff, ZabSyncedByTrunc,
    ZabSyncedBySnap, ZabStreamOpened, ZabStreamLost, ZabTruncated, ZabEstablished, ZabHeardLeader, ZabRoundEchoedBeforeTheDisk, ZabEntriesReadFromDisk, ZabRoundConfirmed,
    ZabReadWaitsForEpoch, ZabReadForwarded, ZabLeaderLostItsQuorum, ZabEpochRenewed, ZabCounterUsedUp, ZabNewRunForgotten, ZabChangeProposed, ZabConfigurationRolledBack, ZabActivated,
    ZabActivationHeardOf, ZabChangeDone, ZabTransferBegan, ZabHandedOver, ZabTransferGivenUp, ZabLogCompacted, ZabInstalled, ZabSnapshotNotStored, ZabRecoveredOntoSnapshot, ZabBaseLost,
    ZabDamagedEntryPutBack, ZabBroughtPastItsMark, ZabAskedAboutItsMark, ZabLossQuestionAnswered, ZabDeniedEntryLeftTheMark,

    // PBFT (src/Quorate.Protocols/Pbft/README.md)
    PbftProposed, PbftFilledForMembership, PbftForwarded, PbftSpread, PbftFloodDropped, PbftAccepted, PbftStampWaitedFor, PbftAbstained, PbftPrepared,
    PbftCommitted, PbftWindowMoved, PbftCheckpointAdopted, PbftLogBegins, PbftStateDiffers, PbftPrimaryCaught, PbftComplained, PbftLeftView,
    PbftBatchAskedFor, PbftOpenedView, PbftTookView, PbftEnteredByWord, PbftHelped, PbftDecisionsFetched, PbftDecisionPutBack, PbftStateCameBack,
    PbftTransferBegan, PbftPartsHeld, PbftPartRefused, PbftInstalled, PbftChangeScheduled, PbftElectorateBegan, PbftTurnEnded, PbftReadPastOrder, PbftReadOrdered,

    // Primary-backup (src/Quorate.Protocols/PrimaryBackup/README.md)
    BackupRegistered, BackupDamageCut, BackupStoodAside, BackupRowTold, BackupAskedAgain, BackupTookOver, BackupWaitedForLease,
    BackupTermOpened, BackupSteppedDown, BackupCommitted, BackupTooFew, BackupOldTermNotClosed, BackupRemovalAsked, BackupDiskLags,
    BackupAdditionAsked, BackupReadByLease, BackupReadByRound, BackupReadWaited, BackupCutAtConflict, BackupAppendRefused,
    BackupStateLost, BackupSnapshotSent, BackupSnapshotInstalled, BackupHandoverBegan, BackupResigned, BackupHandoverGivenUp,

    // Totem (src/Quorate.Protocols/Totem/README.md)
    TokenCopyDropped, MessageToldAgain, MissingAskedFor, HeldBackByFlowControl, TokenRested, RestCancelled, TokenSentAgain, FailedToReceive, RingHinted, GatherEntered, AccusingJoinDropped,
    StaleJoinDropped, MemberStoodAside, FailedByItsLinks, SilentLeftOut, LeftOutByHearing, WentAlone, SearchBegunAnew, NotHeardByAll, FlappingMemberWaits, Admitted, CommitTokenRefused,
    CommitCopyDropped, RingEntered, OldMessagesExchanged, LeftBehindAHole, RingInstalled,
    WordWaitedForTheDisk, EpochPlanned, LogTakenFromTheBest, LogSwitched, EpochOpened, LostEntryDenied, MarkedTookNoSeat, TotemLossAccepted, OrderedAheadOfTheLog, EpochEndedAtAHole,
    EpochClosedByChange, FetchedFurtherBack, FedBesideTheRing, SnapshotSupplied, SnapshotInstalled,
}

/// <summary>Records which rules the current thread has reached. The calls are compiled only with -p:Mutants=true.</summary>
internal static class Rules
{
#if MUTANTS
    [ThreadStatic] private static ulong[]? t_reached;

    private static ulong[] Reached64 => t_reached ??= new ulong[(Enum.GetValues<Rule>().Length + 63) / 64];

    /// <summary>Returns and resets the set of rules that this thread has reached.</summary>
    public static ulong[] Take()
    {
        var taken = Reached64;
        t_reached = null;
        return taken;
    }
#endif

    /// <summary>Records a rule if the condition holds. Other builds do not evaluate the condition.</summary>
    [Conditional("MUTANTS")]
    public static void Reached(Rule rule, bool when)
    {
        if (when) Reached(rule);
    }

    [Conditional("MUTANTS")]
    public static void Reached(Rule rule)
    {
#if MUTANTS
        Reached64[(int)rule >> 6] |= 1UL << ((int)rule & 63);
#endif
    }
}
