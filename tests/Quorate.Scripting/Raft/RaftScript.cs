using Quorate.Protocols.Leading;
using Quorate.Protocols.Raft;
using Quorate.Simulation.Invariants;

namespace Quorate.Scripting;

/// <summary>Runs scripts on Raft.</summary>
internal sealed class RaftScript : ScriptedLogCluster<RaftNode>, IRaftEnvironment
{
    private readonly RaftOptions _options = new() { TrailingBytes = 0, MaxAppendBytes = 1 };

    public RaftScript() => Invariants = new RaftGlobalInvariants(new NodeWitness(Node, LogOfLeader));

    public RaftGlobalInvariants Invariants { get; }

    protected override IProtocolCodec Codec { get; } = new RaftCodec();

    public static string Run(string script) => new RaftScript().Execute(script);

    protected override RaftNode CreateNode(ReplicaId id, ulong directory) => new(id, directory, _options, this);

    protected override long NextWake(RaftNode node) => node.Core.NextWake;

    protected override void OnSend(RaftNode from, ReplicaId to, ProtocolMessage message) =>
        Invariants.OnSend(from.Id, from.Directory, to, message);

    protected override string? Find(string what, string[] words) =>
        what switch
        {
            "leader" => string.Join(",", Nodes.Where(n => n.Up && n.Core.State.Role == Role.Leader).Select(n => n.Id.ToString()))
                is { Length: > 0 } l
                ? l
                : "none",
            "commit" => words[2] + " " + Node(words[2]).Core.State.Commit,
            "term" => words[2] + " " + Node(words[2]).Core.State.Term,
            "mark" => words[2]
                + " "
                + (Node(words[2]).Core.State.Damaged is { Count: > 0 } mark ? string.Join(",", mark.Select(d => d.Index)) : "none"),
            _ => null,
        };

    private LogMap? LogOfLeader(ulong term) =>
        Nodes.FirstOrDefault(n => n.Up && n.Core.State.Role == Role.Leader && n.Core.State.Term == term)?.Core.State.Log;

    protected override string Format(ProtocolMessage message) =>
        message switch
        {
            PreVote m => $"PreVote for term {m.NextTerm}, log ({m.LastIndex}, {m.LastTerm})",
            PreVoteReply m => $"PreVoteReply {(m.Granted ? "granted" : "refused")}, term {m.Term}",
            RequestVote m => $"RequestVote term {m.Term}, log ({m.LastIndex}, {m.LastTerm}){(m.Transfer ? ", transfer" : "")}",
            VoteReply m => $"VoteReply {(m.Granted ? "granted" : "refused")}, term {m.Term}",
            Append m => $"Append term {m.Term}, behind ({m.PrevIndex}, {m.PrevTerm}) {m.Count}, commit {m.Commit}, round {m.Round}",
            AppendReply { Ok: true } m => $"AppendReply ok, match {m.Match}, term {m.Term}, round {m.Round}",
            AppendReply m => $"AppendReply rejected {m.RejectedPrev}, hint ({m.HintIndex}, {m.HintTerm}), term {m.Term}",
            InstallSnapshot m => $"InstallSnapshot term {m.Term}, ({m.Body.Snapshot.Index}, {m.Body.Snapshot.Term})",
            InstallReply m => $"InstallReply match {m.Match}, term {m.Term}",
            TimeoutNow m => $"TimeoutNow term {m.Term}",
            LossQuestion m => $"LossQuestion term {m.Term}, {string.Join(" ", m.Entries.Select(e => $"({e.Index}, {e.Term})"))}",
            LossAnswer m =>
                $"LossAnswer to term {m.Asked}, {string.Join(" ", m.Entries.Zip(m.Words, (e, w) => $"({e.Index}, {e.Term}) {w}"))}, term {m.Term}",
            ReadIndex => "ReadIndex",
            ReadIndexReply m => m.Granted ? $"ReadIndexReply {m.Index}" : "ReadIndexReply refused",
            _ => message.GetType().Name,
        };
}
