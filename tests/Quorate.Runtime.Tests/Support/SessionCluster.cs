using Quorate.Runtime.Sessions;

namespace Quorate.Runtime.Tests.Support;

/// <summary>
/// Runs several session layers over real meshes through an exact schedule. One shared log replaces the protocol core: the test decides
/// which member leads, what it may propose, how far each member applies, and how long each may serve.
/// </summary>
internal sealed class SessionCluster
{
    private readonly List<(ulong Term, EntryKind Kind, byte[] Payload)> _log = [];

    public SessionCluster(int members = 3, Func<byte, SessionOptions>? options = null, QuorumKind quorums = QuorumKind.Majority)
    {
        Configuration = new ClusterConfiguration(
            Enumerable.Range(1, members).Select(i => new ConfiguredMember(new ReplicaId((byte)i), 100 + (ulong)i, true, $"m{i}:1")),
            rule: new QuorumRule(quorums)
        );
        for (byte i = 1; i <= members; i++)
            Nodes.Add(new SessionNode(this, i, 1, (options?.Invoke(i) ?? new SessionOptions()) with { CheckInvariants = true }));
        foreach (var node in Nodes)
            node.DialAll();
        Network.Until(() => Nodes.TrueForAll(n => Nodes.TrueForAll(o => o == n || n.Mesh.IsUp(o.Id))));
    }

    public InMemoryNetwork Network { get; } = new();
    public List<SessionNode> Nodes { get; } = [];
    public ClusterConfiguration Configuration { get; private set; }
    public SessionNode? Leader { get; private set; }
    public ulong Term { get; private set; }
    public long LastConfiguration { get; private set; }
    public int Last => _log.Count;

    /// <summary>
    /// Gets a value indicating whether there is no leader, so that all members propose requests and validate them at apply (sessions.md
    /// §8).
    /// </summary>
    public bool IsLeaderless { get; private set; }

    /// <summary>
    /// Gets or sets a function that returns how many times a proposal reaches the log. If it is null, each proposal does so once.
    /// </summary>
    public Func<int>? ProposalCopies { get; set; }

    /// <summary>Begins a term without a leader, in which member 1 represents the others.</summary>
    public void BeginLeaderlessTerm()
    {
        IsLeaderless = true;
        Term++;
        Leader = this[1];
        Append(EntryKind.TermOpened, [1]);
    }

    /// <summary>
    /// Gets or sets the bytes that the core accepts. It is 0 during a transfer, on a full disk, and while a window is full.
    /// </summary>
    public int MayPropose { get; set; } = 64 * 1024 * 1024;

    /// <summary>Gets or sets the microseconds for which the primary may withhold a request.</summary>
    public long MayBeHeldBack { get; set; }

    /// <summary>Gets or sets the microseconds that a read index takes.</summary>
    public long RoundMicros { get; set; } = 1_000;

    public SessionNode this[int id] => Nodes[id - 1];

    /// <summary>Drops the entries above an index, although they were acknowledged.</summary>
    public void CutTo(long index) => _log.RemoveRange((int)index, _log.Count - (int)index);

    public void Lead(SessionNode leader, HistoryLoss loss = HistoryLoss.None)
    {
        Term++;
        Leader = leader;
        Append(EntryKind.TermOpened, loss == HistoryLoss.None ? [1] : [1, .. BitConverter.GetBytes(Term), (byte)loss]);
        Network.Until(() => leader.Sessions.Leading);
        Network.Until(() =>
            Nodes.TrueForAll(n => n.HeldAt < long.MaxValue || !n.Follows || n.Sessions.Serving || !Configuration.Names(n.Id, n.Directory))
        );
    }

    public long Append(EntryKind kind, byte[] payload)
    {
        _log.Add((Term, kind, payload));
        return _log.Count;
    }

    public void Change(ClusterConfiguration next)
    {
        Configuration = next;
        LastConfiguration = Append(EntryKind.Configuration, next.Encode());
    }

    public EntryView Entry(long index)
    {
        var (term, kind, payload) = _log[(int)index - 1];
        return new EntryView
        {
            Index = index,
            Term = term,
            Kind = kind,
            Payload = payload,
        };
    }

    /// <summary>Returns the kind of an entry's command, or 0 if the entry is not a command.</summary>
    public CommandKind KindAt(long index) =>
        _log[(int)index - 1].Kind == EntryKind.Command ? Command.Read(_log[(int)index - 1].Payload).Kind : 0;

    public int Count(CommandKind kind) => Enumerable.Range(1, Last).Count(i => KindAt(i) == kind);

    public SessionClient OpenSession(SessionNode at, int timeoutMillis = 4000)
    {
        var client = SessionClient.Open(at.Sessions, timeoutMillis);
        Network.Until(() => client.IsAttached);
        return client;
    }

    public void AllApplied() => Network.Until(() => Nodes.TrueForAll(n => n.Sessions.AppliedIndex == Last));
}
