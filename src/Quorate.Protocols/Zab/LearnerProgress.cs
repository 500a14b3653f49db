using Quorate.Protocols.Leading;
using Quorate.Protocols.Quorums;

namespace Quorate.Protocols.Zab;

/// <summary>Where a learner stands with its leader.</summary>
internal enum LearnerState : byte
{
    /// <summary>No attempt of it is known: it is called.</summary>
    Away,

    /// <summary>Its ACK-E came; its stream opens when the leader is elected.</summary>
    Waiting,

    /// <summary>Entries go as they come, within the window.</summary>
    Streaming,

    /// <summary>A snapshot is on its way: beats only.</summary>
    Snapshot,
}

/// <summary>What a leader knows of one other member. Invariant: 0 &lt;= Match &lt; Next &lt;= Log.Last + 1.</summary>
internal sealed class LearnerProgress(ReplicaId id, ulong directory) : PeerWindow(id)
{
    /// <summary>The directory that the configuration names: the word of another one is nobody's.</summary>
    public ulong Directory { get; } = directory;

    public LearnerState State;

    /// <summary>Its CEPOCH came: it turned to this leader. NEWEPOCH was sent to it. Its ACK-E came and counts.</summary>
    public bool Turned;
    public bool Told;
    public bool Promised;

    /// <summary>It could lead itself.</summary>
    public bool Stands;

    /// <summary>A voter of a configuration in force gets proposals; an observer only what is committed.</summary>
    public bool Votes;

    /// <summary>Not in the latest configuration any more: told until that is known to be committed.</summary>
    public bool Leaving;

    /// <summary>The run and the number of the stream that it asked for, and where that began.</summary>
    public ulong Run;
    public long Attempt;
    public long Begin;

    /// <summary>The stream's first message left; it may be empty.</summary>
    public bool Opened;

    /// <summary>The last stream lost something: one message at a time until this one holds.</summary>
    public bool Careful;

    /// <summary>Its own log begins on nothing below this index: only a snapshot at or above it helps (storage.md §4.5).</summary>
    public long LostBase;

    /// <summary>The newest configuration that it knows, durably, to be committed.</summary>
    public long Activated;
}

/// <summary>What is counted of each voter.</summary>
internal enum Counted : byte
{
    /// <summary>1 when its CEPOCH came.</summary>
    Turned,

    /// <summary>1 when its ACK-E came and counts.</summary>
    Promised,

    /// <summary>The index up to which it holds the history.</summary>
    Match,

    /// <summary>The newest round that it echoed.</summary>
    Round,

    /// <summary>When it last spoke.</summary>
    Contact,

    /// <summary>The newest configuration that it knows to be committed.</summary>
    Activated,
}

/// <summary>One number for each voter, by (member, directory); the leader's own is given.</summary>
internal readonly struct LearnerValues(ZabState state, Counted what, long own) : IVoterValues
{
    public long ValueOf(ConfiguredMember voter)
    {
        if (voter.Id == state.Self) return voter.Directory == state.Directory ? own : -1;
        if (state.Learner(voter.Id) is not { } p || p.Directory != voter.Directory) return -1;
        return what switch
        {
            Counted.Turned => p.Turned ? 1 : 0,
            Counted.Promised => p.Promised ? 1 : 0,
            Counted.Match => p.Match,
            Counted.Round => p.AckedRound,
            Counted.Contact => p.Contact,
            _ => p.Activated,
        };
    }
}
