namespace Quorate.Runtime.Frontends;

/// <summary>
/// Limits the output that clients have not read (sessions.md §7.2). Responses are produced only while there is capacity, so a slow reader
/// is served slowly and costs little memory. Late watch events, and old state that a long response needs, are kept for it.
/// A client is disconnected
/// in three cases:
/// <code>
/// 1. It reads nothing for its whole session timeout. A ZooKeeper client must also have sent nothing.
/// 2. Its pending events exceed ServingLimits.MaxUnsentBytes.
/// 3. All clients together exceed ServingLimits.MaxUnsentMemberBytes, and this client has been stalled the longest.
/// </code>
/// </summary>
internal sealed class OutputBacklog(ServingLimits options, TurnMeter meter)
{
    // Long lists are checked less often. Checking one client costs about a tenth of its share of the interval.
    private const int MicrosEach = 1;
    private const int ManyClients = 1000;

    /// <summary>One connection may fill this fraction of the free capacity, so that stalled clients leave some for the others.</summary>
    private const int Share = 8;

    /// <summary>The late events that a client with no unread output gets at once, unless very many clients wait.</summary>
    private const int MinEventBytes = 16 * 1024;

    private readonly List<PacedConnection> _clients = [];
    private readonly long _maxBytes = Math.Min(options.MaxUnsentMemberBytes, options.Memory.Output);
    private long _nextCheck;
    private long _workAtCheck;
    private long _readAheadWake = Instant.Never;

    /// <summary>Gets the unread bytes up to which a connection still gets new responses.</summary>
    public long CapacityPerConnection { get; private set; } = options.MaxAheadBytes;

    /// <summary>Gets the unread bytes of all connections at the last check.</summary>
    public long Bytes { get; private set; }

    /// <summary>Gets the time at which waiting clients must be checked again.</summary>
    public long NextWake => _clients.Count > ManyClients ? _nextCheck : _readAheadWake;

    /// <summary>
    /// Gets the unread bytes up to which a connection still gets events. One change can be due to every client, so events leave memory
    /// free, and cannot cause a client that reads them to be disconnected.
    /// </summary>
    public long EventCapacity
    {
        get
        {
            long written = meter.Total - _workAtCheck; // at most: each byte costs a unit
            long least = Math.Min(MinEventBytes, _maxBytes / 4 / Math.Max(1, _clients.Count));
            return Math.Min(Math.Max((_maxBytes / 2 - Bytes - written) / Share, least), options.MaxAheadBytes);
        }
    }

    /// <summary>Gets or sets the memory of late events and of old rows, which their clients share.</summary>
    public long SharedBytes { get; set; }

    /// <summary>Gets the bytes by which a client may fall behind for lack of turns, before applying waits for its events.</summary>
    public long MaxLagBytes => Math.Min(Math.Min(_maxBytes, options.MaxUnsentBytes) / 4, 2L * Limits.MaxEntryBytes);

    /// <summary>Starts tracking a client that has output.</summary>
    public void Add(PacedConnection client)
    {
        if (client.InBacklog)
            return;
        client.InBacklog = true;
        _clients.Add(client);
    }

    public void Poll(Instant now)
    {
        if (_clients.Count > ManyClients && now.Micros < _nextCheck)
            return;
        _workAtCheck = meter.Total;
        _nextCheck = now.Micros + ((long)_clients.Count * MicrosEach);
        _readAheadWake = Instant.Never;
        long total = 0;
        int kept = 0;
        meter.Spend((long)Work.Visit * _clients.Count);
        for (int i = 0; i < _clients.Count; i++)
        {
            var client = _clients[i];
            client.CheckOutput(now.Micros);
            if (!client.HoldsOutput)
            {
                client.InBacklog = false;
                continue;
            }
            total += client.UnreadBytes;
            _readAheadWake = Math.Min(_readAheadWake, client.ReadAheadWake);
            _clients[kept++] = client;
        }
        _clients.RemoveRange(kept, _clients.Count - kept);
        Bytes = total + SharedBytes;
        CapacityPerConnection = Math.Clamp((_maxBytes - Bytes) / Share, 0, options.MaxAheadBytes);
        if (Bytes > _maxBytes)
            DisconnectStalled(total);
    }

    /// <summary>
    /// Disconnects the clients that have been stalled the longest, preferring the larger backlog, until the rest fits. Only those with
    /// output from earlier turns count as stalled, and one that holds less than half of an equal share is not the cause.
    /// </summary>
    private void DisconnectStalled(long unshared)
    {
        long modest = _maxBytes / 2 / Math.Max(1, _clients.Count);
        var stalled = _clients
            .Where(c => c.LeftBytes > 0 && c.UnreadBytes + c.SharedBytes > modest)
            .OrderBy(static c => c.ReadAt)
            .ThenByDescending(static c => c.UnreadBytes);
        foreach (var client in stalled.TakeWhile(_ => unshared + SharedBytes > _maxBytes))
        {
            unshared -= client.UnreadBytes;
            client.Disconnect(Severity.Warning, ClosingReasons.MemberBacklog);
        }
    }
}
