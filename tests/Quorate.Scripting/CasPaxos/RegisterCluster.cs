using Quorate.Protocols.CasPaxos;
using Quorate.Protocols.Paxos;
using Quorate.Simulation.Invariants;

namespace Quorate.Scripting;

/// <summary>Runs CASPaxos on a <see cref="ManualCluster"/> and checks its global invariants.</summary>
internal sealed class RegisterCluster : ICasPaxosWitness
{
    private readonly SortedDictionary<(ulong, string), Acceptor> _durable = []; // by directory
    private readonly CasPaxosGlobalInvariants _invariants;
    private readonly long[] _epochs;
    private long _proposals;

    public RegisterCluster(int members, CasPaxosOptions? options = null, ulong seed = 1, int standBy = 0)
    {
        options ??= new CasPaxosOptions { OneRoundTrip = false };
        Cores = new ManualCluster(members + standBy, () => new CasPaxosCore(options), new CasPaxosCodec(), seed, members)
        {
            OnSend = (from, _, message) => _invariants!.OnSend(new ReplicaId(from), Cores!.PresentDirectoryOf(from), message),
            Recorded = Recorded,
            Stepped = Stepped,
        };
        _epochs = new long[Cores.Count];
        _invariants = new CasPaxosGlobalInvariants(this, Cores.Formed, options.EpochRounds);
        Cores.StartAll();
        for (int i = 1; i <= Cores.Count; i++)
            Link(i);
    }

    /// <summary>Notifies a node and all other running nodes that their links are up.</summary>
    public void Link(int node)
    {
        for (int other = 1; other <= Cores.Count; other++)
        {
            if (other == node || !Cores.IsUp(other))
                continue;
            Cores.Notify(other, new LinkUp(new ReplicaId((byte)node), Cores.PresentDirectoryOf(node), 1));
            Cores.Notify(node, new LinkUp(new ReplicaId((byte)other), Cores.PresentDirectoryOf(other), 1));
        }
    }

    public void Start(int node)
    {
        Cores.Start(node);
        Link(node);
    }

    private void Stepped(byte node)
    {
        var epoch = State(node).Epoch;
        if (epoch.Number <= _epochs[node - 1])
            return;
        _epochs[node - 1] = epoch.Number;
        _invariants.Entered(epoch);
    }

    public ManualCluster Cores { get; }

    public Acceptor? DurableAcceptor(ReplicaId id, string key) =>
        _durable.TryGetValue((Cores.PresentDirectoryOf(id.Value), key), out var acceptor) ? acceptor : null;

    public Ballot? HeldBy(ReplicaId id, ulong directory, string key) =>
        Cores.PresentDirectoryOf(id.Value) != directory ? null : DurableAcceptor(id, key)?.Accepted ?? Ballot.None;

    public CasPaxosState State(int node) => ((CasPaxosCore)Cores.Core(node)).State;

    public long Ask(int node, RegisterChange change)
    {
        Cores.Propose(node, new Proposal(++_proposals, ProposalKind.Change, change.Encode()));
        return _proposals;
    }

    /// <summary>Proposes a membership change.</summary>
    public long Change(int node, Func<ClusterConfiguration, ClusterConfiguration> next)
    {
        Cores.Propose(node, new Proposal(++_proposals, ProposalKind.Configuration, default, next(State(node).Epoch.Configuration)));
        return _proposals;
    }

    public long Add(int node, int member) =>
        Change(node, c => c.With(new ConfiguredMember(new ReplicaId((byte)member), 0, false, "n" + member, true)));

    public long Remove(int node, int member) => Change(node, c => c.Without(new ReplicaId((byte)member)));

    public long Write(int node, string value, long? ifVersion = null, ulong client = 0, long sequence = 0) =>
        Ask(
            node,
            new RegisterChange(
                ifVersion is null ? ChangeKind.Write : ChangeKind.WriteIf,
                "k",
                Payload.Of(System.Text.Encoding.UTF8.GetBytes(value)),
                ifVersion ?? 0,
                client,
                sequence
            )
        );

    public long Read(int node) => Ask(node, new RegisterChange(ChangeKind.Read, "k"));

    public long Delete(int node) => Ask(node, new RegisterChange(ChangeKind.Delete, "k"));

    /// <summary>
    /// Returns the result, such as "Done x" or "NotFound", or the kind of an answer without a value. Returns null if there is no answer
    /// yet.
    /// </summary>
    public string? AnswerOf(long proposal)
    {
        if (Cores.Answers.Find(a => a.Proposal == proposal) is not { } given)
            return null;
        if (given.Kind != AnswerKind.Value)
            return given.Kind.ToString();
        var result = RegisterResult.Decode(given.Result.Span)!;
        return (result.Outcome + " " + System.Text.Encoding.UTF8.GetString(result.Value.Span)).TrimEnd();
    }

    public long VersionOf(long proposal) => RegisterResult.Decode(Cores.Answers.Find(a => a.Proposal == proposal)!.Result.Span)!.Version;

    public void Arrive<T>(int from, int to)
        where T : ProtocolMessage => Cores.Arrive(Find<T>(from, to));

    public PendingMessage Find<T>(int from, int to)
        where T : ProtocolMessage => Cores.InFlight.First(f => f.From == from && f.To == to && f.Message is T);

    /// <summary>Advances the time in steps of a millisecond, and settles these nodes after each.</summary>
    public void Pass(long micros, params int[] among)
    {
        for (long until = Cores.NowMicros + micros; Cores.NowMicros < until; )
        {
            Cores.NowMicros += 1_000;
            for (int i = 1; i <= Cores.Count; i++)
                if (among.Length == 0 || among.Contains(i))
                    Cores.Wake(i);
            Cores.Settle(among);
        }
    }

    private void Recorded(byte node, Payload record)
    {
        string key = RegisterRecord.Read(record, out var acceptor, out var ages);
        if (ages is not null)
            return;
        ulong directory = Cores.PresentDirectoryOf(node);
        _durable.TryGetValue((directory, key), out var before);
        _invariants.Recorded(new ReplicaId(node), directory, key, acceptor, before);
        if (acceptor is { } a)
            _durable[(directory, key)] = a;
        else
            _durable.Remove((directory, key));
    }
}
