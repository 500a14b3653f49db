using Quorate.Primitives.Convergent;
using Quorate.Typed.Gossip;
using Quorate.Wire;

namespace Quorate.Simulation.Convergent;

/// <summary>A simulated member that runs the product's <see cref="GossipGroups"/> with one group.</summary>
internal sealed class ConvergentNode : IGossipHost, IEventLog
{
    public const string Group = "g";

    private const long TickMicros = 20_000;

    private readonly ConvergentWorld _world;
    private readonly ConvergentUser _user;
    private readonly long _wallOffsetMillis;
    private bool _knowsGroup;

    public ConvergentNode(ConvergentWorld world, byte number, ulong seed)
    {
        var chance = new Prng(seed);
        (_world, Number, Seed, _user) = (world, number, new SimSeed(chance.Next()), new ConvergentUser(this, world.Oracle, chance.Next()));
        _wallOffsetMillis = chance.Chance(0.3) ? chance.Between(-3_600_000, 3_600_000) : chance.Between(-50, 50);
        Groups = new GossipGroups(this, world.Limits);
        world.Schedule.After(0, Tick);
    }

    public byte Number { get; }

    public GossipGroups Groups { get; private set; }

    public ConvergentState State => Groups.Find(Group)!.State;

    /// <summary>Gets how often the process was killed. What it did before a kill may be lost.</summary>
    public int Kills { get; private set; }

    /// <summary>Gets a value indicating whether the process has exited, so that its links are down.</summary>
    public bool IsDown { get; private set; }

    /// <summary>Gets a value indicating whether its links carry only the messages of release 0.1.</summary>
    public bool IsLegacy { get; init; }

    public long PausedUntil { get; set; }

    /// <summary>Gets or sets the time until which its links are full.</summary>
    public long BusyUntil { get; set; }

    public ReplicaId Self => new(Number);

    public IRandomSource Seed { get; }

    public IEventLog EventLog => this;

    private long Now => _world.Schedule.NowMicros;

    /// <summary>Kills the process and starts it again so quickly that no peer sees its link go down.</summary>
    public void Kill()
    {
        Kills++;
        Start();
    }

    public void Exit() => IsDown = true;

    public void Start()
    {
        TraceLine("starts");
        (Groups, _knowsGroup, IsDown) = (new GossipGroups(this, _world.Limits), false, false);
        Poll();
    }

    public void Receive(byte from, byte[] frame)
    {
        if (IsDown)
            return;
        if (!Groups.OnFrame(new ReplicaId(from), frame))
            throw new BreachException("MessagesAreRead", $"n{Number} cannot read what n{from} sent");
        if (Now >= PausedUntil)
            Poll();
    }

    public IReadOnlyList<(string Name, uint Epoch)>? TakeChangedGroups()
    {
        if (_knowsGroup)
            return null;
        _knowsGroup = true;
        return [(Group, 1)];
    }

    public void ListPeers(List<GossipPeer> into) => _world.ListPeers(this, into);

    public bool IsBusy(byte peer) => Now < BusyUntil;

    public void Send(byte peer, string group, uint epoch, ReadOnlySpan<byte> message)
    {
        var frame = new ByteWriter(message.Length + 16);
        frame.Text(group);
        frame.UInt32(epoch);
        frame.Bytes(message);
        _world.Send(this, peer, (GossipMessage)message[0], frame.Written.ToArray());
    }

    public void Log(LogEvent kind, Severity level, string text)
    {
        if (kind == LogEvent.PartitionClosed && level == Severity.Debug)
            throw new BreachException("GroupsStayOpen", $"n{Number}: {text}");
    }

    /// <summary>Executes a request as a client's connection does. Returns the answer after its code, or null if it was refused.</summary>
    public byte[]? Execute(GossipFrame kind, byte[] key, ByteWriter arguments)
    {
        var answer = new ByteWriter(64);
        var reader = new ByteReader(arguments.Written);
        if (!Groups.Execute(Group, new GossipRequest { Kind = kind, Key = key }, ref reader, answer))
            throw new BreachException("MessagesAreRead", $"n{Number} cannot read a request of kind {kind}");
        return answer.Written[0] == (byte)AnswerCode.Done ? answer.Written[1..].ToArray() : null;
    }

    public void TraceLine(string what)
    {
        if (_world.Trace.Verbose)
            _world.Trace.Line(Now, $"n{Number}", what);
    }

    private void Tick()
    {
        _world.Schedule.After(TickMicros, Tick);
        if (IsDown || Now < PausedUntil)
            return;
        Poll();
        if (!_world.IsLoaded || Groups.UnavailableReasonOf(Group) is not null)
            return;
        _user.Act();
        if (Groups.NextWake <= Now)
            Poll();
    }

    private void Poll() => Groups.Poll(new Instant(Now, 1_700_000_000_000 + _wallOffsetMillis + Now / 1000));
}
