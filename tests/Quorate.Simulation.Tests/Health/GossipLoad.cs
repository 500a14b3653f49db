using Quorate.Primitives;
using Quorate.Primitives.Convergent;
using Quorate.Simulation.Groups;
using Quorate.Simulation.Served;
using Quorate.Simulation.Tests.Groups;
using Quorate.Simulation.Time;
using Quorate.Typed.Gossip;
using Quorate.Wire;

namespace Quorate.Simulation.Tests.Health;

/// <summary>
/// A client that writes new entries into a gossip group through the members' client ports. The members have small pages and queues, and
/// lose many of the changes that they send, so that only their pulls make the replicas equal.
/// <code>
/// CaughtUpHasAll          A member that has become ready has every entry that was acknowledged before it started.
/// MaintenanceLosesNothing In the end every member has every entry, except those that only a killed member had.
/// </code>
/// </summary>
internal sealed class GossipLoad : ClientTurns, IConnectionOwner
{
    private const string Name = "visits";
    private const long PauseMicros = 10_000;
    private const int WritesPerConnection = 10;
    private static readonly byte[] s_map = "pages"u8.ToArray();

    private readonly GroupCluster _cluster;
    private readonly GossipLimits _limits;
    private readonly double _loss;
    private readonly List<(long Key, SimMember At, int Incarnation)> _acknowledged = [];
    private readonly Dictionary<SimMember, long> _startedAtKey = [];
    private Prng _prng;
    private Connection? _connection;
    private (SimMember Member, int Incarnation) _server;
    private long _lastKey,
        _nextAt;
    private bool _isWelcome,
        _isWaiting,
        _isStopped;

    public GossipLoad(GroupCluster cluster, ulong seed)
        : base(cluster.Fabric, new SimClock(0, 0, 0))
    {
        (_cluster, _prng) = (cluster, new Prng(seed ^ 0x60_551B));
        _loss = _prng.Between(2, 10) / 10.0;
        _limits = new GossipLimits
        {
            PageBytes = 512 << (int)_prng.Below(4),
            ContextBytes = 64 << (int)_prng.Below(4),
            QueueBytes = 16_384,
        };
    }

    public int DroppedChanges { get; private set; }

    /// <summary>Gives a member the small limits and the lossy link, from its next start on.</summary>
    public void Configure(SimMember member) => member.Gossip = host => new GossipGroups(new LossyHost(host, this), _limits);

    /// <summary>Creates the group, and runs until it has some entries.</summary>
    public void Start()
    {
        _cluster.Operator.Create(Name, GroupRow.Gossip, 1, 0, GroupRow.Memory);
        _cluster.Until(() => _cluster.Members.All(static m => ReplicaAt(m) is not null), "all members have the gossip group");
        WakeSoon();
        _cluster.Until(() => _acknowledged.Count >= 100, "the gossip group has entries");
    }

    /// <summary>Forgets the entries that a member has acknowledged and not passed on. A kill may lose those.</summary>
    public void BeforeKill(SimMember member)
    {
        if (_server.Member == member)
            Disconnect();
        _acknowledged.RemoveAll(write =>
            write.At == member
            && write.Incarnation == member.Incarnation
            && !_cluster.Members.Any(other => other != member && Has(other, write.Key))
        );
    }

    /// <summary>Determines whether only this member has an entry that another member acknowledged.</summary>
    public bool HasLastCopy(SimMember member) =>
        _acknowledged.Exists(write =>
            write.At != member && Has(member, write.Key) && !_cluster.Members.Any(other => other != member && Has(other, write.Key))
        );

    public void OnStarted(SimMember member) => _startedAtKey[member] = _lastKey;

    /// <summary>Checks a member at the moment at which it has become ready.</summary>
    public void CheckReady(SimMember member)
    {
        if (_acknowledged.Find(write => write.Key < _startedAtKey[member] && !Has(member, write.Key)) is { Key: > 0 } missing)
            throw new BreachException("CaughtUpHasAll", $"n{member.Number} is ready without gossip entry {missing.Key}");
    }

