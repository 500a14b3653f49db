using Quorate.Protocols.Paxos;

namespace Quorate.Protocols.CasPaxos;

/// <summary>The acceptor's durable state for one register, and the ticket of its newest record.</summary>
internal sealed class Register
{
    public Acceptor Acceptor;
    public Ticket Ticket;

    public Register Copy() => new() { Acceptor = Acceptor, Ticket = Ticket };
}

/// <summary>A change queued at a proposer, with the proposals that wait for it. Reads that found no agreement share one entry.</summary>
internal sealed record Wanted(RegisterChange Change, long[] Proposals, long GiveUpAt, int Bytes)
{
    /// <summary>Whether this change confirms a tombstone on all acceptors for a collection (CAS §3.1, step a).</summary>
    public bool Confirms { get; init; }

    /// <summary>Whether this change decides the next epoch. Its result completes the membership change.</summary>
    public bool Decides { get; init; }
}

/// <summary>The change in progress for one register. A proposer runs one at a time (CAS §2.2).</summary>
internal sealed class Attempt
{
    public required Wanted Wanted { get; init; }
    public ProposerPhase Phase;
    public Ballot Ballot;
    public int Ballots; // the number of ballots started
    public long FirstVersion; // the first ballot in which the change was proposed, or 0 if it never was
    public PromiseTally Promises = new();
    public VoteTally Votes = new();
    public VoteTally Conflicts = new();
    public Ballot Next; // promised along with the votes
    public Payload State = Payload.Empty;
    public RegisterResult? Result;
    public Ticket OwnTicket; // the local promise or vote counts once this ticket is durable
    public long Deadline;
    public long Backoff;

    public Attempt Copy()
    {
        var copy = (Attempt)MemberwiseClone();
        copy.Promises = Promises.Copy();
        copy.Votes = Votes.Copy();
        copy.Conflicts = Conflicts.Copy();
        return copy;
    }
}

/// <summary>
/// A ballot that a quorum promised along with its votes, and the state that it starts from (CAS §2.2.1). It is usable only after the local
/// vote is durable; otherwise a restart could reuse it.
/// </summary>
internal readonly record struct NextBallot(Ballot Ballot, Payload State, Ticket Ticket);

/// <summary>One query for the last votes on a register, and the reads that wait for it.</summary>
internal sealed class ReadRound
{
    public long Token;
    public List<(long Proposal, long GiveUpAt)> Reads = [];
    public PromiseTally Reports = new();
    public bool OwnMissing; // the local report is waiting for the last vote to become durable
    public long Deadline;

    public ReadRound Copy()
    {
        var copy = (ReadRound)MemberwiseClone();
        copy.Reads = [.. Reads];
        copy.Reports = Reports.Copy();
        return copy;
    }
}

/// <summary>The proposer's volatile state for one register.</summary>
internal sealed class Proposer
{
    public Attempt? Attempt;
    public Queue<Wanted> Queue = new();
    public NextBallot? Next;
    public ReadRound? Round;
    public List<(long Proposal, long GiveUpAt)> Reads = []; // for the next round
    public long RoundSeen; // the highest round seen

    public bool IsIdle => Attempt is null && Queue.Count == 0 && Next is null && Round is null && Reads.Count == 0;

    public Proposer Copy() =>
        new()
        {
            Attempt = Attempt?.Copy(),
            Queue = new Queue<Wanted>(Queue),
            Next = Next,
            Round = Round?.Copy(),
            Reads = [.. Reads],
            RoundSeen = RoundSeen,
        };
}

/// <summary>The garbage collection that this replica is driving. At most one runs at a time.</summary>
internal sealed class Collection
{
    public required string Key { get; init; }
    public long Token;
    public CollectStep Step;
    public Ballot Confirmed;
    public VoteTally Answered = new();
    public SortedDictionary<ReplicaId, long> Ages = [];
    public Ticket OwnTicket;
    public long Deadline;

    public Collection Copy()
    {
        var copy = (Collection)MemberwiseClone();
        copy.Answered = Answered.Copy();
        copy.Ages = new SortedDictionary<ReplicaId, long>(Ages);
        return copy;
    }
}

/// <summary>The one membership change that this replica is driving: a paged rescan followed by the decision.</summary>
internal sealed class GroupChange
{
    public required ClusterConfiguration Next { get; init; }

    /// <summary>The proposal to answer, or 0 for an automatic change.</summary>
    public long Proposal { get; init; }
    public long GiveUpAt;
    public bool Decides; // the rescan is done

