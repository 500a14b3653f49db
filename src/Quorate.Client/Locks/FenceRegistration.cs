using Quorate.Wire;

namespace Quorate.Client;

/// <summary>
/// Registers a fence with a partition before its first operation there (primitives.md §4). From then on, the members reject earlier holders
/// of that lock. For a keyed primitive in a group that is partitioned by key, it registers the fence with every partition (keys.md §6).
/// </summary>
internal sealed class FenceRegistration
{
    private readonly PrimitiveKind _kind;
    private readonly string _lockName;
    private readonly byte[] _name;
    private readonly SharedWork _registering;
    private volatile DataRows? _first;

    /// <summary>The session of the partition that confirmed the fence. A group that was deleted and recreated does not know it.</summary>
    private volatile PartitionSession? _registeredAt;

    /// <summary>The layout in all of whose partitions the fence was confirmed.</summary>
    private volatile KeyLayout? _registeredIn;

    public FenceRegistration(Fence fence, int generation)
    {
        Fence = fence;
        Generation = generation;
        (_kind, _lockName, _name) = FenceNames.Read(fence);
        _registering = new SharedWork(SendAsync);
    }

    public Fence Fence { get; }

    /// <summary>Gets the generation of the cluster in which the fence was first used. Its token means nothing in a later one.</summary>
    public int Generation { get; }

    public bool IsRegistered => _registeredIn is { } layout ? layout == _first!.Client.Group.Layout : _registeredAt is { HasEnded: false };

    public FenceMark Mark =>
        new()
        {
            Kind = _kind,
            Name = _name,
            Token = Fence.Token,
        };

    public bool IsOf(Fence fence) => FenceNames.AreOfOneLock(fence, Fence);

    public bool Is(Fence fence) => fence.Token == Fence.Token && fence.Waiter == Fence.Waiter && IsOf(fence);

    public Task RegisterAsync(DataRows rows, CancellationToken cancellationToken)
    {
        _first ??= rows.Whole().WithoutTimeout();
        return _registering.RunAsync(rows, cancellationToken);
    }

    /// <summary>Determines whether the fence is known to be lost. It reads the clock if this process holds the grant.</summary>
    public bool IsLost(PartitionClient client) => Fence.Waiter is { IsHeld: false } || Generation != client.Generation;

    /// <summary>Gets a token that is canceled when this process's own grant is over.</summary>
    public CancellationToken Ended => Fence.Waiter?.Ended ?? default;

    public void ThrowIfLost(DataRows rows)
    {
        if (IsLost(rows.Client))
            throw Lost(rows);
    }

    public QuorateLostException Lost(DataRows rows) =>
        new($"Cannot use {rows}: it is fenced by a grant of the {_kind} \"{_lockName}\" that is no longer held. Nothing was changed.");

    private async Task SendAsync()
    {
        if (IsRegistered)
            return; // registered since the caller checked
        var parts = await _first!.SplitAsync(default).ConfigureAwait(false);
        var sessions = await Task.WhenAll(parts.Select(MarkAsync)).ConfigureAwait(false);
        var layout = parts[0].Client.Layout;
        _registeredAt = layout is null ? sessions[0] : null;
        _registeredIn = layout;
    }

    private async Task<PartitionSession?> MarkAsync(DataRows rows)
    {
        var call = rows.Begin();
        call.Generation = Generation;
        await call.Start(DataOperation.Mark, "fence", default).ConfigureAwait(false);
        var session = call.Session;
        call.Recycle();
        return session;
    }
}

/// <summary>Caches the fences of a partition client. An evicted fence is simply registered again.</summary>
internal sealed class FenceRegistrations
{
    private const int MaxEntries = 1024;
    private readonly Lock _gate = new();
    private readonly Dictionary<string, FenceRegistration> _newest = [];

    public FenceRegistration Get(Fence fence, int generation)
    {
        lock (_gate)
        {
            if (_newest.TryGetValue(fence.Name, out var known) && known.Is(fence) && known.Generation == generation)
                return known;
            if (_newest.Count >= MaxEntries)
                _newest.Clear();
            return _newest[fence.Name] = new FenceRegistration(fence, generation);
        }
    }
}
