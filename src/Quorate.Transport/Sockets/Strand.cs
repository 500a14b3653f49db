namespace Quorate.Transport.Sockets;

/// <summary>What a strand turns: a member, or anything pumped.</summary>
internal interface IPumped
{
    /// <summary>A turn begins, before anything is read: the place to notice a gap (<see cref="Mesh.AfterGap"/>).</summary>
    void BeginTurn(Instant now);

    /// <summary>After everything was read. Returns the monotone micros at which it must be pumped at the latest.</summary>
    long Pump(Instant now);
}

/// <summary>
/// The main loop of a member, and its one thread. A turn: wait until something arrives, is posted, is due → BeginTurn → read every ready
/// socket,
/// within the turn's bounds → Pump → send once a connection. It blocks in the wait and never spins.
/// Inside Pump the member calls FlushPeers between stepping its cores and its journal.
/// </summary>
internal sealed class Strand : IDisposable
{
    private const long NoteMicros = 1_000_000;

    /// <summary>
    /// Turns in a row that did not sleep though nothing came, and in how many microseconds: then what is pumped has nothing to do and
    /// asks for
    /// turns all the same. Turns that work, on a snapshot for instance, take longer.
    /// </summary>
    private const int EmptyTurns = 1000, EmptyMicros = 30_000;

    private readonly SocketNetwork _network;
    private readonly IPumped _pumped;
    private readonly INotes _notes;
    private readonly Thread _thread;
    private volatile bool _stopping;
    private long _slowNoted, _emptySince;
    private int _slowUnsaid, _empty;

    public Strand(SocketNetwork network, IPumped pumped, INotes notes, string name = "quorate-strand")
    {
        _network = network;
        _pumped = pumped;
        _notes = notes;
        _thread = new Thread(Run) { IsBackground = true, Name = name };
    }

    /// <summary>What ended the strand, when it was no Stop: a broken invariant, or the poll set itself. Read it after <see cref="Ended"/>.</summary>
    public Exception? Failure { get; private set; }

    /// <summary>Called on the strand's thread as its last act.</summary>
    public Action<Exception?>? Ended { get; set; }

    /// <summary>Turns since the start; a watcher sees that it moves.</summary>
    public long Turns { get; private set; }

    /// <summary>Where the turns' time goes.</summary>
    public TurnWatch Watch { get; } = new();

    /// <summary>
    /// Code is still being compiled and files are being made: turns take longer, nobody is served yet, and nobody is told of it.
    /// </summary>
    public bool IsStarting { get; set; }

    public void Start() => _thread.Start();

    /// <summary>From any thread: runs on the strand at the beginning of its next turn.</summary>
    public void Post(Action question) => _network.Post(question);

    /// <summary>From any thread: the turn that runs is the last one; every connection is flushed and closed.</summary>
    public void Stop()
    {
        _stopping = true;
        _network.Bell.Ring();
    }

    public bool Join(TimeSpan atMost) => _thread.Join(atMost);

    public void Dispose()
    {
        if (!_thread.IsAlive) return;
        Stop();
        if (Thread.CurrentThread != _thread) _thread.Join();
    }

    private void Run()
    {
        try
        {
            TurnParts.WatchedBy(Watch);
            Turn();
            _network.CloseAll();
        }
        catch (Exception broken)
        {
            // The only place where a strand's exception ends: the member stops, and whoever started it is told (DESIGN §9.6).
            Failure = broken;
            _notes.Note(NoteKind.Stopped, 3, "the strand stopped: " + broken);
        }
        finally
        {
            _network.Dispose();
            Ended?.Invoke(Failure);
        }
    }

    private void Turn()
    {
        long wake = 0;
        while (!_stopping)
        {
            long before = BootClock.Micros();
            int timeout = Timeout(Math.Min(wake, _network.NextWake), before);
            if (!_network.Bell.MaySleep() || _network.Busy) timeout = 0;
            if (timeout != 0) _empty = 0;
            else if (Spins(before)) timeout = 1;
            _network.Wait(timeout);
            _network.Bell.Awake();
            var now = BootClock.Now();
            Watch.Begin(now.Micros);
            _pumped.BeginTurn(now);
            _network.Read(now.Micros);
            Watch.Enter(TurnPart.Other);
            wake = _pumped.Pump(now);
            Watch.Enter(TurnPart.Sending);
            _network.Flush();
            Turns++;
            long end = BootClock.Micros();
            if (Watch.End(now.Micros, end) && !IsStarting) NoteSlow(now.Micros, end);
        }
    }

    /// <summary>What is pumped asks for turns and does nothing in them: a fault, which must not take a whole processor.</summary>
    private bool Spins(long now)
    {
        if (_empty++ == 0) _emptySince = now;
        if (_empty < EmptyTurns) return false;
        _empty = 0;
        if (now - _emptySince > EmptyMicros) return false;
        _notes.Note(NoteKind.SlowTurn, 2, $"this member's main loop had nothing to do in {EmptyTurns} turns in a row: a fault, please report it");
        return true;
    }

    /// <summary>Milliseconds, rounded up: a wake that came too early would find nothing due and wait again.</summary>
    private static int Timeout(long wake, long now)
    {
        if (wake == Instant.Never) return -1;
        return wake <= now ? 0 : (int)Math.Min((wake - now + 999) / 1000, 3_600_000);
    }

    /// <summary>At most one line a second.</summary>
    private void NoteSlow(long began, long now)
    {
        if (now - _slowNoted < NoteMicros)
        {
            _slowUnsaid++;
            return;
        }
        string others = _slowUnsaid == 0 ? "" : $"; turns before it that were slow and not logged: {_slowUnsaid}";
        (_slowNoted, _slowUnsaid) = (now, 0);
        _notes.Note(NoteKind.SlowTurn, 2, Watch.Describe(began, now) + others);
    }
}
