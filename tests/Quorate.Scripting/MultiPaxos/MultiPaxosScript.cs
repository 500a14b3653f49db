using System.Globalization;
using Quorate.Protocols.MultiPaxos;
using Quorate.Simulation.Invariants;
using Ballot = Quorate.Protocols.Paxos.Ballot;

namespace Quorate.Scripting;

/// <summary>Runs scripts on Multi-Paxos.</summary>
internal sealed class MultiPaxosScript : ScriptedLogCluster<MultiPaxosNode>, IMultiPaxosEnvironment
{
    private MultiPaxosOptions _options = new() { TrailingBytes = 0, MaxAppendBytes = 1 };
    private QuorumRule _rule;

    public MultiPaxosScript() => Invariants = new MultiPaxosGlobalInvariants(new NodeWitness(Node));

    public MultiPaxosGlobalInvariants Invariants { get; }

    protected override IProtocolCodec Codec { get; } = new MultiPaxosCodec();

    public static string Run(string script) => new MultiPaxosScript().Execute(script);

    protected override MultiPaxosNode CreateNode(ReplicaId id, ulong directory) => new(id, directory, _options, this);

    protected override long NextWake(MultiPaxosNode node) => node.Core.NextWake;

    protected override void OnSend(MultiPaxosNode from, ReplicaId to, ProtocolMessage message) =>
        Invariants.OnSend(from.Id, from.Directory, message);

    protected override ClusterConfiguration Form(ConfiguredMember[] members) => new(members, rule: _rule);

    protected override bool TryRunCommand(string[] words)
    {
        switch (words[0])
        {
            case "quorums":
                _rule = new QuorumRule(
                    QuorumKind.Flexible,
                    byte.Parse(words[1], CultureInfo.InvariantCulture),
                    byte.Parse(words[2], CultureInfo.InvariantCulture)
                );
                return true;
            case "lease":
                _options = _options with { LeaseMicros = long.Parse(words[1], CultureInfo.InvariantCulture) * 1000 };
                return true;
            case "runs":
                _options = _options with { MaxPromiseRuns = int.Parse(words[1], CultureInfo.InvariantCulture) };
                return true;
            default:
                return false;
        }
    }

    protected override string? Find(string what, string[] words) =>
        what switch
        {
            "leader" => string.Join(",", Nodes.Where(n => n.Up && n.Core.State.Role == Role.Leader).Select(n => n.Id.ToString()))
                is { Length: > 0 } l
                ? l
                : "none",
            "chosen" => words[2] + " " + Node(words[2]).Core.State.Chosen,
            "accepted" => words[2] + " " + Node(words[2]).Core.State.AcceptedUpTo,
            "promised" => words[2] + " " + Node(words[2]).Core.State.Promised,
            "changing" => words[2] + (Node(words[2]).Core.State.ChangeProposal != 0 ? " yes" : " no"),
            "mark" => words[2]
                + " "
                + (Node(words[2]).Core.State.Damaged is { Count: > 0 } mark ? string.Join(",", mark.Select(d => d.Index)) : "none"),
            _ => null,
        };

    public void Led(MultiPaxosNode node)
    {
        foreach (var n in Nodes)
            if (n.Up)
                MultiPaxosGlobalInvariants.Leased(n.Core, Now(n), node.Core.State);
    }

    protected override string Format(ulong term) => Ballot.Of(term).ToString();

    private static string Format(KnownChosen known) => $"({known.Index}, {Ballot.Of(known.Ballot)})";

    private static string Format(AcceptedRun[] runs) =>
        string.Join(
            " ",
            runs.Select(r => $"{r.First}{(r.Last > r.First ? $"-{r.Last}" : "")} in {Ballot.Of(r.Ballot)}{(r.Lost ? " lost" : "")}")
        );

    protected override string Format(ProtocolMessage message) =>
        message switch
        {
            PrePrepare m => $"PrePrepare {m.Ballot}",
            PrePrepareReply m =>
                $"PrePrepareReply {m.Ballot} {(m.Granted ? "granted" : "refused")}, promised {m.Promised}, chosen {Format(m.Chosen)}",
            Prepare m =>
                $"Prepare {m.Ballot} from {m.From}{(m.More ? " on" : "")}{(m.HandedOverBy.IsNone ? "" : $", handed over by {m.HandedOverBy}")}",
            Promised m =>
                $"Promised {m.Ballot}, chosen {Format(m.Chosen)}{(m.Feeds ? "" : " and lost")}, last {m.Last}{(m.Runs.Length > 0 ? $", accepted {Format(m.Runs)}" : "")}",
            Rejected m => $"Rejected {m.Ballot}, promised {m.Promised}",
            Fetch m => $"Fetch {m.First}-{m.Last}",
            Values m => m.Last < m.First ? "Values: a snapshot comes" : $"Values {m.First}-{m.Last}, chosen {m.Chosen}",
            Accept m =>
                $"Accept {m.Ballot}, behind {m.Behind} {m.Last - m.Behind}, chosen {m.Chosen}, round {m.Round}{(m.Known.Index > 0 ? $", you know {Format(m.Known)}" : "")}{(m.Restamped.Length > 0 ? $", you hold {Format(m.Restamped)}" : "")}{(m.Connected ? "" : ", without a quorum")}",
            Accepted m =>
                $"Accepted {m.Ballot} up to {m.UpTo}{(m.Missed > 0 ? $", missed {m.Missed}" : "")}, round {m.Round}{(m.Ruling > 0 ? $", ruled by {m.Ruling}" : "")}{(m.LeaseMicros > 0 ? ", leased" : "")}",
            Install m => $"Install ({m.Body.Snapshot.Index}, {Ballot.Of(m.Body.Snapshot.Term)}), promised {m.Ballot}",
            Installed m => $"Installed up to {m.UpTo}{(m.TooOld ? ", too old" : "")}",
            HandOver m => $"HandOver {m.Ballot}",
            ReadIndex => "ReadIndex",
            ReadIndexReply m => m.Granted ? $"ReadIndexReply {m.Index}" : "ReadIndexReply refused",
            _ => message.GetType().Name,
        };
}
