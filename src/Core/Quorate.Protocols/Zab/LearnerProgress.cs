using Quorate.Protocols.Leading;
using Quorate.Protocols.Quorums;

namespace Quorate.Protocols.Zab;

/// <summary>The state of the leader's stream to a learner.</summary>
internal enum LearnerState : byte
{
    /// <summary>The learner has not requested a stream. The leader keeps inviting it.</summary>
    Away,

    /// <summary>The learner's ACK-E arrived. Its stream opens when the leader is elected.</summary>
    Waiting,

    /// <summary>The leader pipelines entries, up to the window's limits.</summary>
    Streaming,

    /// <summary>A snapshot is being transferred. The leader sends only heartbeats.</summary>
    Snapshot,
}

/// <summary>A leader's record of one learner. Invariant: 0 &lt;= Match &lt; Next &lt;= Log.Last + 1.</summary>
internal sealed class LearnerProgress(ReplicaId id, ulong directory) : PeerWindow(id, directory)
{
    public LearnerState State;

    public override bool IsReceivingSnapshot => State == LearnerState.Snapshot;

    /// <summary>The discovery steps, in order: CEPOCH was received, NEWEPOCH was sent, and a valid ACK-E was received.</summary>
    public bool SentCEpoch;
    public bool GotNewEpoch;
    public bool Promised;

    /// <summary>Whether the learner could lead.</summary>
    public bool CanLead;

    /// <summary>
    /// Whether the learner votes in an active configuration. Voters receive proposals; observers receive only committed entries.
    /// </summary>
    public bool IsVoter;

    /// <summary>Whether the latest configuration removed the learner. It gets entries until that is known to be committed.</summary>
    public bool Leaving;

    /// <summary>The learner's run, followed by the attempt number of its stream and the index at which the stream began.</summary>
    public ulong Run;
    public long Attempt;
    public long Begin;

    /// <summary>Whether the stream's first message, which may be empty, was sent.</summary>
    public bool Opened;

    /// <summary>Whether the previous stream lost a message. If so, one message is sent at a time until one is acknowledged.</summary>
    public bool StopAndWait;

    /// <summary>The index below which the learner lost its state. It needs a snapshot at or above it (storage.md §4.5).</summary>
    public long LostBase;

    /// <summary>The latest configuration that the learner durably knows to be committed.</summary>
    public long Activated;
}

/// <summary>Selects the value that the leader counts for each voter.</summary>
internal enum VoterValue : byte
{
    /// <summary>1 if its CEPOCH arrived.</summary>
    SentCEpoch,

    /// <summary>1 if its ACK-E arrived and is valid.</summary>
    Promised,

    /// <summary>Its match index.</summary>
    Match,

    /// <summary>The latest round that it acknowledged.</summary>
    Round,

    /// <summary>The time of its last message.</summary>
    Contact,

    /// <summary>The latest configuration that it knows to be committed.</summary>
    Activated,
}

/// <summary>Supplies the selected value for each voter. The leader's own value is passed in.</summary>
internal readonly struct LearnerValues(ZabState state, VoterValue what, long own) : IVoterValues
{
    public long ValueOf(ConfiguredMember voter)
    {
        if (voter.Id == state.Self)
            return voter.Directory == state.Directory ? own : -1;
        if (state.Learner(voter.Id) is not { } p || p.Directory != voter.Directory)
            return -1;
        return what switch
        {
            VoterValue.SentCEpoch => p.SentCEpoch ? 1 : 0,
            VoterValue.Promised => p.Promised ? 1 : 0,
            VoterValue.Match => p.Match,
            VoterValue.Round => p.AckedRound,
            VoterValue.Contact => p.Contact,
            _ => p.Activated,
        };
    }
}
