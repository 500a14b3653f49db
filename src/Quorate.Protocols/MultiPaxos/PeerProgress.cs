using Quorate.Protocols.Leading;
using Quorate.Protocols.Quorums;

namespace Quorate.Protocols.MultiPaxos;

/// <summary>How a leader feeds a peer.</summary>
internal enum PeerState : byte
{
    /// <summary>What its log holds is not known: it is asked for its promise, and gets beats only.</summary>
    Asked,

    /// <summary>Optimistic: Next moves when sent, within the window.</summary>
    Fed,

    /// <summary>A snapshot is on its way: beats only.</summary>
    Snapshot,
}

/// <summary>What a leader knows of one peer. Invariant: 0 &lt;= Match &lt; Next &lt;= Tip + 1 while it is fed.</summary>
internal sealed class PeerProgress(ReplicaId id, ulong directory) : PeerWindow(id)
{
    /// <summary>The directory that the configuration names: acknowledgements of another one are nobody's.</summary>
    public ulong Directory { get; } = directory;

    public PeerState State;

    /// <summary>The round after which it was asked for its promise; -1: it is to be asked with the next beat.</summary>
    public long AskedRound = -1;

    /// <summary>The newest round after which it was asked.</summary>
    public long LastAsked = -1;

    /// <summary>What it reported of its log so far.</summary>
    public Report? Told;

    /// <summary>What the next Accept says of slots whose values it holds already.</summary>
    public KnownChosen Known;
    public AcceptedRun[] Restamped = [];

    /// <summary>What its log begins on is lost, and entries do not help (storage.md §4.5). A snapshot that it refused as too old is not sent again.</summary>
    public bool NeedsSnapshot;
    public long RefusedSnapshot;

    /// <summary>The newest configuration that it durably knows as chosen.</summary>
    public long Ruling;

    /// <summary>By the leader's clock, its own bound taken off: nobody else is promised anything there before this.</summary>
    public long LeaseEnd;

    /// <summary>The peer's run, the newest time in its clock that came from it, what of that was newest when each round began, and what is proven (sessions.md §6.2).</summary>
    public ulong Run;
    public ulong Life => MultiPaxosState.LifeOf(Directory, Run);
}

/// <summary>What a leader counts of its voters; its own values are given.</summary>
internal enum Counted : byte { Match, Round, Contact, LeaseEnd, Ruling }

/// <summary>One value of each voter, as its leader knows it.</summary>
internal readonly struct PeerValues(MultiPaxosState state, Counted what, long own) : IVoterValues
{
    public long ValueOf(ConfiguredMember voter)
    {
        if (voter.Id == state.Self) return voter.Directory == state.Directory ? own : -1;
        if (state.Peer(voter.Id) is not { } p || p.Directory != voter.Directory) return -1;
        return what switch
        {
            Counted.Match => p.Match,
            Counted.Round => p.AckedRound,
            Counted.Contact => p.Contact,
            Counted.LeaseEnd => p.LeaseEnd,
            _ => p.Ruling,
        };
    }
}

/// <summary>1 for each voter that granted; or, asked for the hopeless, 0 for each that refused.</summary>
internal readonly struct AnswerValues(MultiPaxosState state, bool granted) : IVoterValues
{
    public long ValueOf(ConfiguredMember voter)
    {
        foreach (var a in state.Answers)
            if (a.Id == voter.Id && a.Directory == voter.Directory) return a.Granted ? 1 : 0;
        return granted ? 0 : 1;
    }
}
