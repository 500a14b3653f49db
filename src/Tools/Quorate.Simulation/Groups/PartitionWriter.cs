using Quorate.Client.Core;
using Quorate.Simulation.Network;
using Quorate.Simulation.Served;
using Quorate.Simulation.Time;
using Quorate.Wire;

namespace Quorate.Simulation.Groups;

/// <summary>Simulates a client that writes a sequence of values to a map in one partition.</summary>
internal sealed class PartitionWriter : SingleCoreClient
{
    private long _next,
        _pausedUntil;
    private int _open,
        _concurrency;
    private bool _closes;

    /// <param name="root">The writer of partition 0, from which this one learns the members as a real client's session does.</param>
    /// <param name="watchesAddresses">Whether it is told when the members change.</param>
    public PartitionWriter(
        SimFabric fabric,
        IReadOnlyList<string> servers,
        SimClock clock,
        int partition,
        string name = "client",
        PartitionWriter? root = null,
        bool watchesAddresses = false
    )
        : base(
            fabric,
            clock,
            $"{name} of {partition}",
            new ClientSettings
            {
                Servers = servers,
                Name = "of " + partition,
                SessionTimeoutMillis = 4_000,
                Partition = partition,
                Root = root?.Core.Servers,
                WatchesAddresses = watchesAddresses,
            }
        )
    {
        Partition = partition;
        WakeSoon();
    }

    public int Partition { get; }

    /// <summary>The number of concurrent writes. With 0, the client only keeps its session alive.</summary>
    public int Concurrency
    {
        get => _concurrency;
        set
        {
            _concurrency = value;
            WakeSoon();
        }
    }

    public int ValueBytes { get; set; } = 100;

    /// <summary>The pause after each answer.</summary>
    public long PauseMicros { get; set; } = 5_000;

    /// <summary>The number of keys that the client writes in rotation.</summary>
    public int Keys { get; set; } = 16;

    /// <summary>The number of acknowledged writes.</summary>
    public long Written { get; private set; }

    /// <summary>The highest latency of a write since this property was last reset.</summary>
    public long LongestMicros { get; set; }

    public bool IsServed => Core.IsServed;

    /// <summary>The client address of the connected member.</summary>
    public string Server => Core.Server;

    /// <summary>Returns the name of a partition's map, which identifies that partition's records in the journal.</summary>
    public static byte[] NameOf(int partition) => System.Text.Encoding.ASCII.GetBytes($"stock of {partition}.");

    public void Close()
    {
        Concurrency = 0;
        _closes = true;
    }

    private void WriteNext()
    {
        if (_closes && !Core.IsClosed)
            Core.Close();
        if (Micros < _pausedUntil)
        {
            WakeAt(_pausedUntil);
            return;
        }
        for (; _open < Concurrency; _open++)
            Core.Commands.Submit(new SetCommand(this, _next++));
    }

    private void OnCompleted(long since, bool isDone)
    {
        _open--;
        if (isDone)
            Written++;
        LongestMicros = Math.Max(LongestMicros, Micros - since);
        _pausedUntil = Micros + PauseMicros;
        WakeAt(_pausedUntil);
    }

    /// <summary>Writes one value.</summary>
    private sealed class SetCommand(PartitionWriter owner, long number)
        : Command(PrimitiveKind.Map, NameOf(owner.Partition), (byte)DataOperation.Change)
    {
        private readonly long _since = owner.Micros;

        internal override bool IsWanted => true;

        internal override void Write(ByteWriter into)
        {
            byte[] value = new byte[owner.ValueBytes];
            value.AsSpan().Fill((byte)number);
            default(FenceMark).Write(into);
            into.Int32(1);
            new DataChange
            {
                Action = DataAction.Set,
                Key = BitConverter.GetBytes(number % owner.Keys),
                Value = value,
            }.Write(into);
        }

        internal override void OnAnswer(AnswerCode code, ref ByteReader rest) => owner.OnCompleted(_since, code == AnswerCode.Done);

        protected internal override void OnOutcomeUnknown(string reason) => owner.OnCompleted(_since, false);
    }

    protected override void Begin(Instant now)
    {
        Core.BeginTurn(now);
        WriteNext();
    }
}
