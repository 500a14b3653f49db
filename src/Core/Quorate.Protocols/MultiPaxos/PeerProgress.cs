using Quorate.Protocols.Leading;
using Quorate.Protocols.Quorums;

namespace Quorate.Protocols.MultiPaxos;

/// <summary>How a leader replicates to a peer.</summary>
internal enum PeerMode : byte
{
    /// <summary>The peer's log is unknown. The leader requests its promise and sends only heartbeats.</summary>
    Asked,

    /// <summary>The leader pipelines entries, up to the window's limits.</summary>
    Fed,

    /// <summary>A snapshot is being transferred. The leader sends only heartbeats.</summary>
    Snapshot,
}

/// <summary>A leader's record of one peer. Invariant while entries are streamed: 0 &lt;= Match &lt; Next &lt;= LastProposed + 1.</summary>
internal sealed class PeerProgress(ReplicaId id, ulong directory) : PeerWindow(id, directory)
{
    public PeerMode State;

    public override bool IsReceivingSnapshot => State == PeerMode.Snapshot;

    /// <summary>The round after which the promise was requested, or -1 if the next heartbeat must request it.</summary>
    public long AskedRound = -1;

    /// <summary>The round of the most recent request for a promise.</summary>
    public long LastAsked = -1;

    /// <summary>The parts of the peer's log report received so far.</summary>
    public Report? LogReport;

    /// <summary>What the next Accept tells the peer about slots whose values it already holds.</summary>
    public KnownChosen Known;
    public AcceptedRun[] Restamped = [];

    /// <summary>
    /// Whether the peer lost its base and needs a snapshot (storage.md §4.5). One that it refused as too old is not sent again.
    /// </summary>
    public bool NeedsSnapshot;
    public long RefusedSnapshot;

    /// <summary>The latest configuration that the peer durably knows to be chosen.</summary>
    public long ActiveConfigSlot;

    /// <summary>The time until which the peer promises nothing to others, on the leader's clock and allowing for drift.</summary>
    public long LeaseEnd;

    public ulong Run;
    public ulong Incarnation => MultiPaxosState.IncarnationOf(Directory, Run);
}

/// <summary>Selects the value that the leader counts for each voter.</summary>
internal enum VoterValue : byte
{
    Match,
    Round,
    Contact,
    LeaseEnd,
    ActiveConfigSlot,
}

/// <summary>Supplies the selected value for each voter. The leader's own value is passed in.</summary>
internal readonly struct PeerValues(MultiPaxosState state, VoterValue what, long own) : IVoterValues
{
    public long ValueOf(ConfiguredMember voter)
    {
        if (voter.Id == state.Self)
            return voter.Directory == state.Directory ? own : -1;
        if (state.Peer(voter.Id) is not { } p || p.Directory != voter.Directory)
            return -1;
        return what switch
        {
            VoterValue.Match => p.Match,
            VoterValue.Round => p.AckedRound,
            VoterValue.Contact => p.Contact,
            VoterValue.LeaseEnd => p.LeaseEnd,
            _ => p.ActiveConfigSlot,
        };
    }
}

/// <summary>
/// Supplies 1 for a granted vote and 0 for a refusal. Missing votes count as 1 when checking whether the election can still be won.
/// </summary>
internal readonly struct AnswerValues(MultiPaxosState state, bool granted) : IVoterValues
{
    public long ValueOf(ConfiguredMember voter)
    {
        foreach (var a in state.Answers)
            if (a.Id == voter.Id && a.Directory == voter.Directory)
                return a.Granted ? 1 : 0;
        return granted ? 0 : 1;
    }
}
