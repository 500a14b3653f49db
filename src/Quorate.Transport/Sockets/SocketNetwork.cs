using System.Collections.Concurrent;
using System.Net;

namespace Quorate.Transport.Sockets;

/// <summary>
/// The <see cref="INetwork"/> of real sockets, driven by one event loop: each turn waits, reads the ready sockets, and later sends once per
/// connection. <see cref="EpollNetwork"/> is the Linux implementation and <see cref="ManagedNetwork"/> the portable one. Only
/// <see cref="Post"/> and <see cref="Sockets.Wakeup.Signal"/> may be called from other threads.
/// </summary>
internal abstract class SocketNetwork(IEventLog eventLog, Wakeup wakeup) : INetwork, IDisposable
{
    /// <summary>The size of the shared read buffer, which bounds one read.</summary>
    internal const int ReadBytes = 256 * 1024;

    /// <summary>Connections that wait to be accepted: a reconnect storm after a failover fits.</summary>
    internal const int Backlog = 4096;

    /// <summary>Connections accepted from one listener in one turn.</summary>
    internal const int AcceptsPerTurn = 256;

    /// <summary>Micros without accepting after the process ran out of descriptors.</summary>
    internal const long AcceptPauseMicros = 100_000;

    /// <summary>
    /// The bytes that one turn reads from clients. The remaining clients are read first in the next turn. Members are always read.
    /// </summary>
    internal const int TurnBytes = 512 * 1024;

    /// <summary>Reads that one turn makes at most of one member's link.</summary>
    internal const int MemberReads = 8;

    private const long SweepMicros = 5_000_000;

    private readonly ConcurrentQueue<Action> _posted = new();
    private readonly List<SocketConnection> _dirty = [], _urgent = [], _interest = [], _broken = [];
    private List<SocketConnection> _again = [], _againNow = [], _late = [], _lateNow = [];
    private long _turn;
    private int _rest;
    private long _numbers, _sweepAt = Instant.Never, _loggedAt;
    private TlsPollSet? _secure;

    protected IEventLog EventLog { get; } = eventLog;
    internal byte[] ReadBuffer { get; } = GC.AllocateUninitializedArray<byte>(ReadBytes, pinned: true);

    /// <summary>Gets the wakeup that other threads signal when they have finished work for the event loop.</summary>
    public Wakeup Wakeup { get; } = wakeup;

    /// <summary>Gets or sets an observer of all traffic. Set it before any connection is opened.</summary>
    public NetworkTap? Tap { get; set; }

    /// <summary>Gets the set of TLS connections (<see cref="TlsNetwork"/>).</summary>
    internal TlsPollSet Secure => _secure ??= new TlsPollSet(this);

    /// <summary>Bytes of clients' buffers that no owner accounts for: unused capacity, and the output of closing connections.</summary>
    internal long SpareBytes { get; set; }

    /// <summary>Above this, connections release such buffers at once instead of keeping them until a sweep.</summary>
    internal long MaxSpareBytes { get; set; } = GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 32;

    /// <summary>Open connections.</summary>
    public int Count { get; private set; }

    /// <summary>Micros of the last turn's clock.</summary>
    protected long Now { get; private set; } = BootClock.Micros();

    /// <summary>Creates the epoll network on Linux, and the portable one elsewhere.</summary>
    public static SocketNetwork ForThisPlatform(IEventLog eventLog) => OperatingSystem.IsLinux() ? new EpollNetwork(eventLog) : new ManagedNetwork(eventLog);

    /// <summary>Runs an action on the event loop at the start of its next turn. Any thread may call it.</summary>
    public void Post(Action query)
    {
        _posted.Enqueue(query);
        Wakeup.Signal();
    }

    public abstract string Listen(string address, Func<Connection, IConnectionOwner?> accept);

    /// <summary>Milliseconds that a name server has.</summary>
    private const int ResolveMillis = 1_500;

    /// <summary>A name is resolved on another thread; every address that it has is tried.</summary>
    public Connection Connect(string address, IConnectionOwner owner)
    {
        var (host, port) = Endpoints.Split(address);
        var connection = NewDial();
        BeginDial(connection, owner);
        if (IPAddress.TryParse(host, out var number)) ((IDial)connection).Dial([new IPEndPoint(number, port)]);
        else _ = Task.Run(() => ResolveAsync(host, port, connection));
        return connection;
    }

    internal void BeginDial(SocketConnection connection, IConnectionOwner owner)
    {
        connection.Connecting = true;
        connection.Owner = owner;
        Count++;
        Tap?.Dialed(connection);
    }

    /// <summary>
    /// Resolves a name on another thread. The framework runs one lookup per name at a time, and the lookup times out before the dial does.
    /// </summary>
    private async Task ResolveAsync(string host, int port, SocketConnection connection)
    {
        using var timeout = new CancellationTokenSource(ResolveMillis);
        try
        {
            var found = await Endpoints.ResolveAsync(host, port, timeout.Token).ConfigureAwait(false);
            Post(() => ((IDial)connection).Dial(found));
        }
        catch (NetworkException unknown)
        {
            Post(() => connection.Break(unknown.Message));
        }
    }

    /// <summary>Sends what urgent connections hold.</summary>
    public void FlushPeers() => SendAll(_urgent);

    public virtual void Dispose()
    {
        _secure?.Dispose();
        Wakeup.Dispose();
        GC.SuppressFinalize(this);
    }

    /// <summary>There is work that needs no event: the next wait does not sleep.</summary>
    internal bool Busy => _again.Count > 0 || _late.Count > 0 || _broken.Count > 0 || !_posted.IsEmpty || _secure is { IsBusy: true };

    /// <summary>When a turn is needed though nothing arrives.</summary>
    internal virtual long NextWake => _sweepAt;

