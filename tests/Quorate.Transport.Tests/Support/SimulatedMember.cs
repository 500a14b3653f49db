namespace Quorate.Transport.Tests.Support;

/// <summary>A member of the simulated network: its mesh, its connections, and a record of the mesh's callbacks and log lines.</summary>
internal sealed class SimulatedMember : INetwork, IMeshHandler, IEventLog
{
    private readonly SimulatedNetwork _network;
    private readonly List<SimulatedConnection> _dirty = [];
    private readonly List<Action> _arrived = [];
    private long _numbers,
        _lastTurn;
    private bool _isWoken = true;
    private Func<Connection, IConnectionOwner?>? _accept;

    private readonly Func<SimulatedMember, MeshIdentity, SimulatedKeys>? _makeKeys;

    public SimulatedMember(SimulatedNetwork network, MeshIdentity identity, Func<SimulatedMember, MeshIdentity, SimulatedKeys>? keys)
    {
        _makeKeys = keys;
        Keys = keys?.Invoke(this, identity);
        _network = network;
        Index = network.Members.Count;
        Address = identity.Address;
        Mesh = new Mesh(this, this, identity, this, Keys);
        Mesh.Listen(Address);
    }

    public int Index { get; }
    public string Address { get; }
    public Mesh Mesh { get; private set; }
    public SimulatedKeys? Keys { get; private set; }
    public bool Alive { get; private set; } = true;
    public bool Paused { get; private set; }

    /// <summary>Gets the time of its next turn.</summary>
    public long Due => _isWoken ? 0 : Mesh.NextWake;

    public int Dials { get; private set; }
    public int Polls { get; private set; }
    public List<string> LogLines { get; } = [];
    public List<string> Events { get; } = [];
    public List<(Sender From, FrameKind Kind, byte[] Body, long At)> Frames { get; } = [];
    public Dictionary<byte, ByteWriter> Bodies { get; } = [];
    public List<(byte From, bool Whole, long Length)> BodyEnds { get; } = [];
    public Action<Sender, byte[]>? Frame { get; set; }
    public Func<byte[], bool>? CanRead { get; set; }
    public Action? BeforePoll { get; set; }
    public long Backlog { get; set; }

    public void SetPeers(params SimulatedMember[] others) =>
        Mesh.SetPeers([.. others.Select(other => (other.Mesh.Identity.Self, other.Address))]);

    public bool Send(byte to, string text)
    {
        var body = Mesh.Begin(new ReplicaId(to), FrameKind.Protocol);
        if (body == null)
            return false;
        body.Bytes(System.Text.Encoding.UTF8.GetBytes(text));
        Mesh.End(new ReplicaId(to));
        _isWoken = true;
        return true;
    }

    public void Wake() => _isWoken = true;

    /// <summary>Kills the process, which resets all its connections.</summary>
    public void Kill()
    {
        Alive = false;
        _arrived.Clear();
        foreach (var connection in _network.Connections.ToArray())
            if (connection.Member == this)
                connection.ResetAfterKill();
    }

    public void Restart(ulong? directory = null)
    {
        Alive = true;
        Paused = false;
        var identity = Mesh.Identity with { Run = Mesh.Identity.Run + 1, Directory = directory ?? Mesh.Identity.Directory };
        Keys = _makeKeys?.Invoke(this, identity);
        Mesh = new Mesh(this, this, identity, this, Keys);
        Mesh.Listen(Address);
        _lastTurn = 0;
        _isWoken = true;
    }

    public void Pause() => Paused = true;

    public void Resume()
    {
        Paused = false;
        _isWoken = true;
    }

    /// <summary>Queues a network event for the next turn. Events accumulate while the member is paused.</summary>
    public void Arrive(Action action)
    {
        if (!Alive)
            return;
        _isWoken = true;
        _arrived.Add(action);
    }

