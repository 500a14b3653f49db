using Quorate.Wire;

namespace Quorate.Client;

/// <summary>A partition that a member has frozen for a backup.</summary>
internal sealed record FrozenPartition(BackupLink Source, int Number, SnapshotIdentity Snapshot, long Bytes, RulesLevel Rules)
{
    public static FrozenPartition Read(BackupLink source, int number, ref ByteReader r) =>
        new(source, number, new SnapshotIdentity(r.Int64(), r.UInt64(), r.UInt64()), r.Int64(), (RulesLevel)r.Byte());
}

/// <summary>Freezes one replica of every partition, at positions that split no transaction (backup.md §2).</summary>
internal sealed class BackupPlan(int[] optional)
{
    private readonly List<(int Number, string Group)> _listed = [];

    private readonly record struct Replica(BackupLink Link, int Partition, bool Leads, bool IsAllowed);

    /// <summary>Gets the length of the hold in each attempt. A hold ends as soon as the partitions are frozen.</summary>
    private static int[] HoldMillis => [200, 200, 400, BackupWire.MaxHoldMillis];

    /// <summary>Gets the frozen partitions, starting with the root.</summary>
    public List<FrozenPartition> Partitions { get; } = [];

    public List<(string Name, uint Epoch)> GossipGroups { get; } = [];

    /// <summary>Gets the optional partitions that no member serves.</summary>
    public List<int> Missing { get; } = [];

    public static async Task<BackupPlan> FreezeAsync(BackupLinks links, int[] optional, CancellationToken cancellationToken)
    {
        foreach (int millis in HoldMillis)
        {
            var plan = new BackupPlan(optional);
            if (await plan.TryFreezeAsync(links, millis, cancellationToken).ConfigureAwait(false))
                return plan;
            await Task.Delay(2 * millis, cancellationToken).ConfigureAwait(false); // lets the delayed transactions finish
        }
        throw new QuorateUnavailableException(
            "transactions kept committing while the partitions were being frozen, "
                + "because a member is overloaded, far from this client, or runs an older release"
        );
    }

    private async Task<bool> TryFreezeAsync(BackupLinks links, int holdMillis, CancellationToken cancellationToken)
    {
        var replicas = await Task.WhenAll(links.All.Select(link => BeginAsync(link, cancellationToken))).ConfigureAwait(false);
        // A leader needs the least time for a read index, which keeps the hold short.
        var sources = replicas
            .SelectMany(static all => all)
            .GroupBy(static replica => replica.Partition)
            .ToDictionary(static all => all.Key, static all => all.MaxBy(static replica => (replica.IsAllowed, replica.Leads)).Link);
        BackupLink SourceOf(int number, string group) =>
            sources.GetValueOrDefault(number)
            ?? throw new QuorateUnavailableException(
                $"no reachable member serves partition {number} of the group \"{group}\"{links.Failures}"
            );

        var root = SourceOf(0, GroupRow.DefaultName);
        Partitions.Add(
            await root.RequestAsync(BackupFrame.FreezeRoot, w => w.Int32(holdMillis), (ref r) => ReadRoot(root, ref r), cancellationToken)
                .ConfigureAwait(false)
        );
        if (_listed.Count == 0)
            return true;
        Missing.AddRange(_listed.Select(static p => p.Number).Intersect(optional).Except(sources.Keys));
        var shares = _listed.Where(p => !Missing.Contains(p.Number)).ToLookup(p => SourceOf(p.Number, p.Group), static p => p.Number);
        var frozen = await Task.WhenAll(shares.Select(s => FreezeAtAsync(s.Key, [.. s], cancellationToken))).ConfigureAwait(false);
        Partitions.AddRange(frozen.SelectMany(static all => all).OrderBy(static partition => partition.Number));
        return await root.RequestAsync(BackupFrame.Confirm, null, static (ref r) => r.Bool(), cancellationToken).ConfigureAwait(false);
    }

    private FrozenPartition ReadRoot(BackupLink source, ref ByteReader r)
    {
        var root = FrozenPartition.Read(source, 0, ref r);
        for (int left = r.Count(8); left > 0; left--)
            _listed.Add((r.Int32(), r.Text()));
        for (int left = r.Count(8); left > 0; left--)
            GossipGroups.Add((r.Text(), r.UInt32()));
        return root;
    }

    private static Task<Replica[]> BeginAsync(BackupLink link, CancellationToken cancellationToken) =>
        link.RequestAsync(
            BackupFrame.Begin,
            null,
            (ref r) =>
            {
                bool mayCopyRoot = r.Bool();
                var replicas = new Replica[r.Count(5)];
                for (int i = 0; i < replicas.Length; i++)
                {
                    int number = r.Int32();
                    replicas[i] = new Replica(link, number, r.Bool(), number != 0 || mayCopyRoot);
                }
                return replicas;
            },
            cancellationToken
        );

    private static Task<FrozenPartition[]> FreezeAtAsync(BackupLink link, int[] numbers, CancellationToken cancellationToken) =>
        link.RequestAsync(
            BackupFrame.Freeze,
            w =>
            {
                w.Int32(numbers.Length);
                foreach (int number in numbers)
                    w.Int32(number);
            },
            (ref r) =>
            {
                var frozen = new FrozenPartition[numbers.Length];
                for (int i = 0; i < frozen.Length; i++)
                    frozen[i] = FrozenPartition.Read(link, numbers[i], ref r);
                return frozen;
            },
            cancellationToken
        );
}
