using Quorate.Runtime.Memory;
using Quorate.Wire;

namespace Quorate.Runtime.Frontends;

/// <summary>
/// The resources that all clients of a member share across frontends: memory for unread output, the queues for a turn, connection
/// counts per address, and the log of disconnects. Its owner polls it once per turn.
/// </summary>
internal sealed class ClientResources(ServingLimits limits, IEventLog eventLog, TurnMeter meter)
{
    private readonly Dictionary<string, int> _byAddress = [];
    private readonly Queue<(IAdmittedClient Client, long Deadline)> _fresh = new();
    private readonly List<IAdmittedClient> _newest = [];
    private readonly List<PacedConnection> _awaitingWindow = [];
    private readonly List<PacedConnection> _awaitingProof = [];
    private bool _hasYielded;

    /// <summary>Gets the number of connections that were refused because of the limit per address or the memory budget.</summary>
    public long Rejected { get; private set; }

    internal ServingLimits Limits { get; } = limits;
    internal TurnMeter Meter => meter;
    internal DisconnectLog Disconnects { get; } = new(eventLog);
    internal OutputBacklog Backlog { get; } = new(limits, meter);
    internal TurnQueues Turns { get; } = new(meter);
    internal ClientMemory Memory { get; } = new(limits.Memory);
    internal SpareBuffers PieceBuffers { get; } = new();
    internal long Turn { get; private set; }

    /// <summary>Gets or sets the port for connections that carry several sessions, or null if the member has none.</summary>
    internal MultiplexPort? Multiplexing { get; set; }

    /// <summary>Gets the time of the last poll. Clients may connect before bootstrap, when the sessions have no clock yet.</summary>
    internal long Now { get; private set; }

    internal long NextWake
    {
        get
        {
            if (Turns.HasWork || _hasYielded)
                return 0;
            long wake = _fresh.Count > 0 ? _fresh.Peek().Deadline : Instant.Never;
            return Math.Min(wake, Math.Min(Backlog.NextWake, Disconnects.NextWake));
        }
    }

    /// <summary>Gets the number of connections whose next write or handshake waits for the write window.</summary>
    internal int AwaitingWindow => _awaitingWindow.Count;

    /// <summary>Gets or sets whether the window has opened for waiting clients, and none of them has had its turn yet.</summary>
    internal bool IsWindowReserved { get; set; }

    /// <summary>Admits a new client. Returns false if its address has too many connections, or the member has no memory for it.</summary>
    internal bool Admit(IAdmittedClient client)
    {
        meter.Spend(Work.Connection);
        int others = _byAddress.GetValueOrDefault(client.Address);
        if (IsCounted(client) && others >= Limits.MaxClientCnxns)
        {
            Rejected++;
            eventLog.Log(
                LogEvent.ConnectionRefused,
                Severity.Warning,
                $"too many connections from {client.Address}: the limit is {Limits.MaxClientCnxns} (maxClientCnxns)"
            );
            return false;
        }
        if (!Memory.TryAddConnection(HasTlsBuffers(client), ClientAddress.IsLocal(client.Address)))
        {
            Rejected++;
            Disconnects.Add(Severity.Warning, ClientMemory.ConnectionsFull, client.Address, 0, "");
            return false;
        }
        if (IsCounted(client))
            _byAddress[client.Address] = others + 1;
        _newest.Add(client);
        return true;
    }

    internal void Forget(IAdmittedClient client)
    {
        if (client is PacedConnection { Awaiting: >= 0 } paced)
            StopAwaiting(paced);
        Memory.RemoveConnection(HasTlsBuffers(client));
        if (!IsCounted(client))
            return;
        _byAddress.TryGetValue(client.Address, out int left);
        if (left > 1)
            _byAddress[client.Address] = left - 1;
        else
            _byAddress.Remove(client.Address);
    }

    private bool IsCounted(IAdmittedClient client) => Limits.MaxClientCnxns > 0 && !client.IsChannel;

    internal void Poll(Instant now)
    {
        Now = now.Micros;
        ResumeAfterProof();
        Backlog.Poll(now);
        Turns.Poll(now.Micros);
        if (_hasYielded)
            ResumeWriters();
        Turn++;
        foreach (var client in _newest)
            _fresh.Enqueue((client, now.Micros + Limits.HandshakeMillis * Instant.MicrosPerMilli));
        _newest.Clear();
        while (_fresh.Count > 0 && (_fresh.Peek().Deadline <= now.Micros || !_fresh.Peek().Client.IsFresh))
        {
            var (client, deadline) = _fresh.Dequeue();
            if (client.IsFresh && deadline <= now.Micros)
                client.EndHandshake();
        }
        if (_fresh.Count > 1024 + 2 * Memory.Connections / ClientMemory.ConnectionBytes)
            DropHandshaken();
        Disconnects.Poll(now);
    }

    /// <summary>Keeps a silent connection at the head of the queue from holding every closed one behind it in memory.</summary>
    private void DropHandshaken()
    {
        for (int left = _fresh.Count; left > 0; left--)
            if (_fresh.Dequeue() is { Client.IsFresh: true } waiting)
                _fresh.Enqueue(waiting);
    }

    internal void WindowOpened()
    {
        IsWindowReserved |= _awaitingWindow.Count > 0;
        ResumeWriters();
    }

    /// <summary>Returns false if a write would overtake resumed clients. The caller then waits, and the next poll resumes it.</summary>
    internal bool TryUseWindow()
    {
        _hasYielded |= IsWindowReserved;
        return !IsWindowReserved;
    }

    /// <summary>
    /// Resumes the clients that wait for capacity in the write window or the log, beginning with the one that was served least recently.
    /// The first ones fill the window and are the first to wait again, so the order of arrival would starve the others.
    /// </summary>
    private void ResumeWriters()
    {
        _hasYielded = false;
        if (_awaitingWindow.Count == 0)
            return;
        _awaitingWindow.Sort(static (a, b) => (a.ServedTurn, a.Awaiting).CompareTo((b.ServedTurn, b.Awaiting)));
        foreach (var client in _awaitingWindow)
        {
            client.Awaiting = -1;
            client.Resume();
        }
        _awaitingWindow.Clear();
    }

    /// <summary>Queues a client until the member knows whether it may serve (sessions.md §6.2).</summary>
    internal void AwaitProof(PacedConnection client) => _awaitingProof.Add(client);

    /// <summary>Resumes the waiting clients whose partitions are no longer silent.</summary>
    private void ResumeAfterProof() => _awaitingProof.RemoveAll(static client => client.ResumeAfterProof());

    internal void AwaitWindow(PacedConnection client)
    {
        client.Awaiting = _awaitingWindow.Count;
        _awaitingWindow.Add(client);
    }

    private void StopAwaiting(PacedConnection client)
    {
        var last = _awaitingWindow[^1];
        _awaitingWindow[client.Awaiting] = last;
        last.Awaiting = client.Awaiting;
        _awaitingWindow.RemoveAt(_awaitingWindow.Count - 1);
        client.Awaiting = -1;
    }

    private bool HasTlsBuffers(IAdmittedClient client) => (client.IsSecure || Memory.ChargesAllForTls) && !client.IsChannel;
}
