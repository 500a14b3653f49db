using Quorate.Client.Core;
using Quorate.Simulation.Network;
using Quorate.Simulation.Served;
using Quorate.Simulation.Time;
using Quorate.Wire;

namespace Quorate.Simulation.Groups;

/// <summary>A machine whose client writes a sequence of values to a map in one partition.</summary>
internal sealed class Neighbor : IEventLog
{
    private readonly SimFabric _fabric;
    private readonly Turns _turns;
    private readonly ClientCore _core;
    private long _next;
    private int _open;
    private long _restsUntil;
    private bool _closes;

    public Neighbor(SimFabric fabric, IReadOnlyList<string> servers, SimClock clock, int partition)
    {
        _fabric = fabric;
        Partition = partition;
        _turns = new Turns(this, fabric, clock);
        var settings = new ClientSettings
        {
            Servers = servers, Name = "of " + partition, SessionTimeoutMillis = 4_000, Partition = partition,
        };
        _core = new ClientCore(_turns.Network, settings, this);
        Wake();
    }

    public int Partition { get; }

    private int _atOnce;

    /// <summary>Writes that are under way at once; 0: it only keeps its session.</summary>
    public int AtOnce
    {
        get => _atOnce;
        set
        {
            _atOnce = value;
            Wake();
        }
    }

    public int ValueBytes { get; set; } = 100;

    /// <summary>So long it rests behind each answer.</summary>
    public long PauseMicros { get; set; } = 5_000;

    /// <summary>Keys that it writes in turn: so much of what it wrote stays.</summary>
    public int Keys { get; set; } = 16;

    /// <summary>Writes that were acknowledged.</summary>
    public long Written { get; private set; }

    /// <summary>The longest that it waited for an answer since this was set to 0.</summary>
    public long LongestMicros { get; set; }

    public bool IsServed => _core.IsServed;

    /// <summary>Where its member takes clients.</summary>
    public string Server => _core.Server;

    /// <summary>Of its map: it stands in each record of that partition, and in no other one.</summary>
    public static byte[] NameOf(int partition) => System.Text.Encoding.ASCII.GetBytes($"stock of {partition}.");

    public void Log(LogEvent kind, int level, string text)
    {
        if (_fabric.Trace.Verbose) _fabric.Trace.Line(_fabric.Schedule.NowMicros, "client of " + Partition, text);
    }

    /// <summary>Ends its session.</summary>
    public void Close()
    {
        AtOnce = 0;
        _closes = true;
    }

    private void Wake() => _turns.WakeAt(_fabric.Schedule.NowMicros + 1);

    private void WriteNext()
    {
        if (_closes && !_core.IsClosed) _core.Close();
        if (_fabric.Schedule.NowMicros < _restsUntil)
        {
            _turns.WakeAt(_restsUntil);
            return;
        }
        for (; _open < AtOnce; _open++) _core.Commands.Submit(new Setting(this, _next++));
    }

    private void Over(long since, bool isDone)
    {
        _open--;
        if (isDone) Written++;
        LongestMicros = Math.Max(LongestMicros, _fabric.Schedule.NowMicros - since);
        _restsUntil = _fabric.Schedule.NowMicros + PauseMicros;
        _turns.WakeAt(_restsUntil);
    }

    /// <summary>A command that writes one value.</summary>
    private sealed class Setting(Neighbor owner, long number)
        : Command(PrimitiveKind.Map, NameOf(owner.Partition), (byte)DataOperation.Change)
    {
        private readonly long _since = owner._fabric.Schedule.NowMicros;

        internal override bool IsWanted => true;

        internal override void Write(ByteWriter into)
        {
            byte[] value = new byte[owner.ValueBytes];
            value.AsSpan().Fill((byte)number);
            default(FenceMark).Write(into);
            into.Int32(1);
            new DataChange { Action = DataAction.Set, Key = BitConverter.GetBytes(number % owner.Keys), Value = value }.Write(into);
        }

        internal override void OnAnswer(AnswerCode code, ref ByteReader rest) => owner.Over(_since, code == AnswerCode.Done);

        protected internal override void OnOutcomeUnknown(string reason) => owner.Over(_since, false);
    }

    /// <summary>Polls the client in its machine's turns.</summary>
    private sealed class Turns(Neighbor owner, SimFabric fabric, SimClock clock) : ClientTurns(fabric, clock)
    {
        protected override void Begin(Instant now)
        {
            owner._core.BeginTurn(now);
            owner.WriteNext();
        }

        protected override long Poll(Instant now) => owner._core.Poll(now);
    }
}
