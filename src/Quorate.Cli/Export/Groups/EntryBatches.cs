using Quorate.Wire;

namespace Quorate.Cli.Export;

/// <summary>
/// Writes entries in batches while the caller reads on. A member that is busy can reorder the commands of a session, so batches overlap
/// only while their keys ascend. The items of a sequence stay in order, and the last line of a repeated key wins.
/// </summary>
internal sealed class EntryBatches(GroupData group)
{
    private const int MaxPending = 256;
    private const int MaxPendingBytes = 8 * BatchBytes;

    // The limits of a batch keep it within the members' row budget (primitives.md §2), and its buffers small.
    private const int BatchRows = 1_000;
    private const int BatchItems = 250;
    private const int BatchBytes = 80 * 1024;

    private readonly Queue<(Task Done, int Bytes)> _pending = new();
    private readonly Dictionary<int, Lane> _lanes = [];
    private PrimitiveHeading? _primitive;
    private int _pendingBytes;

    public async ValueTask AddAsync(PrimitiveHeading primitive, ExportEntry entry)
    {
        if (!ReferenceEquals(primitive, _primitive))
            await SendAllAsync();
        _primitive = primitive;
        int partition =
            group.KeyPartitions == 0 || !KeySlots.IsKeyed(primitive.Kind)
                ? 0
                : GroupRow.PartitionOf(KeySlots.Of(GroupData.PlacedKeyOf(entry)), group.KeyPartitions);
        if (!_lanes.TryGetValue(partition, out var lane))
            _lanes[partition] = lane = new();
        if (lane.Bytes + entry.Bytes > BatchBytes)
            await SendAsync(lane);
        lane.NeedsOrder |= primitive.IsSequence || group.IsGossip || entry.Key.AsSpan().SequenceCompareTo(lane.LastKey) <= 0;
        lane.LastKey = entry.Key;
        lane.Entries.Add(entry);
        lane.Bytes += entry.Bytes;
        if (lane.Bytes >= BatchBytes || lane.Entries.Count == (primitive.IsSequence ? BatchItems : BatchRows))
            await SendAsync(lane);
    }

    /// <summary>Completes when every entry is acknowledged.</summary>
    public async Task CompleteAsync()
    {
        await SendAllAsync();
        foreach (var (done, _) in _pending)
            await done;
    }

    private async Task SendAllAsync()
    {
        foreach (var lane in _lanes.Values)
            await SendAsync(lane);
        _lanes.Clear();
    }

    private async Task SendAsync(Lane lane)
    {
        if (lane.Entries.Count == 0)
            return;
        var write = WriteAfterAsync(lane.NeedsOrder ? lane.AllWrites : lane.OrderedWrite, _primitive!, lane.Entries);
        lane.AllWrites = Task.WhenAll(lane.AllWrites, write);
        if (lane.NeedsOrder)
            lane.OrderedWrite = write;
        _pending.Enqueue((write, lane.Bytes));
        _pendingBytes += lane.Bytes;
        lane.Entries = [];
        lane.Bytes = 0;
        lane.NeedsOrder = false;
        while (_pending.Count > MaxPending || _pendingBytes > MaxPendingBytes)
        {
            var (done, bytes) = _pending.Dequeue();
            await done;
            _pendingBytes -= bytes;
        }
    }

    private async Task WriteAfterAsync(Task previous, PrimitiveHeading primitive, List<ExportEntry> entries)
    {
        await previous;
        await group.WriteAsync(primitive, entries);
    }

    /// <summary>The unsent entries of one partition, and the writes that they must follow.</summary>
    private sealed class Lane
    {
        public List<ExportEntry> Entries { get; set; } = [];
        public int Bytes { get; set; }
        public byte[] LastKey { get; set; } = [];
        public bool NeedsOrder { get; set; }
        public Task AllWrites { get; set; } = Task.CompletedTask;

        /// <summary>Gets or sets the last write that needed order. It follows all earlier writes, and all later ones follow it.</summary>
        public Task OrderedWrite { get; set; } = Task.CompletedTask;
    }
}
