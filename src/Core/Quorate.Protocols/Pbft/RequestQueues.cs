namespace Quorate.Protocols.Pbft;

/// <summary>An envelope that has been received but not executed, with its arrival time.</summary>
internal readonly record struct WaitingEnvelope(Envelope Envelope, long Since, bool Assigned);

/// <summary>The waiting envelopes of one origin, in arrival order.</summary>
internal sealed class OriginQueue(ulong origin)
{
    public ulong Origin { get; } = origin;
    public List<WaitingEnvelope> Waiting = [];
    public long Bytes;

    /// <summary>
    /// The counted time since which the first envelope has been at the head in this view. The primary is timed from it, so a long queue
    /// that keeps moving causes no complaint.
    /// </summary>
    public long HeadSince;

    /// <summary>
    /// Whether the head has exceeded the timeout, and since when consecutive heads have. A primary could otherwise delay the whole queue by
    /// ordering each head just in time.
    /// </summary>
    public bool IsSlow;
    public long SlowSince;

    /// <summary>Whether the head was sent to all members.</summary>
    public bool Spread;

    /// <summary>The value of <see cref="RequestQueues.Executed"/> by which a fair primary would have ordered the head.</summary>
    public long DueAt;

    public void BeginWaiting(long now)
    {
        HeadSince = now;
        SlowSince = IsSlow ? SlowSince : now;
        IsSlow = false;
        Spread = false;
        DueAt = 0;
    }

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
    private SortedDictionary<EnvelopeId, long> _executed = []; // the slot of each executed envelope
    private Queue<(long Slot, EnvelopeId Id)> _inOrder = [];
    private SortedSet<EnvelopeId> _known = [];
    private SortedDictionary<ulong, OriginQueue> _byOrigin = [];
    private int _turn; // the index of the next origin to contribute to a batch

    /// <summary>The origins with waiting envelopes, in round-robin order.</summary>
    public List<OriginQueue> Origins { get; private set; } = [];

    /// <summary>The number of envelopes executed since startup, and the time of the last execution.</summary>
    public long Executed { get; private set; }
    public long ExecutedAt { get; private set; }

    public long Bytes { get; private set; }
    public int Count => _known.Count;

    /// <summary>The number of waiting envelopes that have no slot yet.</summary>
    public int Unassigned { get; private set; }
    public long UnassignedBytes { get; private set; }

    public bool Knows(EnvelopeId id) => _known.Contains(id) || _executed.ContainsKey(id);

    /// <summary>Returns the slot of a recently executed envelope, or 0 if it was not executed or has been forgotten.</summary>
    public long ExecutedIn(EnvelopeId id) => _executed.GetValueOrDefault(id);

    public long BytesOf(ulong origin) => Find(origin)?.Bytes ?? 0;

    /// <summary>Queues an envelope. Returns false if it is already known or its origin's queue is full.</summary>
    public bool Add(Envelope envelope, long now, long maxOriginBytes)
    {
        if (Knows(envelope.Id))
            return false;
        var queue = Find(envelope.Origin);
        if (queue is not null && queue.Bytes + envelope.Length > maxOriginBytes)
            return false;
        if (queue is null)
        {
            // Insert after all origins that still await their turn. Appending to the list would let clients that send one request at a time
            // be served repeatedly before the round restarts.
            queue = new OriginQueue(envelope.Origin);
            Origins.Insert(_turn, queue);
            _turn++;
            _byOrigin.Add(envelope.Origin, queue);
        }
        if (queue.Waiting.Count == 0)
            queue.BeginWaiting(now);
        queue.Waiting.Add(new WaitingEnvelope(envelope, now, false));
        queue.Bytes += envelope.Length;
        Bytes += envelope.Length;
        Unassigned++;
        UnassignedBytes += envelope.Length;
        _known.Add(envelope.Id);
        return true;
    }

    /// <summary>Drops the newest envelope of the largest queue, so that the heaviest sender pays for an overflow.</summary>
    public void DropNewestOfTheFullest()
    {
        OriginQueue? fullest = null;
        foreach (var q in Origins)
            if (fullest is null || q.Bytes > fullest.Bytes)
                fullest = q;
        if (fullest is not null)
            RemoveAt(fullest, fullest.Waiting.Count - 1, 0);
    }

