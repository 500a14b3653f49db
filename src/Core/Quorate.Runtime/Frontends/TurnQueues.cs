namespace Quorate.Runtime.Frontends;

/// <summary>
/// Queues the connections whose work the <see cref="TurnMeter"/> has refused, and resumes them in order (turns.md §5). A connection is in
/// each queue at most once.
/// </summary>
internal sealed class TurnQueues(TurnMeter meter)
{
    /// <summary>The interval at which the sessions of waiting connections are renewed, because their pings may wait too.</summary>
    private const long RenewalMicros = 100_000;

    private readonly Queue<PacedConnection> _requests = new();

    /// <summary>The connections that were resumed and then got nothing, because those before them cost more than expected.</summary>
    private readonly Queue<PacedConnection> _passedOver = new();
    private readonly List<PacedConnection> _awaitingApply = [];
    private readonly Queue<PacedConnection> _late = new();
    private readonly Queue<PacedConnection> _unsent = new();
    private bool _isReserved;
    private long _renewAt;

    public bool HasWork => _requests.Count + _passedOver.Count + _late.Count + _unsent.Count > 0;

    /// <inheritdoc cref="IFrontend.IsCongested"/>
    public bool IsCongested { get; private set; }

    /// <summary>Determines whether a request may be handled now. It never overtakes the connections that are queued.</summary>
    public bool MayHandle(bool wasResumed) =>
        (wasResumed || (_requests.Count == 0 && !_isReserved)) && meter.MayStep(TurnActivity.Requests);

    public void AwaitTurn(PacedConnection client, bool wasPassedOver) => (wasPassedOver ? _passedOver : _requests).Enqueue(client);

    /// <summary>Queues a connection until its partition has completed the entry that it is applying.</summary>
    public void AwaitApply(PacedConnection client) => _awaitingApply.Add(client);

    public void AwaitCatchUp(PacedConnection client) => _late.Enqueue(client);

    /// <summary>Determines whether a connection may send in this turn. Otherwise, queues it for a later one.</summary>
    public bool MaySend(PacedConnection client)
    {
        if (_unsent.Count == 0 && TrySpendOnSend(client))
            return true;
        _unsent.Enqueue(client);
        return false;
    }

    /// <summary>Continues late output, sends what is deferred, and resumes connections for the next turn.</summary>
    public void Poll(long now)
    {
        CatchUp();
        while (_unsent.TryPeek(out var client) && TrySpendOnSend(client))
            _unsent.Dequeue().Send();
        if (now >= _renewAt)
            RenewWaiting(now);
        _awaitingApply.RemoveAll(static client => client.TryResumeAfterApply());
        _isReserved = _passedOver.Count > 0;
        var next = _isReserved ? _passedOver : _requests;
        for (long expected = 0; expected < meter.Share && next.TryDequeue(out var client); )
            expected += client.GrantTurn();
    }

    /// <summary>The channels of a connection share one system call.</summary>
    private bool TrySpendOnSend(PacedConnection client) =>
        meter.TrySpend(TurnActivity.Sending, client.IsChannel ? Work.Send / 4 : Work.Send);

    private void CatchUp()
    {
        int left = _late.Count;
        for (; left > 0 && meter.MayStep(TurnActivity.CatchingUp); left--)
            _late.Dequeue().TakeLateTurn();
        IsCongested = left > 0 && _late.Any(static client => client.IsFallingBehind);
    }

    private void RenewWaiting(long now)
    {
        _renewAt = now + RenewalMicros;
        foreach (var client in _requests)
            client.RenewWhileWaiting();
        foreach (var client in _passedOver)
            client.RenewWhileWaiting();
        foreach (var client in _awaitingApply)
            client.RenewWhileWaiting();
        foreach (var client in _late)
            if (client.AwaitsLongResponse) // the client has read everything, and its pings are not read until the response is complete
                client.RenewWhileWaiting();
    }
}
