using Quorate.Lessons.Runs;
using Quorate.Protocols.MultiPaxos;
using Quorate.Simulation.Hosts;
using Quorate.Simulation.Invariants;
using Ballot = Quorate.Protocols.Paxos.Ballot;

namespace Quorate.Lessons.Adapters;

/// <summary>Shows Multi-Paxos.</summary>
internal sealed class MultiPaxosAdapter : CoreAdapter<MultiPaxosNode>, IMultiPaxosEnvironment
{
    private readonly MultiPaxosOptions _options = new() { TrailingBytes = 0, MaxAppendBytes = 1 };

    public MultiPaxosAdapter(Cluster cluster, ScriptHeader header)
        : base(cluster, header, new MultiPaxosCodec()) => Invariants = new MultiPaxosGlobalInvariants(new NodeWitness(Node));

    public MultiPaxosGlobalInvariants Invariants { get; }

    protected override bool OffersSnapshots => true;

    public void Led(MultiPaxosNode node) { } // only leases need a check here, and these options grant none

    protected override MultiPaxosNode CreateNode(ReplicaId id, ulong directory) => new(id, directory, _options, this);

    protected override void CheckSent(MultiPaxosNode from, ReplicaId to, ProtocolMessage message)
    {
        if (message is Rejected m)
            Cluster.Report("rule.PaxosPromisedHigher", Tone.Neutral, from.Id, m.Ballot, m.Promised);
        Invariants.OnSend(from.Id, from.Directory, message);
    }

    protected override (string, Tone, Field[]) Describe(MultiPaxosNode node) =>
        Roles.Describe(
            node.Core.State.Role,
            ("promised", PaxosAdapter.TextOf(node.Core.State.Promised)),
            ("chosenUpTo", node.Core.State.Chosen)
        );

    protected override (string Key, long Deadline) TimerOf(MultiPaxosNode node) =>
        (node.Core.State.Role == Role.Leader ? "heartbeat" : "election", node.Core.NextWake);

    protected override LogCell[] LogOf(MultiPaxosNode node) =>
        LogCells.Of(node, static (_, term, _) => ($"{Ballot.Of(term)}", (int)Ballot.Of(term).Round));

    protected override MessageContent Describe(MultiPaxosNode from, ProtocolMessage message) =>
        message switch
        {
            PrePrepare m => new("PreVote", $"{m.Ballot}"),
            PrePrepareReply m => new MessageContent("PreVoteReply", Roles.Mark(m.Granted), Promised(m.Promised)).AsReply(m.Granted),
            Prepare m => new("Prepare", $"{m.Ballot}", ("fromSlot", m.From)),
            Promised m => new MessageContent(
                "Promise",
                $"{m.Ballot}",
                ("chosenUpTo", m.Chosen.Index),
                ("accepted", TextOf(m.Runs))
            ).AsReply(),
            Rejected m => new MessageContent("Rejected", $"{m.Ballot}", Promised(m.Promised)).AsReply(false),
            Fetch m => new("Fetch", $"{m.First}–{m.Last}"),
            Values m => new("Values", LogCells.ValuesIn(from, m)),
            Accept m when m.Last == m.Behind => new MessageContent("Heartbeat", "", FieldsOf(m)).AsHeartbeat(),
            Accept m => new("Accept", LogCells.ValuesIn(from, m), FieldsOf(m)),
            Accepted { Missed: 0 } m => LogCells.Acknowledgment(from, "Accepted", m.UpTo, ("ballot", m.Ballot)),
            Accepted m => new MessageContent("Accepted", "✗", ("ballot", m.Ballot), ("continueAfter", m.UpTo)).AsReply(false),
            Install m => new("InstallSnapshot", $"1–{m.Body.Snapshot.Index}"),
            Installed m => new MessageContent("InstallReply", $"✓ {m.UpTo}").AsReply(),
            _ => new(message.GetType().Name, ""),
        };

    private static Field Promised(Ballot ballot) => ("promised", PaxosAdapter.TextOf(ballot));

    private static Field[] FieldsOf(Accept m) => [("ballot", m.Ballot), ("chosenUpTo", m.Chosen)];

    private static string TextOf(AcceptedRun[] runs) =>
        string.Join(
            ", ",
            runs.Select(static r => $"{r.First}{(r.Last > r.First ? $"–{r.Last}" : "")} ({Ballot.Of(r.Ballot)})").DefaultIfEmpty(Field.None)
        );
}