    /// <summary>Stops writing, and runs until every member has every entry.</summary>
    public void Check()
    {
        _isStopped = true;
        if (_acknowledged.Find(write => !_cluster.Members.Any(m => Has(m, write.Key))) is { Key: > 0 } lost)
            throw new BreachException("MaintenanceLosesNothing", $"gossip entry {lost.Key}, written at n{lost.At.Number}, is lost");
        _cluster.Until(() => _cluster.Members.All(m => _acknowledged.TrueForAll(write => Has(m, write.Key))), "gossip converges", 100_000);
    }

    public void OnConnected(Connection connection)
    {
        connection.Output.Bytes(GossipWire.Magic);
        Send(GossipFrame.Hello, static w =>
        {
            w.Text(Name);
            w.Text(""); // user
            w.Text(""); // password
        });
    }

    public int OnBytes(Connection connection, ReadOnlySpan<byte> bytes)
    {
        var frame = TypedFrames.Next(bytes, out _);
        if (frame.IsEmpty)
            return 0;
        bool isDone = (AnswerCode)frame[1 + sizeof(long)] == AnswerCode.Done;
        if (isDone && _isWelcome)
            _acknowledged.Add((_lastKey, _server.Member, _server.Incarnation));
        if (!isDone || (_isWelcome && _lastKey % WritesPerConnection == 0))
            Disconnect();
        else
            (_isWelcome, _isWaiting) = (true, false);
        return bytes.Length;
    }

    public void OnClosed(Connection connection, CloseReason reason)
    {
        if (connection == _connection)
            (_connection, _isWelcome, _isWaiting) = (null, false, false);
    }

    // This client needs no timeouts, because no fault of this simulation leaves a connection silent.
    protected override long Poll(Instant now)
    {
        if (_isStopped || _isWaiting)
            return Instant.Never;
        if (now.Micros < _nextAt)
            return _nextAt;
        (_nextAt, _isWaiting) = (now.Micros + PauseMicros, true);
        if (_connection is null)
        {
            var member = _cluster.Members[(int)_prng.Below(_cluster.Members.Count)];
            (_server, _connection) = ((member, member.Incarnation), Network.Connect(member.ClientAddress, this));
        }
        else
            Write(++_lastKey);
        return Instant.Never;
    }

    private static ConvergentCore? ReplicaAt(SimMember member) =>
        member.Alive ? (member.Member.Groups?.Gossip as GossipGroups)?.Find(Name) : null;

    private static bool Has(SimMember member, long key)
    {
        var whole = new ByteWriter(32);
        RowKeys.WriteScope(whole, PrimitiveKind.Map, s_map);
        whole.Bytes(MapChange.KeyOf(key));
        return ReplicaAt(member) is { } replica && !replica.State.Find(whole.Written).IsEmpty;
    }

    private void Write(long key) => Send(GossipFrame.Write, w =>
        {
            w.Byte((byte)PrimitiveKind.Map);
            w.Sized(s_map);
            w.Sized(MapChange.KeyOf(key));
            w.Sized(new byte[200]);
            w.Bool(false); // it replaces all values that the member has
            w.Int32(0);
        });

    private void Send(GossipFrame kind, Action<ByteWriter> fields)
    {
        var output = _connection!.Output;
        int start = TypedFrames.Begin(output, (byte)kind);
        output.Int64(_lastKey);
        fields(output);
        TypedFrames.End(output, start);
        _connection.Flush();
    }

    private void Disconnect()
    {
        _connection?.Abort();
        (_connection, _isWelcome, _isWaiting) = (null, false, false);
        WakeSoon();
    }

    /// <summary>Drops changes, as a full send queue does.</summary>
    private sealed class LossyHost(IGossipHost host, GossipLoad load) : IGossipHost
    {
        public ReplicaId Self => host.Self;

        public IRandomSource Seed => host.Seed;

        public IEventLog EventLog => host.EventLog;

        public IReadOnlyList<(string Name, uint Epoch)>? TakeChangedGroups() => host.TakeChangedGroups();

        public void ListPeers(List<GossipPeer> into) => host.ListPeers(into);

        public bool IsBusy(byte peer) => host.IsBusy(peer);

        public void Send(byte peer, string group, uint epoch, ReadOnlySpan<byte> message)
        {
            if ((GossipMessage)message[0] == GossipMessage.Changes && load._prng.Chance(load._loss))
                load.DroppedChanges++;
            else
                host.Send(peer, group, epoch, message);
        }
    }
}
