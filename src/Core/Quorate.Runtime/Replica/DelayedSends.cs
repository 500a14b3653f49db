using Quorate.Storage;
using Quorate.Transport;

namespace Quorate.Runtime.Replica;

/// <summary>
/// Queues messages with log entries that must first be read from disk, or whose peer has not read its earlier messages. Heartbeats, votes
/// and entries for other peers overtake them (DESIGN §4). A few reads run in the background at a time. Messages to one peer keep their
/// order, and the core's in-flight limits bound the queue.
/// </summary>
/// <param name="log">The log that has the entries.</param>
/// <param name="mesh">The links, or null if they never send a message in pieces.</param>
internal sealed class DelayedSends(PartitionLog log, PeerFrames? mesh = null)
{
    private const int MaxConcurrentFetches = 4;

    private readonly List<Waiting> _waiting = [];
    private readonly EntryFetch[] _fetches = [.. Enumerable.Range(0, MaxConcurrentFetches).Select(_ => new EntryFetch(log))];
    private readonly Waiting?[] _owners = new Waiting?[MaxConcurrentFetches];
    private readonly List<ReplicaId> _pendingNotifications = [],
        _notified = [];

    private sealed class Waiting(ReplicaId to, ProtocolMessage message, bool reads)
    {
        public readonly ReplicaId To = to;
        public readonly ProtocolMessage Message = message;

        /// <summary>Whether its entries must be read from the disk.</summary>
        public bool Reads = reads;

        /// <summary>Its position among the frames that the link sends in pieces, or 0 if it was not passed to the link yet.</summary>
        public long Position;
    }

    public bool Any => _waiting.Count > 0;

    /// <summary>Gets the function that decides whether a peer's link is congested.</summary>
    public Func<ReplicaId, bool> IsBusy { get; init; } = static _ => false;

    /// <summary>Gets or sets the function that decides whether more entries may be read for a peer.</summary>
    public Func<DelayedSends, ReplicaId, bool> MayRead { get; set; } = static (_, _) => true;

    /// <summary>Counts the messages to a peer whose entries are being read, or have been read and wait in memory.</summary>
    public int FetchedFor(ReplicaId to)
    {
        int count = 0;
        foreach (var owner in _owners)
            count += owner?.To == to ? 1 : 0;
        return count;
    }

    public void TrimBuffers(int max)
    {
        for (int i = 0; i < MaxConcurrentFetches; i++)
            if (_owners[i] is null)
                _fetches[i].Trim(max);
    }

    /// <summary>Gets a value indicating whether no message and no notification is pending.</summary>
    public bool IsIdle => _waiting.Count + _pendingNotifications.Count + _notified.Count == 0;

    /// <summary>Determines whether a message is queued for a peer. Later entries for that peer must then queue too.</summary>
    public bool Has(ReplicaId to)
    {
        foreach (var w in _waiting)
            if (w.To == to)
                return true;
        return false;
    }

    /// <summary>Determines whether a message must be queued, because it has entries and its peer is congested or has a queue.</summary>
    public bool HoldsUp(ReplicaId to, ProtocolMessage message)
    {
        var (first, last) = message.Range;
        return last >= first && (Has(to) || IsBusyFor(to, message));
    }

    /// <summary>Determines whether messages wait for a peer, and the core has yet to be told.</summary>
    public bool IsUnreported(ReplicaId to) =>
        _pendingNotifications.Count > 0 && _pendingNotifications.Contains(to) && !_notified.Contains(to) && Has(to);

    /// <summary>Keeps a message with entries at the head of the queue while the link sends it in pieces (links.md §3).</summary>
    public void OnSent(ReplicaId to, ProtocolMessage message, long position)
    {
        if (position == 0 || message.Range.Last < message.Range.First || !mesh!.IsHolding(to, position))
            return;
        _waiting.Insert(0, new Waiting(to, message, reads: false) { Position = position });
        if (!_pendingNotifications.Contains(to))
            _pendingNotifications.Add(to);
    }

