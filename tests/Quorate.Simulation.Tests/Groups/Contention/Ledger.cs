using Quorate.Simulation.Served;
using Quorate.Wire;

namespace Quorate.Simulation.Tests.Groups;

/// <summary>An account as a client has read it. A missing row has version 0 and no money.</summary>
internal readonly record struct Account(long Version, long Balance, long Transfers)
{
    public static Account From(CallResult read)
    {
        if (!read.IsDone)
            return default;
        var r = new ByteReader(read.Rest);
        long version = r.Int64();
        var value = new ByteReader(r.Sized());
        return new Account(version, value.Int64(), value.Int64());
    }
}

/// <summary>
/// Accounts whose balances add up to zero. Every transfer increments a count in each of them, so any two transfers conflict.
/// <code>
/// Serializable    A committed transfer has read balances that add up to zero, and the same count everywhere.
/// ExactlyOnce     No two committed transfers have read the same count, and none is missing from the last count.
/// </code>
/// </summary>
internal sealed class Ledger(IReadOnlyList<int> partitions, int accounts)
{
    public static readonly byte[] Name = "ledger"u8.ToArray();

    private readonly SortedSet<long> _counts = [];
    private int _unknown;

    public IReadOnlyList<int> Partitions => partitions;

    public int Accounts => accounts;

    public int PartitionOf(int account) => partitions[account % partitions.Count];

    /// <summary>Creates the changes that move one unit from an account to the next one, provided that no account has changed.</summary>
    public static List<(int Account, MapChange Change)> Transfer(Account[] seen, int from) =>
        [
            .. seen.Select(
                (account, i) =>
                {
                    var value = new ByteWriter();
                    value.Int64(
                        account.Balance
                            + (
                                i == from ? -1
                                : i == (from + 1) % seen.Length ? 1
                                : 0
                            )
                    );
                    value.Int64(account.Transfers + 1);
                    var condition = account.Version == 0 ? DataCondition.IsAbsent : DataCondition.HasVersion;
                    return (i, new MapChange(DataAction.Set, MapChange.KeyOf(i), value.Written.ToArray(), condition, account.Version));
                }
            ),
        ];

    public void RecordUnknown() => _unknown++;

    public void RecordCommit(Account[] seen)
    {
        if (seen.Sum(static a => a.Balance) != 0 || Array.Exists(seen, a => a.Transfers != seen[0].Transfers))
            throw new BreachException(
                "Serializable",
                $"a transfer was committed after reading inconsistent accounts: {string.Join(", ", seen)}"
            );
        if (!_counts.Add(seen[0].Transfers))
            throw new BreachException("ExactlyOnce", $"two transfers have number {seen[0].Transfers}");
    }

    /// <summary>Checks the counts after the last transfer was committed.</summary>
    public void Check()
    {
        if (_counts.Max + 1 > _counts.Count + _unknown)
            throw new BreachException(
                "ExactlyOnce",
                $"{_counts.Max + 1} transfers took effect, but only {_counts.Count} succeeded and {_unknown} have an unknown outcome"
            );
    }
}
