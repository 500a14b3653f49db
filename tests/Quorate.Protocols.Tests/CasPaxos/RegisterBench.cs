using Quorate.Protocols.CasPaxos;
using Quorate.Protocols.Paxos;
using Quorate.Protocols.Tests.Paxos;
using Quorate.Simulation.Invariants;

namespace Quorate.Protocols.Tests.CasPaxos;

/// <summary>CASPaxos on the bench with its ghost, for schedules that are told step by step.</summary>
internal sealed class RegisterBench : ICasPaxosWitness
{
    private readonly SortedDictionary<(ulong, string), Acceptor> _durable = []; // by directory
    private readonly CasPaxosGlobalInvariants _ghost;
    private readonly long[] _epochs;
    private long _proposals;

    public RegisterBench(int members, CasPaxosOptions? options = null, ulong seed = 1, int standBy = 0)
    {
        options ??= new CasPaxosOptions { OneRoundTrip = false };
        Bench = new CoreBench(members + standBy, () => new CasPaxosCore(options), new CasPaxosCodec(), seed, members)
        {
            Leaves = (from, _, message) => _ghost!.OnSend(new ReplicaId(from), Bench!.PresentDirectoryOf(from), message),
            Recorded = Recorded,
            Stepped = Stepped,
        };
        _epochs = new long[Bench.Count];
        _ghost = new CasPaxosGlobalInvariants(this, Bench.Formed, options.EpochRounds);
        Bench.StartAll();
        for (int i = 1; i <= Bench.Count; i++)
            Link(i);
    }

    /// <summary>A node has started: it hears of the others that run, and they of it.</summary>
    public void Link(int node)
    {
        for (int other = 1; other <= Bench.Count; other++)
        {
            if (other == node || !Bench.IsUp(other))
                continue;
            Bench.Tell(other, new LinkUp(new ReplicaId((byte)node), Bench.PresentDirectoryOf(node), 1));
            Bench.Tell(node, new LinkUp(new ReplicaId((byte)other), Bench.PresentDirectoryOf(other), 1));
        }
    }

    public void Start(int node)
    {
        Bench.Start(node);
        Link(node);
    }

    private void Stepped(byte node)
    {
        var epoch = State(node).Epoch;
        if (epoch.Number <= _epochs[node - 1])
            return;
        _epochs[node - 1] = epoch.Number;
        _ghost.Entered(epoch);
    }

    public CoreBench Bench { get; }

    public Acceptor? DurableAcceptor(ReplicaId id, string key) =>
        _durable.TryGetValue((Bench.PresentDirectoryOf(id.Value), key), out var acceptor) ? acceptor : null;

    public Ballot? HeldBy(ReplicaId id, ulong directory, string key) =>
        Bench.PresentDirectoryOf(id.Value) != directory ? null : DurableAcceptor(id, key)?.Accepted ?? Ballot.None;

    public CasPaxosState State(int node) => ((CasPaxosCore)Bench.Core(node)).State;

    public long Ask(int node, RegisterChange change)
    {
        Bench.Propose(node, new Proposal(++_proposals, ProposalKind.Change, change.Encode()));
        return _proposals;
    }

    /// <summary>Asks for a member more, or one less.</summary>
    public long Change(int node, Func<ClusterConfiguration, ClusterConfiguration> next)
    {
        Bench.Propose(node, new Proposal(++_proposals, ProposalKind.Configuration, default, next(State(node).Epoch.Configuration)));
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

    /// <summary>"Done x", "NotFound ", "Refused x", or the kind of an answer without a value; null: none yet.</summary>
    public string? AnswerOf(long proposal)
    {
        if (Bench.Answers.Find(a => a.Proposal == proposal) is not { } given)
            return null;
        if (given.Kind != AnswerKind.Value)
            return given.Kind.ToString();
        var result = RegisterResult.Decode(given.Result.Span)!;
        return (result.Outcome + " " + System.Text.Encoding.UTF8.GetString(result.Value.Span)).TrimEnd();
    }

    public long VersionOf(long proposal) => RegisterResult.Decode(Bench.Answers.Find(a => a.Proposal == proposal)!.Result.Span)!.Version;

    public void Arrive<T>(int from, int to)
        where T : ProtocolMessage => Bench.Arrive(Find<T>(from, to));

    public Flight Find<T>(int from, int to)
        where T : ProtocolMessage => Bench.Flying.First(f => f.From == from && f.To == to && f.Message is T);

    /// <summary>Time passes, in steps, everything arrives among these.</summary>
    public void Pass(long micros, params int[] among)
    {
        for (long until = Bench.NowMicros + micros; Bench.NowMicros < until; )
        {
            Bench.NowMicros += 1_000;
            for (int i = 1; i <= Bench.Count; i++)
                if (among.Length == 0 || among.Contains(i))
                    Bench.Wake(i);
            Bench.Settle(among);
        }
    }

    private void Recorded(byte node, Payload record)
    {
        string key = RegisterRecord.Read(record, out var acceptor, out var ages);
        if (ages is not null)
            return;
        ulong directory = Bench.PresentDirectoryOf(node);
        _durable.TryGetValue((directory, key), out var before);
        _ghost.Recorded(new ReplicaId(node), directory, key, acceptor, before);
        if (acceptor is { } a)
            _durable[(directory, key)] = a;
        else
            _durable.Remove((directory, key));
    }
}
