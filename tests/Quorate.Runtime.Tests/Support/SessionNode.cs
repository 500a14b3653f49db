using Quorate.Runtime.Replica;
using Quorate.Runtime.Sessions;
using Quorate.Transport;

namespace Quorate.Runtime.Tests.Support;

/// <summary>One member of a <see cref="SessionCluster"/>.</summary>
internal sealed class SessionNode : ITurnHandler, IMeshHandler, IEventLog, IRandomSource
{
    private readonly SessionCluster _cluster;
    private readonly List<(long Proposal, long At)> _reads = [];
    private byte _random;

    public SessionNode(SessionCluster cluster, byte id, ulong run, SessionOptions options)
    {
        _cluster = cluster;
        Id = new ReplicaId(id);
        Directory = 100 + (ulong)id;
        Run = run;
        Endpoint = cluster.Network.Open($"m{id}:1", this);
        Mesh = new Mesh(Endpoint, this, new MeshIdentity(Id, Directory, run, 7, 1, $"m{id}:1"), this);
        Mesh.Listen($"m{id}:1");
        Sessions = new SessionHost(Id, Directory, run, options, Machine, new PeerFrames(Mesh), this, this);
        Sessions.Begin(cluster.Configuration);
    }

    public ReplicaId Id { get; }
    public ulong Directory { get; }
    public ulong Run { get; }
    public NetworkEndpoint Endpoint { get; }
    public Mesh Mesh { get; }
    public ListMachine Machine { get; } = new();
    public SessionHost Sessions { get; }
    public List<string> LogLines { get; } = [];

    /// <summary>Gets or sets whether the member is in contact with the leader.</summary>
    public bool Follows { get; set; } = true;

    /// <summary>Gets or sets the highest index that the member applies.</summary>
    public long HeldAt { get; set; } = long.MaxValue;

    /// <summary>
    /// Gets or sets the time until which the member may serve. If it is null, the member serves for as long as it follows.
    /// </summary>
    public long? MayServeUntil { get; set; }

    /// <summary>Gets or sets a filter that selects the received frames to drop, as a full queue at the leader would.</summary>
    public Func<SessionFrame, bool>? Drops { get; set; }

    public Dictionary<SessionFrame, int> Received { get; } = [];

    private ulong _term;
    private ReplicaId _leader;

    private ReplicaStatus Status
    {
        get
        {
            bool leads = _cluster.Leader == this && Follows;
            if (Follows)
                (_term, _leader) = (_cluster.Term, _cluster.Leader?.Id ?? default);
            else if (leads)
                _leader = default;
            if (_cluster.IsLeaderless)
                return new ReplicaStatus(
                    Role.Peer,
                    _term,
                    _leader,
                    Follows ? _cluster.MayPropose : 0,
                    MayServeUntil ?? Instant.Never,
                    _cluster.Last,
                    0,
                    _cluster.LastConfiguration,
                    OrdersRequests: true,
                    MayBeHeldBack: _cluster.MayBeHeldBack
                );
            long serve = MayServeUntil ?? (Follows && _cluster.Leader is not null ? _cluster.Network.Micros + 600_000 : 0);
            return new ReplicaStatus(
                leads ? Role.Leader : Role.Follower,
                _term,
                _leader,
                leads ? _cluster.MayPropose : 0,
                serve,
                _cluster.Last,
                _cluster.Last,
                _cluster.LastConfiguration
            );
        }
    }

    /// <summary>Drops the pending requests for a read index, as if they were lost with their leader.</summary>
    public void ForgetReads() => _reads.Clear();

    public void DialAll() => Mesh.SetPeers([.. _cluster.Nodes.Where(n => n != this).Select(n => (n.Id, n.Endpoint.Address))]);

    public void BeginTurn(Instant now) => Sessions.BeginReading(now, Status);

    public void Poll(Instant now)
    {
        Sessions.BeginTurn(now, Status);
        Act();
        Sessions.EndTurn();
        Act();
        Mesh.Poll(now);
    }

    public bool OnFrame(Sender from, FrameKind kind, ReadOnlySpan<byte> body)
    {
        var frame = (SessionFrame)body[0];
        if (Drops?.Invoke(frame) == true)
            return true;
        Received[frame] = Received.GetValueOrDefault(frame) + 1;
        Sessions.OnStatus(Status);
        return Sessions.OnFrame(from, body);
    }

    /// <summary>Installs a snapshot of another member's state, as the replica host does.</summary>
    public void InstallFrom(SessionNode other)
    {
        var table = new ByteWriter();
        other.Sessions.Table.WriteTo(table);
        Sessions.BeginInstall();
        Assert.True(Sessions.Table.ReadFrom(table.Written));
        Machine.Written.Clear();
        Machine.Written.AddRange(other.Machine.Written);
        Sessions.EndInstall(
            new SnapshotIdentity(other.Sessions.AppliedIndex, other.Sessions.AppliedTerm, 0),
            new ConfigurationAt(other.Sessions.ConfigurationIndex, other.Sessions.Configuration)
        );
    }

    public void OnLinkUp(ReplicaId peer, ulong directory, ulong run, long link) => Sessions.OnLink(peer);

    public void OnLinkDown(ReplicaId peer) => Sessions.OnLink(peer);

    public void OnBulkBegin(Sender from, ReadOnlySpan<byte> header, long length) { }

    public void OnBulkBytes(Sender from, ReadOnlySpan<byte> bytes) { }

    public void OnBulkEnd(Sender from, bool whole) { }

    public void Log(LogEvent kind, Severity level, string text) => LogLines.Add(text);

    public void Fill(Span<byte> bytes)
    {
        for (int i = 0; i < bytes.Length; i++)
            bytes[i] = (byte)(++_random * 37 + Id.Value);
    }

    private void Act()
    {
        Sessions.OnStatus(Status);
        Sessions.ProposeRequests();
        foreach (var p in Sessions.Proposals)
        {
            if (p.Kind == ProposalKind.Read)
                _reads.Add((p.Id, _cluster.Network.Micros + _cluster.RoundMicros));
            else
                for (int times = _cluster.ProposalCopies?.Invoke() ?? 1; times > 0; times--)
                    _cluster.Append(EntryKind.Command, p.Payload.Span.ToArray());
        }
        Sessions.Proposals.Clear();
        Apply();
        foreach (var read in _reads.ToArray())
        {
            if (read.At > _cluster.Network.Micros || !Follows)
                continue;
            _reads.Remove(read);
            Sessions.OnReadAnswer(read.Proposal, AnswerKind.ReadAt, _cluster.Last);
        }
    }

    private void Apply()
    {
        long to = Follows ? Math.Min(HeldAt, _cluster.Last) : Sessions.AppliedIndex;
        if (Sessions.AppliedIndex >= to)
            return;
        while (Sessions.AppliedIndex < to)
            Sessions.Apply(_cluster.Entry(Sessions.AppliedIndex + 1));
        Sessions.EndApply();
    }
}