    /// <summary>Takes envelopes round-robin until a batch is full. Returns at least one if any is unassigned.</summary>
    public List<Envelope> Take(int maxBytes)
    {
        var taken = new List<Envelope>();
        long bytes = 0;
        for (int idle = 0; Unassigned > 0 && idle < Origins.Count; _turn++)
        {
            if (_turn >= Origins.Count)
                _turn = 0;
            var queue = Origins[_turn];
            int at = queue.Waiting.FindIndex(static w => !w.Assigned);
            if (at < 0)
            {
                idle++;
                continue;
            }
            var next = queue.Waiting[at];
            if (taken.Count > 0 && bytes + next.Envelope.Length > maxBytes)
                break;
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
    /// Marks a batch's envelopes as assigned, so that they are not proposed again, and ends their origins' turns. Otherwise, with frequent
    /// view changes, every new primary would serve the busiest origins first (seed 302950).
    /// </summary>
    public void Assign(Batch batch)
    {
        foreach (var e in batch.Envelopes)
        {
            if (!_known.Contains(e.Id) || Find(e.Origin) is not { } queue)
                continue;
            int at = queue.Waiting.FindIndex(w => w.Envelope.Digest == e.Digest);
            if (queue.Waiting[at].Assigned)
                continue;
            queue.Waiting[at] = queue.Waiting[at] with { Assigned = true };
            Unassigned--;
            UnassignedBytes -= queue.Waiting[at].Envelope.Length;
            if (queue.Waiting.Count > 1)
                TurnIsOver(queue); // a drained queue is removed and later rejoins as the last one
        }
    }

    private void TurnIsOver(OriginQueue queue)
    {
        int place = Origins.IndexOf(queue);
        Origins.RemoveAt(place);
        if (place < _turn)
            _turn--;
        Origins.Insert(_turn, queue);
        _turn++;
    }

    /// <summary>Clears all assignments and restarts the timers for the new primary.</summary>
    public void BeginView(long now)
    {
        Unassigned = 0;
        UnassignedBytes = Bytes;
        foreach (var q in Origins)
        {
            for (int i = 0; i < q.Waiting.Count; i++)
                q.Waiting[i] = q.Waiting[i] with { Assigned = false };
            Unassigned += q.Waiting.Count;
            q.IsSlow = false;
            q.BeginWaiting(now);
        }
    }

    /// <summary>Marks an envelope as executed in a slot. Returns its arrival time, or -1 if it was not queued here.</summary>
    public long Execute(EnvelopeId id, long slot, long now)
    {
        if (_executed.TryAdd(id, slot))
        {
            _inOrder.Enqueue((slot, id));
            Executed++;
            ExecutedAt = now;
        }
        if (!_known.Contains(id) || Find(id.Origin) is not { } queue)
            return -1;
        int at = queue.Waiting.FindIndex(w => w.Envelope.Digest == id.Digest);
        long since = queue.Waiting[at].Since;
        RemoveAt(queue, at, now);
        return since;
    }

    /// <summary>Forgets envelopes executed up to a slot. The state machine has applied them, so the host filters out duplicates.</summary>
    public void ForgetExecuted(long upTo)
    {
        while (_inOrder.TryPeek(out var oldest) && oldest.Slot <= upTo)
            _executed.Remove(_inOrder.Dequeue().Id);
    }

    /// <summary>Drops all waiting envelopes, which an installed snapshot may include. Their senders resend them.</summary>
    public void Clear()
    {
        Origins.Clear();
        _byOrigin.Clear();
        _known.Clear();
        Bytes = 0;
        Unassigned = 0;
        UnassignedBytes = 0;
        _turn = 0;
    }

    public RequestQueues Copy()
    {
        var copy = (RequestQueues)MemberwiseClone();
        copy._executed = new(_executed);
        copy._inOrder = new(_inOrder);
        copy._known = new(_known);
        copy.Origins = [.. Origins.Select(q => q.Copy())];
        copy._byOrigin = [];
        foreach (var q in copy.Origins)
            copy._byOrigin.Add(q.Origin, q);
        return copy;
    }

    private OriginQueue? Find(ulong origin) => _byOrigin.GetValueOrDefault(origin);

    private void RemoveAt(OriginQueue queue, int at, long now)
    {
        var gone = queue.Waiting[at];
        queue.Waiting.RemoveAt(at);
        if (at == 0)
            queue.BeginWaiting(now);
        queue.Bytes -= gone.Envelope.Length;
        Bytes -= gone.Envelope.Length;
        if (!gone.Assigned)
        {
            Unassigned--;
            UnassignedBytes -= gone.Envelope.Length;
        }
        _known.Remove(gone.Envelope.Id);
        if (queue.Waiting.Count > 0)
            return;
        int place = Origins.IndexOf(queue);
        Origins.RemoveAt(place);
        _byOrigin.Remove(queue.Origin);
        if (place < _turn)
            _turn--;
    }
}