    /// <summary>Sleeps until a socket is ready, the wakeup is signaled, or the timeout expires (-1 for none).</summary>
    internal abstract void Wait(int timeoutMillis);

    /// <summary>What the wait found.</summary>
    protected abstract void ReadReady();

    protected abstract void ForEach(Action<object> each);

    private protected abstract SocketConnection NewDial();

    internal long NextNumber() => ++_numbers;

    /// <summary>The read half of a turn.</summary>
    internal void Read(long now)
    {
        Now = now;
        TurnParts.Enter(TurnPart.Queries);
        while (_posted.TryDequeue(out var query)) query();
        (_againNow, _again) = (_again, _againNow);
        _turn++;
        _rest = TurnBytes;
        ReadLate();
        ReadReadyAfterAgain();
        NotifyBroken();
        if (now < _sweepAt) return;
        Sweep();
    }

    /// <summary>The write half of a turn: one send a connection that has output.</summary>
    internal void Flush()
    {
        SendAll(_urgent);
        SendAll(_dirty);
        // Closing one may mark others; interest is applied last, once.
        foreach (var connection in _interest)
        {
            connection.InterestMarked = false;
            if (!connection.Closed) connection.ApplyInterest();
        }
        _interest.Clear();
        Tap?.Flushed();
    }

    /// <summary>A connection of this kind of network between two turns; false when it is closed.</summary>
    public static bool TryState(Connection connection, out ConnectionState state)
    {
        state = connection is SocketConnection { Closed: false } open ? open.State : default;
        return state.Connection is not null;
    }

    /// <summary>Sends what there is once more and lets every socket go.</summary>
    internal void CloseAll()
    {
        Flush();
        ForEach(item => ((SocketConnection)item).Abort());
        _secure?.ForEach(item => ((SocketConnection)item).Abort());
    }

    internal void MarkDirty(SocketConnection connection)
    {
        (connection.Urgent ? _urgent : _dirty).Add(connection);
        if (_sweepAt == Instant.Never) _sweepAt = Now + SweepMicros;
    }

    internal void MarkAgain(SocketConnection connection) => _again.Add(connection);
    internal void MarkBroken(SocketConnection connection) => _broken.Add(connection);

    internal void MarkInterest(SocketConnection connection)
    {
        if (connection.InterestMarked) return;
        connection.InterestMarked = true;
        _interest.Add(connection);
    }

    internal void Gone(SocketConnection connection)
    {
        Count--;
        if (connection is SecureConnection secure) _secure!.Remove(secure);
        else Forget(connection);
    }

    private protected abstract void Forget(SocketConnection connection);

    internal void Accepted(SocketConnection connection, Func<Connection, IConnectionOwner?> accept)
    {
        Count++;
        Tap?.Accepted(connection, accept);
        connection.Owner = accept(connection);
        if (connection.Owner == null) connection.Abort();
    }

    /// <summary>Logs a warning at most once in ten seconds.</summary>
    private protected void LogThrottled(string text)
    {
        if (_loggedAt != 0 && Now - _loggedAt < 10_000_000) return;
        _loggedAt = Now;
        EventLog.Log(LogEvent.ConnectionRefused, 2, text);
    }

    /// <summary>
    /// Reads the ready sockets, then serves the owners that called Again. Those read nothing new in this turn, which bounds their buffers
    /// and gives them one budget per turn.
    /// </summary>
    private void ReadReadyAfterAgain()
    {
        ReadReady();
        _secure?.Turn(ReadBuffer);
        foreach (var connection in _againNow)
        {
            connection.AgainAsked = false;
            if (connection.Closed || connection.Closing) continue;
            Tap?.Again(connection);
            connection.DeliverHeld();
        }
        _againNow.Clear();
    }

    /// <summary>
    /// Determines whether a connection may be read now. Clients are read once per turn and within the turn's budget, so that many large
    /// requests cannot make one turn long enough to delay heartbeats.
    /// </summary>
    internal bool MayRead(SocketConnection connection)
    {
        if (connection.Urgent) return true;
        if (connection.ReadIn == _turn) return false;
        if (_rest <= 0)
        {
            if (!connection.IsLate) _late.Add(connection);
            connection.IsLate = true;
            return false;
        }
        connection.ReadIn = _turn;
        return true;
    }

    internal void WasRead(SocketConnection connection, int bytes)
    {
        if (!connection.Urgent) _rest -= bytes;
    }

    private void ReadLate()
    {
        (_lateNow, _late) = (_late, _lateNow);
        foreach (var connection in _lateNow)
        {
            connection.IsLate = false;
            connection.ReadReady(ReadBuffer);
        }
        _lateNow.Clear();
    }

    private void NotifyBroken()
    {
        for (int i = 0; i < _broken.Count; i++) _broken[i].NotifyBroken();
        _broken.Clear();
    }

    private void SendAll(List<SocketConnection> marked)
    {
        if (Tap is { } tap)
            for (int i = 0; i < marked.Count; i++) marked[i].SendTapped(tap);
        else
            for (int i = 0; i < marked.Count; i++) marked[i].SendMarked();
        marked.Clear();
    }

    private void Sweep()
    {
        bool more = false;
        Action<object> sweep = item =>
        {
            var connection = (SocketConnection)item;
            if (connection.Closed) return;
            if (connection.Closing && ++connection.ClosingSweeps >= 2) connection.GiveUp();
            else more |= connection.Sweep();
        };
        ForEach(sweep);
        _secure?.ForEach(sweep);
        _sweepAt = more ? Now + SweepMicros : Instant.Never;
    }
}

/// <summary>A connection that can be dialed.</summary>
internal interface IDial
{
    /// <summary>Tries these addresses one after the other.</summary>
    void Dial(IPEndPoint[] endPoints);
}