    public bool Turn()
    {
        if (!Alive || Paused || Due > _network.Now)
            return false;
        Polls++;
        if (_lastTurn != 0 && _network.Now - Math.Max(_lastTurn, Math.Min(Mesh.NextWake, _network.Now)) > Limits.MaxCountedGapMicros)
            Mesh.AfterGap();
        _lastTurn = _network.Now;
        var arrived = _arrived.ToArray();
        _arrived.Clear();
        foreach (var action in arrived)
            action();
        BeforePoll?.Invoke();
        Mesh.Poll(new Instant(_network.Now, _network.Now / 1000));
        foreach (var connection in _dirty.ToArray())
            connection.SendNow();
        _dirty.Clear();
        _isWoken = _arrived.Count > 0;
        return true;
    }

    public bool DialsWithTls => _network.TlsMicros > 0;

    public Connection Connect(string address, IConnectionOwner owner)
    {
        if (!address.Contains(':'))
            throw new NetworkException($"'{address}' is not HOST:PORT");
        Dials++;
        var mine = new SimulatedConnection(_network, this)
        {
            Number = ++_numbers,
            RemoteAddress = address,
            Owner = owner,
        };
        _network.Connections.Add(mine);
        _network.At(DialsWithTls ? _network.Prng.Between(_network.TlsMicros / 2, _network.TlsMicros) : _network.Delay(), () =>
        {
            if (DialsWithTls && !mine.Open)
                return;
            var other = _network.Listening(address);
            if (other != null && _network.IsPartitioned(this, other))
                return; // the SYN is lost
            if (other == null)
                Arrive(() => mine.NotifyClosed(CloseReason.Refused));
            else
            {
                var theirs = new SimulatedConnection(_network, other)
                {
                    Number = ++other._numbers,
                    RemoteAddress = $"{Address.Split(':')[0]}:{50_000 + _numbers}",
                };
                _network.Connections.Add(theirs);
                mine.Join(theirs);
                other.Arrive(() =>
                {
                    theirs.Owner = other._accept!(theirs);
                    if (theirs.Owner == null)
                        theirs.Abort();
                });
                if (_network.DialerLagMicros > 0)
                    _network.At(_network.DialerLagMicros, NotifyDialer);
                else
                    NotifyDialer();
            }
        });
        return mine;

        void NotifyDialer() =>
            Arrive(() =>
            {
                if (mine.Open)
                    mine.Owner?.OnConnected(mine);
            });
    }

    public string Listen(string address, Func<Connection, IConnectionOwner?> accept)
    {
        _accept = accept;
        return address;
    }

    public void Dirty(SimulatedConnection connection)
    {
        _isWoken = true;
        _dirty.Add(connection);
    }

    public void Log(LogEvent kind, Severity level, string text) =>
        (kind is LogEvent.MemberGone or LogEvent.MemberLinked ? AbsenceLines : LogLines).Add(text);

    /// <summary>Gets the log lines that report a peer as gone or back.</summary>
    public List<string> AbsenceLines { get; } = [];

    public string? QuorumDescription { get; set; } = "";

    public string? DescribeQuorum(ReplicaId peer) => QuorumDescription;

    public void OnLinkUp(ReplicaId peer, ulong directory, ulong run, long link) => Events.Add($"up {peer} {directory} run {run}");

    public void OnLinkDown(ReplicaId peer) => Events.Add($"down {peer}");

    public ulong? OnlyAdmits { get; set; }

    public bool Admits(ReplicaId peer, ulong directory) => OnlyAdmits is null || directory == OnlyAdmits;

    public long BulkBacklog(ReplicaId from) => Backlog;

    public bool OnFrame(Sender from, FrameKind kind, ReadOnlySpan<byte> body)
    {
        Frames.Add((from, kind, body.ToArray(), _network.Now));
        Frame?.Invoke(from, body.ToArray());
        return CanRead?.Invoke(body.ToArray()) ?? true;
    }

    public void OnBulkBegin(Sender from, ReadOnlySpan<byte> header, long length)
    {
        Bodies[from.Id.Value] = new ByteWriter();
        Events.Add($"body {from.Id} {System.Text.Encoding.UTF8.GetString(header)} {length}");
    }

    public void OnBulkBytes(Sender from, ReadOnlySpan<byte> bytes) => Bodies[from.Id.Value].Bytes(bytes);

    public void OnBulkEnd(Sender from, bool whole) => BodyEnds.Add((from.Id.Value, whole, Bodies[from.Id.Value].Length));
}
