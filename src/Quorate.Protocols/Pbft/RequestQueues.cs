namespace Quorate.Protocols.Pbft;

/// <summary>An envelope that has been received but not executed, with its arrival time.</summary>
internal readonly record struct WaitingEnvelope(Envelope Envelope, long Since, bool Assigned);

/// <summary>The waiting envelopes of one origin, in arrival order.</summary>
internal sealed class OriginQueue(ulong origin)
{
    public ulong Origin { get; } = origin;
    public List<WaitingEnvelope> Waiting = [];
    public long Bytes;

    /// <summary>Judged time since which the first one is the first, in this view: what the primary is judged by. A long queue that moves blames nobody.</summary>
    public long HeadSince;

    /// <summary>The first one has waited for longer than a primary may take; and since when each first one has, one after the other: who orders one of them just in time may be keeping back all the rest.</summary>
    public bool IsSlow;
    public long SlowSince;

    /// <summary>The first one was sent to everybody.</summary>
    public bool Spread;

    /// <summary>When so many were executed in all (<see cref="RequestQueues.Executed"/>), a primary that gives each its turn had come to the first one.</summary>
    public long DueAt;

    public void BeginWaiting(long now) => (HeadSince, SlowSince, IsSlow, Spread, DueAt) = (now, IsSlow ? SlowSince : now, false, false, 0);

    public OriginQueue Copy()
    {
        var copy = (OriginQueue)MemberwiseClone();
        copy.Waiting = [.. Waiting];
        return copy;
    }
}

/// <summary>
/// The envelopes waiting to be ordered. Per-origin queues are drained round-robin, so a flood delays only its sender (AA §4). Recently
/// executed envelopes are remembered so that they are not ordered again.
/// </summary>
internal sealed class RequestQueues
{
    private SortedDictionary<EnvelopeId, long> _executed = []; // by slot
    private Queue<(long Slot, EnvelopeId Id)> _inOrder = [];
    private SortedSet<EnvelopeId> _known = [];
    private SortedDictionary<ulong, OriginQueue> _byOrigin = [];
    private int _turn; // whose turn it is to give one to a batch

    /// <summary>Those that have something waiting, in the order of their turns, which goes round.</summary>
    public List<OriginQueue> Origins { get; private set; } = [];

    /// <summary>How many were executed since the start, and when the last one was.</summary>
    public long Executed { get; private set; }
    public long ExecutedAt { get; private set; }

    public long Bytes { get; private set; }
    public int Count => _known.Count;

    /// <summary>Something waits that has no slot yet.</summary>
    public int Unassigned { get; private set; }
    public long UnassignedBytes { get; private set; }

    public bool Knows(EnvelopeId id) => _known.Contains(id) || _executed.ContainsKey(id);

    /// <summary>The slot in which it was executed lately; 0: it was not, or the state machine knows.</summary>
    public long ExecutedIn(EnvelopeId id) => _executed.GetValueOrDefault(id);

    public long BytesOf(ulong origin) => Find(origin)?.Bytes ?? 0;

    /// <summary>False: known already, or its origin has too much waiting.</summary>
    public bool Add(Envelope envelope, long now, long maxOriginBytes)
    {
        if (Knows(envelope.Id)) return false;
        var queue = Find(envelope.Origin);
        if (queue is not null && queue.Bytes + envelope.Length > maxOriginBytes) return false;
        if (queue is null)
        {
            // Behind all whose turn is still to come: at the list's end, those that ask one thing at a time would be served again and again before it begins anew.
            Origins.Insert(_turn, queue = new OriginQueue(envelope.Origin));
            _turn++;
            _byOrigin.Add(envelope.Origin, queue);
        }
        if (queue.Waiting.Count == 0) queue.BeginWaiting(now);
        queue.Waiting.Add(new WaitingEnvelope(envelope, now, false));
        queue.Bytes += envelope.Length;
        Bytes += envelope.Length;
        Unassigned++;
        UnassignedBytes += envelope.Length;
        _known.Add(envelope.Id);
        return true;
    }

    /// <summary>The fullest queue loses its newest: more than the whole may hold is whoever's who has most of it.</summary>
    public void DropNewestOfTheFullest()
    {
        OriginQueue? fullest = null;
        foreach (var q in Origins)
            if (fullest is null || q.Bytes > fullest.Bytes) fullest = q;
        if (fullest is not null) RemoveAt(fullest, fullest.Waiting.Count - 1, 0);
    }

