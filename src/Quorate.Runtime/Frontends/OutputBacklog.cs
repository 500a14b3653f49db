namespace Quorate.Runtime.Frontends;

/// <summary>
/// Limits the output that clients have not read (sessions.md §7.2). Responses are produced only while there is capacity, so a slow reader
/// is served slowly and costs little memory. Watch events, and old state that a long response needs, cannot wait. A client is disconnected
/// in three cases:
/// <code>
/// 1. It reads nothing for its whole session timeout. A ZooKeeper client must also have sent nothing.
/// 2. Its pending events exceed ServingLimits.MaxUnsentBytes.
/// 3. All clients together exceed ServingLimits.MaxUnsentMemberBytes, and this client has been stalled the longest.
/// </code>
/// </summary>
internal sealed class OutputBacklog(ServingLimits options)
{
    // Long lists are checked less often. Checking one client costs about a tenth of its share of the interval.
    private const int MicrosEach = 1;
    private const int ManyClients = 1000;

    /// <summary>One connection may fill this fraction of the free capacity, so that stalled clients leave some for the others.</summary>
    private const int Share = 8;

    private readonly List<PacedConnection> _clients = [];
    private readonly long _maxBytes = Math.Min(options.MaxUnsentMemberBytes, options.Memory.Output);
    private long _nextCheck;
    private long _readAheadWake = Instant.Never;
    private long _written;

    /// <summary>Gets the unread bytes up to which a connection still gets new responses.</summary>
    public long CapacityPerConnection { get; private set; } = options.MaxAheadBytes;

    /// <summary>Gets the unread bytes of all connections at the last check.</summary>
    public long Bytes { get; private set; }

    /// <summary>Gets the time at which waiting clients must be checked again.</summary>
    public long NextWake =>
        IsFlooded ? 0
        : _clients.Count > ManyClients ? _nextCheck
        : _readAheadWake;

    /// <summary>
    /// Gets a value indicating whether this turn has written as much as all clients together may leave unread. One change can be due to
    /// thousands of connections, each of which has room for it; what can wait is then written in later turns.
    /// </summary>
    public bool IsFlooded => _written > FloodBytes;

    /// <summary>Gets a value indicating whether this turn has no memory left even for events that cannot wait.</summary>
    public bool IsOverrun => _written > 2 * FloodBytes;

    private long FloodBytes => Math.Max(_maxBytes, 2L * Limits.TurnBytes);

    public void Wrote(int bytes) => _written += bytes;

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
        _written = 0;
        if (_clients.Count == 0 || (_clients.Count > ManyClients && now.Micros < _nextCheck))
            return;
        _nextCheck = now.Micros + ((long)_clients.Count * MicrosEach);
        _readAheadWake = Instant.Never;
        long total = 0;
        int kept = 0;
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
        Bytes = total;
        CapacityPerConnection = Math.Clamp((_maxBytes - total) / Share, 0, options.MaxAheadBytes);
        while (total > _maxBytes && LongestStalled() is { } client)
        {
            total -= client.UnreadBytes;
            client.Disconnect(Severity.Warning, ClosingReasons.MemberBacklog);
        }
    }

    /// <summary>
    /// Finds the client that has been stalled the longest, preferring the larger backlog. Returns <see langword="null"/> if no output is
    /// left from earlier turns.
    /// </summary>
    private PacedConnection? LongestStalled()
    {
        PacedConnection? longest = null;
        foreach (var client in _clients)
        {
            if (client.LeftBytes == 0)
                continue;
            if (longest is null || client.ReadAt < longest.ReadAt)
                longest = client;
            else if (client.ReadAt == longest.ReadAt && client.UnreadBytes > longest.UnreadBytes)
                longest = client;
        }
        return longest;
    }
}
