namespace Quorate.Kernel;

/// <summary>The events of protocol cores that concern operators. <c>CoreLogMessages</c> has their sentences, which explain their numbers.</summary>
internal enum CoreEvent : byte
{
    EntryRepaired,
    EntryDiscarded,
    EntryLossAccepted,
    LaterEntriesDiscarded,
    DamageResolved,
    TailLossAccepted,
    HoleClosed,
    BecameVoter,
    BecameLearner,
    NotParticipating,
    ChangeRetried,
    GroupLost,
    ProtocolViolated,
    StateUnusable,
    SnapshotPartRejected,
    DeliveredEntriesLost,
    BackupLagging,
    TookOver,
    PrimaryWithoutState,
    ViewChanged,
    ReplicaRemoved,
}