    /// <summary>The next batch's: one from each origin in turn, until it is full. At least one when any waits.</summary>
    public List<Envelope> Take(int maxBytes)
    {
        var taken = new List<Envelope>();
        long bytes = 0;
        for (int idle = 0; Unassigned > 0 && idle < Origins.Count; _turn++)
        {
            if (_turn >= Origins.Count) _turn = 0;
            var queue = Origins[_turn];
            int at = queue.Waiting.FindIndex(static w => !w.Assigned);
            if (at < 0)
            {
                idle++;
                continue;
            }
            var next = queue.Waiting[at];
            if (taken.Count > 0 && bytes + next.Envelope.Length > maxBytes) break;
            idle = 0;
            bytes += next.Envelope.Length;
            taken.Add(next.Envelope);
            queue.Waiting[at] = next with { Assigned = true };
            Unassigned--;
            UnassignedBytes -= next.Envelope.Length;
        }
        return taken;
    }

    /// <summary>
    /// A batch that has a slot holds it: it is not proposed a second time. Whoever had its turn by another primary had it here, too: where primaries change soon, and each began at its own place, those that ask much would be served by everyone first (seed 302950).
    /// </summary>
    public void Assign(Batch batch)
    {
        foreach (var e in batch.Envelopes)
        {
            if (!_known.Contains(e.Id) || Find(e.Origin) is not { } queue) continue;
            int at = queue.Waiting.FindIndex(w => w.Envelope.Digest == e.Digest);
            if (queue.Waiting[at].Assigned) continue;
            queue.Waiting[at] = queue.Waiting[at] with { Assigned = true };
            Unassigned--;
            UnassignedBytes -= queue.Waiting[at].Envelope.Length;
            if (queue.Waiting.Count > 1) TurnIsOver(queue); // else it goes, and comes again as the last one
        }
    }

    private void TurnIsOver(OriginQueue queue)
    {
        int place = Origins.IndexOf(queue);
        Origins.RemoveAt(place);
        if (place < _turn) _turn--;
        Origins.Insert(_turn, queue);
        _turn++;
    }

    /// <summary>Another view: nothing has a slot, and its primary gets its own time for each.</summary>
    public void BeginView(long now)
    {
        (Unassigned, UnassignedBytes) = (0, Bytes);
        foreach (var q in Origins)
        {
            for (int i = 0; i < q.Waiting.Count; i++) q.Waiting[i] = q.Waiting[i] with { Assigned = false };
            Unassigned += q.Waiting.Count;
            q.IsSlow = false;
            q.BeginWaiting(now);
        }
    }

    /// <summary>It was executed in this slot. Returns since when it was known here; -1: it was not.</summary>
    public long Execute(EnvelopeId id, long slot, long now)
    {
        if (_executed.TryAdd(id, slot))
        {
            _inOrder.Enqueue((slot, id));
            Executed++;
            ExecutedAt = now;
        }
        if (!_known.Contains(id) || Find(id.Origin) is not { } queue) return -1;
        int at = queue.Waiting.FindIndex(w => w.Envelope.Digest == id.Digest);
        long since = queue.Waiting[at].Since;
        RemoveAt(queue, at, now);
        return since;
    }

    /// <summary>The state machine knows these by now: its host hands over none of them again.</summary>
    public void ForgetExecuted(long upTo)
    {
        while (_inOrder.TryPeek(out var oldest) && oldest.Slot <= upTo) _executed.Remove(_inOrder.Dequeue().Id);
    }

    /// <summary>A snapshot took the state's place: what of all this was executed in between nobody can tell here. Its host, its peers and its clients say it again.</summary>
    public void Clear()
    {
        Origins.Clear();
        _byOrigin.Clear();
        _known.Clear();
        (Bytes, Unassigned, UnassignedBytes, _turn) = (0, 0, 0, 0);
    }

    public RequestQueues Copy()
    {
        var copy = (RequestQueues)MemberwiseClone();
        copy._executed = new(_executed);
        copy._inOrder = new(_inOrder);
        copy._known = new(_known);
        copy.Origins = [.. Origins.Select(q => q.Copy())];
        copy._byOrigin = [];
        foreach (var q in copy.Origins) copy._byOrigin.Add(q.Origin, q);
        return copy;
    }

    private OriginQueue? Find(ulong origin) => _byOrigin.GetValueOrDefault(origin);

    private void RemoveAt(OriginQueue queue, int at, long now)
    {
        var gone = queue.Waiting[at];
        queue.Waiting.RemoveAt(at);
        if (at == 0) queue.BeginWaiting(now);
        queue.Bytes -= gone.Envelope.Length;
        Bytes -= gone.Envelope.Length;
        if (!gone.Assigned)
        {
            Unassigned--;
            UnassignedBytes -= gone.Envelope.Length;
        }
        _known.Remove(gone.Envelope.Id);
        if (queue.Waiting.Count > 0) return;
        int place = Origins.IndexOf(queue);
        Origins.RemoveAt(place);
        _byOrigin.Remove(queue.Origin);
        if (place < _turn) _turn--;
    }
}
