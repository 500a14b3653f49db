using Quorate.Storage;

namespace Quorate.Runtime.Replica;

/// <summary>
/// Messages with log entries that cannot leave yet, because the entries must be read from the disk, or because the peer has not read what
/// it was sent before.
/// Heartbeats, votes and other members' entries go past them (DESIGN §4). Reads run a few at a time beside the work.
/// Messages leave in the order in which they were asked for, peer by peer. The core's own limits of what is in flight bound how many wait.
/// </summary>
internal sealed class DelayedSends
{
    private const int FetchesAtOnce = 4;

    private readonly List<Waiting> _waiting = [];
    private readonly EntryFetch[] _fetches = new EntryFetch[FetchesAtOnce];
    private readonly Waiting?[] _owners = new Waiting?[FetchesAtOnce];
    private readonly List<ReplicaId> _news = [], _told = [];

    private readonly PartitionLog _log;

    private sealed class Waiting(ReplicaId to, ProtocolMessage message, bool reads)
    {
        public readonly ReplicaId To = to;
        public readonly ProtocolMessage Message = message;

        /// <summary>Its entries are on the disk only.</summary>
        public bool Reads = reads;
    }

    public DelayedSends(PartitionLog log)
    {
        _log = log;
        for (int i = 0; i < FetchesAtOnce; i++) _fetches[i] = new EntryFetch(log);
    }

    public bool Any => _waiting.Count > 0;

    /// <summary>Whether a peer has still to read what it was sent before; by default none has.</summary>
    public Func<ReplicaId, bool> IsBusy { get; init; } = static _ => false;

    /// <summary>Gets or sets the function that decides whether more entries may be read for a peer.</summary>
    public Func<DelayedSends, ReplicaId, bool> MayRead { get; set; } = static (_, _) => true;

    /// <summary>Counts the messages to a peer whose entries are being read, or have been read and wait in memory.</summary>
    public int FetchedFor(ReplicaId to)
    {
        int count = 0;
        foreach (var owner in _owners) count += owner?.To == to ? 1 : 0;
        return count;
    }

    public void TrimBuffers(int most)
    {
        for (int i = 0; i < FetchesAtOnce; i++)
            if (_owners[i] is null) _fetches[i].Trim(most);
    }

    /// <summary>Nothing waits, and nothing is to be said about what did.</summary>
    public bool IsIdle => _waiting.Count + _news.Count + _told.Count == 0;

    /// <summary>Something waits for this peer: every range behind it waits, too.</summary>
    public bool Has(ReplicaId to)
    {
        foreach (var w in _waiting)
            if (w.To == to) return true;
        return false;
    }

    /// <summary>Whether the message must stand behind what waits for its peer.</summary>
    public bool HoldsUp(ReplicaId to, ProtocolMessage message)
    {
        var (first, last) = message.Range;
        return last >= first && (Has(to) || IsBusy(to));
    }

    /// <param name="to">Whose it is.</param>
    /// <param name="message">With a range of entries.</param>
    /// <param name="reads">The entries must be read from the disk.</param>
    public void Add(ReplicaId to, ProtocolMessage message, bool reads = true)
    {
        _waiting.Add(new Waiting(to, message, reads));
        if (!_news.Contains(to)) _news.Add(to);
    }

    /// <summary>What waits for a peer is meant for nobody any more: its link changed, or the core begins anew with it.</summary>
    public void Drop(ReplicaId to)
    {
        for (int i = _waiting.Count - 1; i >= 0; i--)
            if (_waiting[i].To == to) Remove(i);
    }

    /// <summary>
    /// Begins what reads it may, and takes the first message whose entries are here and whose peer has room. <paramref name="entries"/>
    /// is good until the next call.
    /// </summary>
    public bool TryTake(out ReplicaId to, out ProtocolMessage message, out IEntrySource entries)
    {
        BeginReads();
        for (int i = 0; i < _waiting.Count; i++)
        {
            var first = _waiting[i];
            int at = Array.IndexOf(_owners, first);
            if ((first.Reads && (at < 0 || _fetches[at].IsReading)) || !IsFirst(i) || IsBusy(first.To)) continue;
            if (!first.Reads && !_log.HasInMemory(first.Message.Range.First, first.Message.Range.Last))
            {
                first.Reads = true; // it waited so long that its entries left the memory
                BeginReads();
                continue;
            }
            (to, message, entries) = (first.To, first.Message, first.Reads ? _fetches[at] : _log);
            Remove(i);
            return true;
        }
        (to, message, entries) = (default, null!, null!);
        return false;
    }

    /// <summary>What the core is to hear of a peer; each time that something is added, and once when nothing waits any more.</summary>
    public Delayed? News()
    {
        while (_news.Count > 0)
        {
            var to = _news[^1];
            _news.RemoveAt(_news.Count - 1);
            if (!Has(to)) continue;
            if (!_told.Contains(to)) _told.Add(to);
            return new Delayed(to, waits: true);
        }
        for (int i = 0; i < _told.Count; i++)
        {
            var to = _told[i];
            if (Has(to)) continue;
            _told.RemoveAt(i);
            return new Delayed(to, waits: false);
        }
        return null;
    }

    private void BeginReads()
    {
        foreach (var w in _waiting)
        {
            if (!w.Reads || Array.IndexOf(_owners, w) >= 0) continue;
            int free = 0;
            while (free < FetchesAtOnce && (_owners[free] is not null || _fetches[free].IsReading)) free++;
            if (free == FetchesAtOnce) return;
            if (!MayRead(this, w.To)) continue;
            _owners[free] = w;
            _fetches[free].Begin(w.Message.Range.First, w.Message.Range.Last);
        }
    }

    private bool IsFirst(int at)
    {
        for (int i = 0; i < at; i++)
            if (_waiting[i].To == _waiting[at].To) return false;
        return true;
    }

    private void Remove(int at)
    {
        int fetch = Array.IndexOf(_owners, _waiting[at]);
        if (fetch >= 0) _owners[fetch] = null;
        _waiting.RemoveAt(at);
    }
}
