using Quorate.Client.Core;
using Quorate.Wire;
using Quorate.Wire.Platform;

namespace Quorate.Client;

/// <summary>Manages the catalog of groups, which is a primitive in the root partition (partitions.md §2).</summary>
internal sealed class ConnectedGroups(ConnectedClient client, ReadConsistency? reads = null) : QuorateGroups
{
    /// <summary>The polling interval for a group that is being created or deleted.</summary>
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(ClientLimits.RouteRetryMicros / 1000.0);

    private readonly DataRows _rows = new(
        client.DefaultGroup.PartitionOf(GroupRow.CatalogName),
        PrimitiveKind.Groups,
        GroupRow.CatalogName
    );

    public override async Task CreateAsync(string name, QuorateGroupOptions options, CancellationToken cancellationToken = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        ArgumentNullException.ThrowIfNull(options);
        ArgumentException.ThrowIfNullOrEmpty(options.Protocol, nameof(options));
        ArgumentException.ThrowIfNullOrEmpty(options.Storage, nameof(options));
        ArgumentNullException.ThrowIfNull(options.Labels, nameof(options));
        if (!Enum.IsDefined(options.PartitionBy))
            throw new ArgumentException("PartitionBy must be Name or Key.", nameof(options));
        var labels = Labels.Parse(options.Labels, isChoice: true, out string reason)
            ?? throw new ArgumentException(reason, nameof(options));
        if (options.Protocol == GroupRow.Gossip && !string.IsNullOrWhiteSpace(options.Labels))
            throw new InvalidOperationException(
                $"Cannot create the gossip group \"{name}\" with labels: every member keeps all of its data. Omit the option."
            );
        long until = Deadline(cancellationToken);
        await WaitWhileAsync(name, static g => g.State == GroupState.Leaving, until, cancellationToken).ConfigureAwait(false);
        var call = _rows.Client.Calls.Begin(_rows);
        call.Arguments.Text(name);
        call.Arguments.Text(options.Protocol);
        call.Arguments.Int32(options.Partitions);
        call.Arguments.Int32(options.Replicas);
        call.Arguments.Text(options.Storage);
        call.Arguments.Bool(options.Replication == QuorateReplication.Asynchronous);
        GroupRow.WriteOptions(call.Arguments, labels, options.PartitionBy == QuoratePartitionBy.Key);
        await RunAsync(call, GroupOperation.Create, "create", cancellationToken).ConfigureAwait(false);
        call.Recycle();
        var created = await WaitWhileAsync(name, static g => g.State is GroupState.Wanted or GroupState.Offered, until, cancellationToken)
            .ConfigureAwait(false);
        if (created is not { State: GroupState.Listed })
            throw new QuorateException($"The group \"{name}\" was deleted by another client while it was being created.");
        await Task.WhenAll(ConnectAll(created.Name, created.Partitions.Count, cancellationToken)).ConfigureAwait(false);
    }

    public override async Task<IReadOnlyList<QuorateGroupView>> ListAsync(CancellationToken cancellationToken = default) =>
        [.. (await ReadAsync("", cancellationToken).ConfigureAwait(false)).Select(View)];

    /// <summary>Gets the catalog's row of a group, or null for the default group. Throws if the group does not exist.</summary>
    public async Task<GroupRow?> GetAsync(string name, CancellationToken cancellationToken) =>
        name == GroupRow.DefaultName ? null
        : await ReadAsync(name, cancellationToken).ConfigureAwait(false) is [{ State: not GroupState.Leaving } row] ? row
        : throw new NoGroupException($"The group \"{name}\" does not exist. \"quorate groups\" lists the groups.");

    /// <summary>Lists the groups with everything that the connected member knows to be wrong, not only what the catalog records.</summary>
    public async Task<IReadOnlyList<QuorateGroupView>> ListWithHealthAsync(CancellationToken cancellationToken)
    {
        var groups = await ReadAsync(GroupRow.AllWithHealth, cancellationToken).ConfigureAwait(false);
        return groups.Count > 0 ? [.. groups.Select(View)] : await ListAsync(cancellationToken).ConfigureAwait(false); // an older member
    }

    public override Task<bool> DeleteAsync(string name, CancellationToken cancellationToken = default) =>
        DeleteAsync(name, force: false, cancellationToken);

    public override async Task<bool> DeleteAsync(string name, bool force, CancellationToken cancellationToken = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        var call = _rows.Client.Calls.Begin(_rows);
        call.Arguments.Text(name);
        if (force)
            call.Arguments.Bool(true);
        bool isDone = await RunAsync(call, GroupOperation.Delete, "delete", cancellationToken).ConfigureAwait(false);
        call.Recycle();
        return isDone;
    }

    public override async Task SetReplicasAsync(string name, int replicas, CancellationToken cancellationToken = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        ArgumentOutOfRangeException.ThrowIfNegative(replicas);
        long until = Deadline(cancellationToken);
        var call = _rows.Client.Calls.Begin(_rows);
        call.Arguments.Text(name);
        call.Arguments.Int32(replicas);
        await RunAsync(call, GroupOperation.SetReplicas, "set replicas", cancellationToken).ConfigureAwait(false);
        call.Recycle();
        if (replicas == 0)
            return; // only the members know what the default amounts to
        var group = await WaitWhileAsync(name, g => IsWanted(g) && !g.Partitions.All(IsDone), until, cancellationToken)
            .ConfigureAwait(false);
        if (group is null || !IsWanted(group))
            throw new QuorateException($"The group \"{name}\" was changed or deleted by another client while its replicas were changing.");
        bool IsWanted(GroupRow g) => g.State == GroupState.Listed && g.Replicas == replicas;
        bool IsDone(GroupPartition p) => p.Present.Members.Length == replicas && p.Wanted.Members.Length == replicas;
    }