    /// <summary>Small entries, such as those of locks, do not wait for the large ones of another partition.</summary>
    private bool IsBusyFor(ReplicaId to, ProtocolMessage message)
    {
        if (!IsBusy(to))
            return false;
        var (first, last) = message.Range;
        return last > log.Map.Last || log.Map.BytesOf(first, last) > LinkLimits.SmallBytes || mesh?.AcceptsSmall(to) != true;
    }

    /// <summary>Queues a message with entries. If <paramref name="reads"/> is set, they must be read from the disk first.</summary>
    public void Add(ReplicaId to, ProtocolMessage message, bool reads = true)
    {
        _waiting.Add(new Waiting(to, message, reads));
        if (!_pendingNotifications.Contains(to))
            _pendingNotifications.Add(to);
    }

    /// <summary>Drops the messages for a peer, because its link changed or the core restarts replication to it.</summary>
    public void Drop(ReplicaId to)
    {
        for (int i = _waiting.Count - 1; i >= 0; i--)
            if (_waiting[i].To == to)
                Remove(i);
    }

    /// <summary>
    /// Starts the allowed reads, and takes the first message whose entries are in memory and whose peer has capacity.
    /// <paramref name="entries"/> is valid until the next call.
    /// </summary>
    public bool TryTake(out ReplicaId to, out ProtocolMessage message, out IEntrySource entries)
    {
        BeginReads();
        for (int i = 0; i < _waiting.Count; i++)
        {
            var first = _waiting[i];
            if (first.Position != 0)
            {
                if (!mesh!.IsHolding(first.To, first.Position))
                    Remove(i--);
                continue;
            }
            int at = Array.IndexOf(_owners, first);
            if ((first.Reads && (at < 0 || _fetches[at].IsReading)) || !IsFirst(i) || IsBusyFor(first.To, first.Message))
                continue;
            if (!first.Reads && !log.HasInMemory(first.Message.Range.First, first.Message.Range.Last))
            {
                first.Reads = true; // it waited so long that its entries left the memory
                BeginReads();
                continue;
            }
            (to, message, entries) = (first.To, first.Message, first.Reads ? _fetches[at] : log);
            Remove(i);
            return true;
        }
        (to, message, entries) = (default, null!, null!);
        return false;
    }

    /// <summary>
    /// Returns the next notification for the core: one after messages were queued for a peer, and one when its queue is empty again.
    /// </summary>
    public Delayed? NextNotification()
    {
        while (_pendingNotifications.Count > 0)
        {
            var to = _pendingNotifications[^1];
            _pendingNotifications.RemoveAt(_pendingNotifications.Count - 1);
            if (!Has(to))
                continue;
            if (!_notified.Contains(to))
                _notified.Add(to);
            return new Delayed(to, waits: true);
        }
        for (int i = 0; i < _notified.Count; i++)
        {
            var to = _notified[i];
            if (Has(to))
                continue;
            _notified.RemoveAt(i);
            return new Delayed(to, waits: false);
        }
        return null;
    }

    private void BeginReads()
    {
        foreach (var w in _waiting)
        {
            if (!w.Reads || Array.IndexOf(_owners, w) >= 0)
                continue;
            int free = 0;
            while (free < MaxConcurrentFetches && (_owners[free] is not null || _fetches[free].IsReading))
                free++;
            if (free == MaxConcurrentFetches)
                return;
            if (!MayRead(this, w.To))
                continue;
            _owners[free] = w;
            _fetches[free].Begin(w.Message.Range.First, w.Message.Range.Last);
        }
    }

    private bool IsFirst(int at)
    {
        for (int i = 0; i < at; i++)
            if (_waiting[i].To == _waiting[at].To)
                return false;
        return true;
    }

    private void Remove(int at)
    {
        int fetch = Array.IndexOf(_owners, _waiting[at]);
        if (fetch >= 0)
            _owners[fetch] = null;
        _waiting.RemoveAt(at);
    }
}