    // ---- Rescan: the current page
    public long Token;
    public string After = ""; // the page starts after this key
    public string? Until; // the page's last key, or null for the final page
    public SortedDictionary<ReplicaId, RescanReply> Pages = [];
    public Queue<string> ToRead = new(); // keys on which no majority agrees, or which a joining member lacks
    public SortedSet<string> Reading = new(StringComparer.Ordinal);
    public bool Reads; // the page's keys are being read
    public bool ReadFailed;
    public long Scanned; // the number of registers scanned so far
    public Ticket OwnTicket; // the local page counts once this ticket is durable
    public long Deadline = Instant.Never;

    public GroupChange Copy()
    {
        var copy = (GroupChange)MemberwiseClone();
        copy.Pages = new SortedDictionary<ReplicaId, RescanReply>(Pages);
        copy.ToRead = new Queue<string>(ToRead);
        copy.Reading = new SortedSet<string>(Reading, StringComparer.Ordinal);
        return copy;
    }
}

/// <summary>The durable and volatile state of one replica.</summary>
internal sealed class CasPaxosState
{
    public ReplicaId Self;
    public ulong Directory;
    public Prng Rng;
    public long LastNow;

    // ---- The local log
    public LogMap Log = new();
    public SnapshotIdentity Snapshot;
    public Ticket Durable;
    public long Delivered;
    public List<(Ticket Ticket, long Last)> Written = []; // not durable yet
    public bool LogSpaceLow;

    // ---- The group, durable
    public Epoch Epoch = new(0, ClusterConfiguration.None);
    public Ticket EpochTicket;

    /// <summary>The reason that this member neither promises nor proposes, or null if it is active.</summary>
    public string? InactiveReason;

    /// <summary>Whether this member counts in quorums. A joining member does not, but it proposes and keeps what it reads.</summary>
    public bool Votes;
    public int Voters;

    // ---- The group, volatile
    public SortedDictionary<ReplicaId, ulong> Linked = []; // the directories of connected peers
    public GroupChange? Change;
    public string[]? Listed; // keys for rescans of this epoch, sorted
    public long GroupCheckAt = Instant.Never;
    public long GroupCheckBackoff;
    public long RescannedUntil; // until then, another member is assumed to be changing the membership
    public bool RoundsSpent; // some register has no ballot left in this epoch
    public bool LossLogged;

    // ---- Acceptor, durable
    public SortedDictionary<string, Register> Registers = new(StringComparer.Ordinal);
    public RegisterAges Ages = RegisterAges.None;

    // ---- Proposer, volatile
    public SortedDictionary<string, Proposer> Proposers = new(StringComparer.Ordinal);
    public SortedSet<Due> Timers = [];
    public Queue<(Ticket Ticket, string Key)> OwnWrites = new(); // local writes that a proposer is waiting for
    public long QueuedBytes;
    public long LastToken;

    // ---- Collection, volatile
    public SortedDictionary<string, long> Deleted = new(StringComparer.Ordinal); // registers without a value, with their collection times
    public SortedSet<string> Ready = new(StringComparer.Ordinal); // registers that are due for collection
    public Collection? Collecting;
    public long CollectPause;
    public long CollectAgainAt;

    public CasPaxosState Copy()
    {
        var copy = (CasPaxosState)MemberwiseClone();
        copy.Log = Log.Copy();
        copy.Written = [.. Written];
        copy.Registers = new(StringComparer.Ordinal);
        foreach (var (key, register) in Registers)
            copy.Registers.Add(key, register.Copy());
        copy.Proposers = new(StringComparer.Ordinal);
        foreach (var (key, proposer) in Proposers)
            copy.Proposers.Add(key, proposer.Copy());
        copy.Timers = new(Timers);
        copy.Deleted = new(Deleted, StringComparer.Ordinal);
        copy.Ready = new(Ready, StringComparer.Ordinal);
        copy.OwnWrites = new(OwnWrites);
        copy.Collecting = Collecting?.Copy();
        copy.Linked = new(Linked);
        copy.Change = Change?.Copy();
        return copy;
    }
}

/// <summary>A deadline of one register. Deadlines are ordered by time, kind and key, so that ties are broken deterministically.</summary>
internal readonly record struct Due(long Micros, DueKind What, string Key) : IComparable<Due>
{
    public int CompareTo(Due other) =>
        Micros != other.Micros ? Micros.CompareTo(other.Micros)
        : What != other.What ? What.CompareTo(other.What)
        : string.CompareOrdinal(Key, other.Key);
}

/// <summary>The kind of a register's deadline.</summary>
internal enum DueKind : byte
{
    Attempt,
    Reads,
    Collect,
}
