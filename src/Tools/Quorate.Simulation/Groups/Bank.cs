using Quorate.Primitives;
using Quorate.Runtime.Sessions;
using Quorate.Simulation.Served;
using Quorate.Simulation.Time;
using Quorate.Wire;

namespace Quorate.Simulation.Groups;

/// <summary>
/// Checks accounts that span several partitions and change only together. Serializable: the reads of a committed transfer form a consistent
/// snapshot. No client sees an account older than a state already seen of another account, and all clients learn the same outcome of a
/// transfer. ExactlyOnce is checked at the end.
/// </summary>
/// <param name="partitions">The partitions that hold the accounts, starting with the root.</param>
/// <param name="isAsked">Whether users query the outcomes of each other's transfers, including undecided ones.</param>
internal sealed class Bank(IReadOnlyList<int> partitions, bool isAsked)
{
    public const long Each = 1_000;
    public static readonly byte[] Name = "bank"u8.ToArray();
    private readonly Dictionary<TransactionId, bool> _outcomes = [];
    private long _asked;

    public IReadOnlyList<int> Partitions => partitions;

    /// <summary>The number of transfers in the newest state that any client has seen.</summary>
    public long Known { get; private set; }

    public long Moves { get; private set; }
    public long Reads { get; private set; }

    public bool IsAsked => isAsked;

    public List<TransactionId> Begun { get; } = [];

    public void Heard(string who, TransactionId id, bool happened)
    {
        if (!_outcomes.TryAdd(id, happened) && _outcomes[id] != happened)
            throw new BreachException(
                "OneOutcome",
                $"{who} was told that transfer {id} {(happened ? "committed" : "aborted")}, but another client was told the opposite"
            );
    }

    public void Saw(string who, int account, long count, long known)
    {
        if (count < known)
            throw new BreachException(
                "NoOldBehindNew",
                $"{who} read account {account} as of transfer {count}, but transfer {known} had already been seen"
            );
        Known = Math.Max(Known, count);
        Reads++;
    }

    public void Asked() => _asked++;

    public void Told((long Value, long Count, long Version)[] seen, bool happened)
    {
        _asked--;
        if (!happened)
            return;
        Moves++;
        if (seen.Sum(static s => s.Value) != Each * seen.Length || seen.Any(s => s.Count != seen[0].Count))
            throw new BreachException(
                "Serializable",
                $"a transfer committed after reading inconsistent accounts: {string.Join(", ", seen)}"
            );
        Known = Math.Max(Known, seen[0].Count + 1);
    }

    /// <summary>Checks the final state of the accounts.</summary>
    public void Check(IReadOnlyList<(long Value, long Count)> rows)
    {
        string all = string.Join(", ", rows);
        if (rows.Sum(static r => r.Value) != Each * rows.Count || rows.Any(r => r.Count != rows[0].Count))
            throw new BreachException("AllOrNothing", $"the accounts are inconsistent: {all}");
        if (rows[0].Count < Moves || rows[0].Count > Moves + _asked)
            throw new BreachException(
                "ExactlyOnce",
                $"{Moves} transfers were acknowledged and {_asked} are unknown, but the accounts are {all}"
            );
    }
}

/// <summary>Runs several <see cref="BankUser"/> machines and checks the final state.</summary>
internal sealed class BankUsers
{
    private const int Users = 3;
    private readonly Bank _bank;
    private readonly List<BankUser> _users = [];
    private readonly List<TransactionId> _prepared = [];
    private readonly List<Decided> _decided = [];

    public BankUsers(ServedWorld world, Func<SimClock> newClock, IReadOnlyList<int> partitions, ulong seed)
    {
        _bank = new Bank(partitions, isAsked: seed % 4 == 0);
        for (int i = 1; i <= Users; i++)
            _users.Add(new BankUser(world, _bank, newClock(), i, partitions, seed + (ulong)i));
    }

    public long Operations => _bank.Reads + _bank.Moves;

    /// <summary>Returns whether the users are at rest and no partition has an unfinished transaction (transactions.md §4).</summary>
    public bool IsSettled(IReadOnlyList<SimMember> members)
    {
        if (!IsAtRest)
            return false;
        _prepared.Clear();
        _decided.Clear();
        foreach (int partition in _bank.Partitions)
        {
            if (Leader(members, partition) is not { } sessions)
                return false;
            ((PartitionStateMachine)sessions.Machine).CollectPrepared(long.MaxValue, _prepared);
        }
        members
            .First(static m => m is { Alive: true, Member.Sessions: { Leading: true, Serving: true } })
            .Member.Groups!.Catalog.CollectDecided(long.MaxValue, _decided);
        return _prepared.Count + _decided.Count == 0;
    }

    /// <summary>Whether all users are idle. Reading it stops them, provided that enough transfers have committed.</summary>
    public bool IsAtRest
    {
        get
        {
            if (_bank.Moves < Users)
                return false;
            foreach (var user in _users)
                user.IsStopped = true;
            return _users.TrueForAll(static u => u.IsIdle);
        }
    }

    public void End(IReadOnlyList<SimMember> members)
    {
        _bank.Check([.. _bank.Partitions.Select(p => RowOf((PartitionStateMachine)Leader(members, p)!.Machine))]);
        foreach (var user in _users)
            user.Leave();
    }

    private static (long, long) RowOf(PartitionStateMachine machine)
    {
        if (!machine.Store.TryGetRow(PrimitiveKind.Map, Bank.Name, [], out var row))
            return (Bank.Each, 0);
        var r = new ByteReader(row.Value);
        return (r.Int64(), r.Int64());
    }

    private static SessionHost? Leader(IReadOnlyList<SimMember> members, int partition) =>
        members
            .Where(static m => m is { Alive: true, Member.Groups: not null })
            .Select(m => partition == 0 ? m.Member.Sessions : m.Member.Groups!.Find(partition)?.Sessions)
            .FirstOrDefault(static s => s is { Leading: true, Serving: true });
}