    private long Deadline(CancellationToken cancellationToken) =>
        cancellationToken.CanBeCanceled ? Instant.Never : BootClock.Micros() + client.TimeoutMicros;

    public override async Task BalanceAsync(CancellationToken cancellationToken = default)
    {
        var call = _rows.Client.Calls.Begin(_rows);
        call.Arguments.Bool(true);
        await RunAsync(call, GroupOperation.Balance, "balance", cancellationToken).ConfigureAwait(false);
        call.Recycle();
    }

    public override async Task PromoteAsync(string name, int partition, int member, CancellationToken cancellationToken = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(member);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(member, byte.MaxValue);
        var call = _rows.Client.Calls.Begin(_rows);
        call.Arguments.Text(name);
        call.Arguments.Int32(partition);
        call.Arguments.Byte((byte)member);
        await RunAsync(call, GroupOperation.Promote, "promote", cancellationToken).ConfigureAwait(false);
        call.Recycle();
    }

    private static QuorateGroupView View(GroupRow row)
    {
        var state = row.State switch
        {
            GroupState.Listed => QuorateGroupState.Serving,
            GroupState.Leaving => QuorateGroupState.Deleting,
            _ => QuorateGroupState.Making,
        };
        int replicas = row.Partitions.Count > 0 ? row.Partitions.Min(p => p.Present.Members.Length) : row.Replicas;
        int[] members = [.. row.Partitions.SelectMany(p => p.Present.Members).Select(m => (int)m.Id.Value).Distinct().Order()];
        return new(row.Name, state, row.Protocol, row.PartitionCount, replicas, members, RefusalTexts.RewordTrouble(row.Trouble))
        {
            Storage = row.Storage,
            Labels = Labels.Text(row.Labels),
            Replication = row.IsAsynchronous ? QuorateReplication.Asynchronous : QuorateReplication.Synchronous,
            PartitionBy = row.IsByKey ? QuoratePartitionBy.Key : QuoratePartitionBy.Name,
        };
    }

    /// <summary>Counts the partitions that accept no session within the timeout, because too few of their members are running.</summary>
    public async Task<int> CountUnavailableAsync(QuorateGroupView group, TimeSpan timeout)
    {
        using var end = new CancellationTokenSource(timeout);
        var connecting = ConnectAll(group.Name, group.Partitions, end.Token);
        await Task.WhenAll(connecting).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return connecting.Count(static served => !served.IsCompletedSuccessfully);
    }

    /// <summary>Returns one task per partition, which completes when the partition has a leader and accepts this client.</summary>
    private Task[] ConnectAll(string name, int partitions, CancellationToken cancellationToken)
    {
        var group = (ConnectedGroup)client.GetGroup(name);
        var firstSlots = Enumerable.Range(0, partitions).Select(index => GroupRow.FirstSlotOf(index, partitions));
        return [.. firstSlots.Select(slot => ConnectWait.WaitAsync(group.PartitionAt(slot), cancellationToken))];
    }

    /// <summary>Polls a group until the condition no longer holds. Returns null if the group does not exist.</summary>
    private async Task<GroupRow?> WaitWhileAsync(
        string name,
        Func<GroupRow, bool> condition,
        long until,
        CancellationToken cancellationToken
    )
    {
        while (await ReadAsync(name, cancellationToken).ConfigureAwait(false) is [var group, ..])
        {
            if (!condition(group))
                return group;
            if (BootClock.Micros() >= until)
                throw TimedOut(group);
            await Task.Delay(s_pause, cancellationToken).ConfigureAwait(false);
        }
        return null;
    }

    private static QuorateUnavailableException TimedOut(GroupRow group)
    {
        string what = group.State switch
        {
            GroupState.Leaving => "was deleted, and its name is not free yet",
            GroupState.Listed => "is still changing its replicas",
            _ => "is still being created",
        };
        string trouble = group.Trouble.Length > 0 ? ": " + RefusalTexts.RewordTrouble(group.Trouble) : "";
        return new(
            $"The group \"{group.Name}\" {what}{trouble}. \"quorate groups\" shows the group's progress. Pass a "
                + "cancellation token to wait longer."
        );
    }

    public async Task<IReadOnlyList<GroupRow>> ReadAsync(string name, CancellationToken cancellationToken)
    {
        try
        {
            return await ReadAsync(GroupOperation.Describe, name, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception refused) when (refused is QuorateNotAllowedException || refused.GetType() == typeof(InvalidOperationException))
        {
            // An older member does not know the operation. Any other refusal is repeated by this read.
            return await ReadAsync(GroupOperation.Read, name, cancellationToken).ConfigureAwait(false);
        }
    }

    private async Task<IReadOnlyList<GroupRow>> ReadAsync(GroupOperation operation, string name, CancellationToken cancellationToken)
    {
        var call = _rows.Client.Calls.Begin(_rows.WithReads(reads ?? _rows.Reads));
        call.Arguments.Text(name);
        await RunAsync(call, operation, "read", cancellationToken).ConfigureAwait(false);
        var groups = Decode(call.Bytes.Written) ?? throw _rows.Unreadable();
        call.Recycle();
        return groups;
    }

    private static List<GroupRow>? Decode(ReadOnlySpan<byte> answer)
    {
        var r = new ByteReader(answer);
        var groups = new List<GroupRow>();
        for (int left = r.Count(4); left > 0 && r.Ok; left--)
        {
            if (GroupRow.Decode(r.Sized()) is not { } group)
                return null;
            groups.Add(group);
        }
        return r.Ok ? groups : null;
    }

    private static ValueTask<bool> RunAsync(DataCall call, GroupOperation operation, string verb, CancellationToken cancellationToken) =>
        call.Start((DataOperation)operation, verb, cancellationToken);
}
