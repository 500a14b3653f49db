using Quorate.Storage;

namespace Quorate.Runtime.Replica;

/// <summary>Reads entries that are no longer in memory, asynchronously, so that the turn never waits for the disk (DESIGN §4).</summary>
internal partial class ReplicaHost
{
    /// <summary>Payload bytes and entries that are fetched at once to be applied.</summary>
    private const long ApplyFetchBytes = 256 * 1024;
    private const int ApplyFetchEntries = 4096;

    private readonly DelayedSends _delayed;
    private readonly EntryFetch _applying;

    /// <summary>Gets a value indicating whether the next entry is being read. The completion wakes the event loop.</summary>
    private bool ApplyWaits => _applying.IsReading && _applying.Covers(_state.AppliedIndex + 1);

    /// <summary>Gets whether messages wait for the disk or for a congested link.</summary>
    public bool HasDelayed => _delayed.Any;

    /// <summary>Gets the messages that wait. The partitions of a member share the memory for their entries.</summary>
    public DelayedSends Sends => _delayed;

    /// <summary>Gets whether clients may be waiting for this partition's followers to catch up. That is always so for the root.</summary>
    public bool IsPressing => Partition == 0 || _state.HasClients;

    /// <summary>Sends queued messages while the links have capacity. Returns true if any was sent.</summary>
    public bool SendDelayed()
    {
        bool sent = false;
        while (_delayed.Any && _delayed.TryTake(out var to, out var message, out var entries))
            sent |= Write(to, message, entries);
        return sent;
    }

    private void NotifyDelayed()
    {
        while (_delayed.NextNotification() is { } news)
            Notify(_now, news);
    }

    /// <summary>Gets the next entry to apply. Returns false while it is being read from the disk.</summary>
    private bool TryNext(out EntryView entry)
    {
        long index = _state.AppliedIndex + 1;
        var read = _applying.Read(index, out entry);
        if (read == EntryRead.Later && !_applying.IsReading && _log.MayRead)
        {
            long max = Math.Min(_deliverTo, index + ApplyFetchEntries - 1);
            _applying.Begin(index, Math.Min(max, _log.Map.LastWithin(index, Math.Min(ApplyFetchBytes, _log.ReadAheadBytes))));
            read = _applying.Read(index, out entry);
        }
        if (read == EntryRead.Gone)
            throw new InvariantException("DeliveredReadable", $"entry {index} was delivered and cannot be read from the journal");
        return read == EntryRead.Here;
    }
}
