using Quorate.Wire;

namespace Quorate.Primitives.MapHistory;

/// <summary>Holds the parts that implement the histories of a partition's maps (map-history.md).</summary>
internal sealed class MapHistories
{
    private readonly RowTable _applied;
    private readonly ByteWriter _head = new(64);

    public MapHistories(RowTable applied, PendingRows pending, RowStoreLimits limits)
    {
        _applied = applied;
        Rows = new HistoryRows(new Rows(applied, pending, limits));
        Recorder = new HistoryRecorder(Rows, new Maps.KeyFamilies(new Rows(applied, pending, limits)), applied, pending);
        Listing = new HistoryListing(Rows, new Rows(applied, pending, limits));
    }

    public HistoryRows Rows { get; }

    public HistoryRecorder Recorder { get; }

    public HistoryListing Listing { get; }

    /// <summary>Determines from the applied state whether a command needs a <see cref="ChangeOrigin"/>.</summary>
    public bool NeedsOrigin(in PrimitiveRequest command)
    {
        if (_applied.HistoryRows == 0)
            return false;
        if (command.Kind != PrimitiveKind.Map)
        {
            return command.Kind == PrimitiveKind.Transaction
                && (TransactionOperation)command.Operation
                    is TransactionOperation.Run
                        or TransactionOperation.Prepare
                        or TransactionOperation.Decide;
        }
        _head.Clear();
        RowKeys.WriteScope(_head, PrimitiveKind.MapHistory, command.Name);
        return _applied.Find(_head.Written) != 0;
    }
}
