using Quorate.Wire;

namespace Quorate.Client;

/// <summary>
/// A grant under which this client reads and writes. The members must know it before the first operation does (primitives.md §4): from
/// then on they refuse whoever held that line before.
/// </summary>
internal sealed class FenceLine
{
    private readonly Fence _fence;
    private readonly PrimitiveKind _kind;
    private readonly string _line;
    private readonly byte[] _name;
    private readonly SharedWork _standing;
    private volatile DataRows? _first;

    /// <summary>Of the partition whose members have confirmed it. A group that was deleted and made anew does not know it.</summary>
    private volatile ClientThread? _standsAt;

    public FenceLine(Fence fence, int generation)
    {
        (_fence, Generation) = (fence, generation);
        (_kind, _line, _name) = FenceNames.Read(fence);
        _standing = new SharedWork(SayAsync);
    }

    public Fence Fence => _fence;

    /// <summary>Gets the generation of the cluster in which the fence was first used. Its token means nothing in a later one.</summary>
    public int Generation { get; }

    public bool Stands => _standsAt is { IsOver: false };

    public FenceMark Mark => new() { Kind = _kind, Name = _name, Token = _fence.Token };

    public bool IsOf(Fence fence) => FenceNames.AreOfOneLock(fence, _fence);

    public bool Is(Fence fence) => fence.Token == _fence.Token && fence.Place == _fence.Place && IsOf(fence);

    public Task StandAsync(DataRows rows, CancellationToken cancellationToken)
    {
        _first ??= rows.WithoutTimeout();
        return _standing.RunAsync(rows, cancellationToken);
    }

    /// <summary>Asks the clock, where the grant is this process's own.</summary>
    public bool IsLost(PartitionClient client) => _fence.Place is { IsHeld: false } || Generation != client.Generation;

    /// <summary>Gets a token that is canceled when this process's own grant is over.</summary>
    public CancellationToken Ended => _fence.Place?.Ended ?? default;

    public void ThrowIfLost(DataRows rows)
    {
        if (IsLost(rows.Client)) throw Lost(rows);
    }

    public QuorateLostException Lost(DataRows rows) => new(
        $"nothing was done with {rows}: it is fenced by a grant of the {_kind} \"{_line}\" which is not held any more");

    private async Task SayAsync()
    {
        if (Stands) return; // since its caller looked
        var rows = _first!;
        var call = rows.Begin();
        call.Generation = Generation;
        await call.Start(DataOperation.Mark, "fence", default).ConfigureAwait(false);
        _standsAt = call.At;
        call.Recycle();
    }
}

/// <summary>The fences of a client. Those that it has forgotten are only said once more.</summary>
internal sealed class FenceLines
{
    private const int Most = 1024;
    private readonly Lock _gate = new();
    private readonly Dictionary<string, FenceLine> _newest = [];

    public FenceLine Get(Fence fence, int generation)
    {
        lock (_gate)
        {
            if (_newest.TryGetValue(fence.Name, out var known) && known.Is(fence) && known.Generation == generation) return known;
            if (_newest.Count >= Most) _newest.Clear();
            return _newest[fence.Name] = new FenceLine(fence, generation);
        }
    }
}
