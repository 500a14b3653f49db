using Quorate.Wire.Platform;

namespace Quorate.Transport.Sockets;

/// <summary>Deterministic code that an event loop drives, such as a member.</summary>
internal interface IPollable
{
    /// <summary>Starts a turn, before any socket is read. This is where a pause must be detected (<see cref="Mesh.AfterGap"/>).</summary>
    void BeginTurn(Instant now);

    /// <summary>Processes the turn's input. Returns the latest monotonic time, in microseconds, for the next poll.</summary>
    long Poll(Instant now);

    /// <summary>Gets the units that the last turn has spent from its <see cref="TurnMeter"/>, or 0 if there is no meter.</summary>
    long MeteredWork => 0;
}

/// <summary>
/// The single thread that runs a member. Each turn waits for input, posted work or a deadline; calls BeginTurn; reads the ready sockets
/// within the turn's budget; calls Poll; and sends once per connection. The loop blocks while idle. During Poll, the member calls
/// FlushPeers between stepping its cores and writing its journal.
/// </summary>
internal sealed class EventLoop : IDisposable
{
    private const long LogIntervalMicros = 1_000_000;

    // This many turns without sleep within this many microseconds mean that the loop is spinning. Turns that do real work, such as writing
    // a snapshot, take longer.
    private const int EmptyTurns = 1000;
    private const int EmptyMicros = 30_000;

    private readonly SocketNetwork _network;
    private readonly IPollable _pollable;
    private readonly IEventLog _eventLog;
    private readonly Thread _thread;
    private readonly Action[] _lastSteps;
    private volatile bool _stopping;
    private long _slowLoggedAt;
    private long _emptySince;
    private int _slowUnlogged;
    private int _empty;

    public EventLoop(SocketNetwork network, IPollable pollable, IEventLog eventLog, string name = "quorate-event-loop")
    {
        _network = network;
        _pollable = pollable;
        _eventLog = eventLog;
        _lastSteps = [CloseConnections, network.Dispose, ReportFailure, () => Ended?.Invoke(Failure)];
        _thread = new Thread(Run) { IsBackground = true, Name = name };
    }

    /// <summary>Gets the exception that ended the loop, if any. Read it after <see cref="Ended"/> was called.</summary>
    public Exception? Failure { get; private set; }

    /// <summary>Gets or sets a callback that runs on the loop's thread just before it exits.</summary>
    public Action<Exception?>? Ended { get; set; }

    /// <summary>Gets the number of turns since the start.</summary>
    public long Turns { get; private set; }

    /// <summary>Gets the timing of the turns.</summary>
    public TurnWatch Watch { get; } = new();

    /// <summary>Gets or sets whether the member is still starting. Slow turns are then expected, and are not logged.</summary>
    public bool IsStarting { get; set; }

    public bool IsCurrentThread => Thread.CurrentThread == _thread;

    public void Start() => _thread.Start();

    /// <summary>Runs an action on the event loop at the start of its next turn. Any thread may call it.</summary>
    public void Post(Action query) => _network.Post(query);

    /// <summary>Stops the loop after the current turn, and flushes and closes every connection. Any thread may call it.</summary>
    public void Stop()
    {
        _stopping = true;
        _network.Wakeup.Signal();
    }

    public bool Join(TimeSpan atMost) => _thread.Join(atMost);

    public void Dispose()
    {
        if (!_thread.IsAlive)
            return;
        Stop();
        if (!IsCurrentThread)
            _thread.Join();
    }

    private void Run()
    {
        try
        {
            TurnParts.WatchedBy(Watch);
            Turn();
            _network.Flush();
        }
        catch (Exception broken)
        {
            // The only handler for exceptions on the event loop: the member stops, and its host is notified (DESIGN §9.6).
            Failure = broken;
        }
        foreach (var step in _lastSteps)
            OutOfMemory.Retry(step);
    }

    private void ReportFailure()
    {
        if (Failure is not null)
            _eventLog.Log(LogEvent.Stopped, Severity.Error, "the event loop stopped: " + Failure);
        if (Failure?.GetBaseException() is OutOfMemoryException)
            OutOfMemory.WaitForHeadroom();
    }

    private void CloseConnections()
    {
        try
        {
            _network.AbortAll();
        }
        catch (Exception broken) when (broken is not OutOfMemoryException)
        {
            Failure ??= broken;
        }
    }

    private void Turn()
    {
        long wake = 0;
        while (!_stopping)
        {
            long before = BootClock.Micros();
            int timeout = Timeout(Math.Min(wake, _network.NextWake), before);
            if (!_network.Wakeup.MaySleep() || _network.Busy)
                timeout = 0;
            if (timeout != 0)
                _empty = 0;
            else if (Spins(before))
                timeout = 1;
            _network.Wait(timeout);
            _network.Wakeup.Awake();
            var now = BootClock.Now();
            Watch.Begin(now.Micros);
            _pollable.BeginTurn(now);
            _network.Read(now.Micros);
            Watch.Enter(TurnPart.Other);
            wake = _pollable.Poll(now);
            Watch.Enter(TurnPart.Sending);
            _network.Flush();
            Turns++;
            long end = BootClock.Micros();
            Watch.Latencies.Measure(end);
            if (Watch.End(now.Micros, end, _pollable.MeteredWork) && !IsStarting)
                LogSlowTurn(now.Micros, end);
        }
    }

    /// <summary>Detects code that requests turns without doing work. That is a bug, but it must not consume an entire processor.</summary>
    private bool Spins(long now)
    {
        if (_empty++ == 0)
            _emptySince = now;
        if (_empty < EmptyTurns)
            return false;
        _empty = 0;
        if (now - _emptySince > EmptyMicros)
            return false;
        _eventLog.Log(
            LogEvent.SlowTurn,
            Severity.Warning,
            $"this member's event loop had nothing to do for {EmptyTurns} turns in a row: this is a bug, please report it"
        );
        return true;
    }

    /// <summary>Returns the wait in milliseconds, rounded up, because an early wake-up would find nothing due.</summary>
    internal static int Timeout(long wake, long now)
    {
        if (wake == Instant.Never)
            return -1;
        return wake <= now ? 0 : (int)Math.Min((wake - now + 999) / 1000, 3_600_000);
    }

    /// <summary>Logs at most one line per second.</summary>
    private void LogSlowTurn(long began, long now)
    {
        if (now - _slowLoggedAt < LogIntervalMicros)
        {
            _slowUnlogged++;
            return;
        }
        string others = _slowUnlogged == 0 ? "" : $"; earlier slow turns not logged: {_slowUnlogged}";
        _slowLoggedAt = now;
        _slowUnlogged = 0;
        _eventLog.Log(LogEvent.SlowTurn, Severity.Warning, Watch.Describe(began, now) + others);
    }
}
