using Quorate.Wire;

namespace Quorate.Client.Core;

/// <summary>Tracks the queries that have no reply yet, and sends them again after a reconnect.</summary>
internal sealed class QueryTracker(SessionChannel channel, CallTimeouts timeouts, PendingReads reads)
{
    private const long ProbeMicros = 500_000;
    private readonly Dictionary<long, Query> _byId = [];
    private readonly LinkedList<Query> _inOrder = new();

    public int Count => _byId.Count;

    /// <summary>Gets whether the current connection was used for messages. A reconnect could then lose some of them.</summary>
    public bool CarriesMessages { get; private set; }

    /// <summary>Gets when <see cref="TakeProbe"/> must be called next.</summary>
    public long ProbeAt { get; private set; } = Instant.Never;

    /// <summary>Returns whether a reconnect would fail a query.</summary>
    public bool HasUnrepeatable()
    {
        foreach (var query in _inOrder)
            if (query.IsUnrepeatable && query.IsSent)
                return true;
        return false;
    }

    /// <summary>Returns whether a ping is due for <see cref="Query.ProbesMember"/>, and schedules the next one.</summary>
    public bool TakeProbe()
    {
        if (ProbeAt > channel.Now)
            return false;
        bool isWaiting = _inOrder.Any(static q => q.ProbesMember && q.IsSent);
        ProbeAt = isWaiting ? channel.Now + ProbeMicros : Instant.Never;
        return isWaiting;
    }

    /// <summary>Submits a query. It ends with <see cref="Query.OnReply"/> or <see cref="Call.OnUnavailable"/>.</summary>
    public void Submit(Query query)
    {
        if (channel.IsClosed)
        {
            query.OnUnavailable("");
            return;
        }
        query.Id = reads.EnqueueNew(PacedFrames.IsUrgent(query.Kind));
        query.IsSent = false;
        _byId.Add(query.Id, query);
        _inOrder.AddLast(query.PendingNode ??= new LinkedListNode<Query>(query));
        timeouts.Start(query);
    }

    /// <summary>Ends a query without a callback.</summary>
    public void Cancel(Query query)
    {
        if (!_byId.TryGetValue(query.Id, out var known) || known != query)
            return; // it may belong to another partition
        _byId.Remove(query.Id);
        _inOrder.Remove(query.PendingNode!);
        timeouts.Stop(query);
    }

    /// <summary>Forgets all calls without notifying them.</summary>
    public void Clear()
    {
        _byId.Clear();
        _inOrder.Clear();
    }

    public void Requeue()
    {
        CarriesMessages = false;
        foreach (var query in _inOrder)
            reads.Enqueue(query.Id, PacedFrames.IsUrgent(query.Kind));
    }

    /// <summary>Sends a query, or fails it if it is outdated. Returns false if the id is not that of a pending query.</summary>
    public bool TrySend(long id)
    {
        if (!_byId.TryGetValue(id, out var query))
            return false;
        if (channel.IsOutdated(query))
            Fail(query, "");
        else
            Write(query);
        return true;
    }

    public bool TryComplete(long id, AnswerCode code, ref ByteReader rest)
    {
        if (!_byId.Remove(id, out var query))
            return false;
        _inOrder.Remove(query.PendingNode!);
        timeouts.Stop(query);
        query.OnReply(code, ref rest);
        return true;
    }

    public bool TryRefuse(long id, AnswerCode code, string reason)
    {
        var rest = Call.EncodeRefusal(reason);
        return TryComplete(id, code, ref rest);
    }

    public void Fail(Query query, string reason)
    {
        Cancel(query);
        query.OnUnavailable(reason);
    }

    public void FailAll(string reason)
    {
        foreach (var query in _inOrder.ToArray())
            Fail(query, reason);
    }

    /// <summary>Ends the queries that were sent on a lost connection and must not be sent twice.</summary>
    public void FailUnrepeatable(string reason)
    {
#if MUTANTS
        if (Mutants.On(Mutant.MessageSaidTwice))
            return;
#endif
        Query[] broken = [.. _inOrder.Where(static q => q.IsUnrepeatable && q.IsSent)];
        foreach (var query in broken)
        {
            Cancel(query);
            query.OnConnectionLost(reason);
        }
    }

    private void Write(Query query)
    {
        var w = channel.Begin(ClientFrame.Ask, out int frame);
        w.Int64(query.Id);
        w.Int64(query.WaitsForSeenVersion ? channel.Zxid : 0);
        w.Bool(query.IsLinearizable);
        w.Byte((byte)query.Kind);
        w.Sized(query.Name);
        w.Byte(query.Operation);
        query.Write(w);
        query.IsSent = true;
        if (query.ProbesMember)
            ProbeAt = Math.Min(ProbeAt, channel.Now + ProbeMicros);
        CarriesMessages |= query.Kind == MessageLimits.Kind;
        if (PacedFrames.IsUrgent(query.Kind) || !channel.TrySendInPieces(w, frame))
            channel.Send(w, frame);
    }
}
