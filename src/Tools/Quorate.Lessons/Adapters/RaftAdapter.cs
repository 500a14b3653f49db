using Quorate.Lessons.Runs;
using Quorate.Protocols.Leading;
using Quorate.Protocols.Raft;
using Quorate.Simulation.Hosts;
using Quorate.Simulation.Invariants;

namespace Quorate.Lessons.Adapters;

/// <summary>Shows Raft. Each message carries at most one entry, so that a script can replicate a log entry by entry.</summary>
internal class RaftAdapter : CoreAdapter<RaftNode>, IRaftEnvironment
{
    private readonly RaftOptions _options = new() { TrailingBytes = 0, MaxAppendBytes = 1 };

    public RaftAdapter(Cluster cluster, ScriptHeader header)
        : base(cluster, header, new RaftCodec()) => Invariants = new RaftGlobalInvariants(new NodeWitness(Node, LogOfLeader));

    public RaftGlobalInvariants Invariants { get; }

    protected override bool OffersSnapshots => true;

    protected override RaftNode CreateNode(ReplicaId id, ulong directory) => new(id, directory, _options, this);

    protected override void CheckSent(RaftNode from, ReplicaId to, ProtocolMessage message) =>
        Invariants.OnSend(from.Id, from.Directory, to, message);

    /// <summary>Adds the one reason for a refusal that the core does not mark as a rule.</summary>
    protected override void Receive(RaftNode to, Sender sender, ProtocolMessage message)
    {
        if (message is PreVote m && m.NextTerm <= to.Core.State.Term)
            Cluster.Report("rule.PreVoteRefusedOldTerm", Tone.Neutral, to.Id, m.NextTerm);
        base.Receive(to, sender, message);
    }

    protected override (string, Tone, Field[]) Describe(RaftNode node)
    {
        var s = node.Core.State;
        return Roles.Describe(s.Role, ("term", s.Term), ("votedFor", Field.Of(s.VotedFor)), ("commit", s.Commit));
    }

    protected override LogCell[] LogOf(RaftNode node) =>
        Array.ConvertAll(base.LogOf(node), cell => cell with { Value = NameEmptyEntry(cell.Value, (ulong)cell.Color) });

    protected override (string Key, long Deadline) TimerOf(RaftNode node) =>
        node.Core.State is { Role: not Role.Leader } s
            ? ("election", s.LastNow + s.ElectionDeadline - s.CountedNow)
            : ("heartbeat", node.Core.NextWake);

    protected override MessageContent Describe(RaftNode from, ProtocolMessage message) =>
        message switch
        {
            PreVote m => new("PreVote", "", ("nextTerm", m.NextTerm), ("lastIndex", m.LastIndex), ("lastTerm", m.LastTerm)),
            PreVoteReply m => new MessageContent("PreVoteReply", Roles.Mark(m.Granted), ("term", m.Term)).AsReply(m.Granted),
            RequestVote m => new("RequestVote", "", ("term", m.Term), ("lastIndex", m.LastIndex), ("lastTerm", m.LastTerm)),
            VoteReply m => new MessageContent("VoteReply", Roles.Mark(m.Granted), ("term", m.Term)).AsReply(m.Granted),
            Append { Count: 0 } m => new MessageContent("Heartbeat", "", FieldsOf(m)).AsHeartbeat(),
            Append m => new("AppendEntries", LabelOf(from, m), FieldsOf(m)),
            AppendReply { Ok: true } m => LogCells.Acknowledgment(from, "AppendReply", m.Match, ("term", m.Term)),
            AppendReply m => new MessageContent("AppendReply", "✗", ("term", m.Term), ("continueAfter", m.HintIndex)).AsReply(false),
            InstallSnapshot m => new("InstallSnapshot", $"1–{m.Body.Snapshot.Index}", ("term", m.Term)),
            InstallReply m => new MessageContent("InstallReply", $"✓ {m.Match}", ("term", m.Term)).AsReply(),
            _ => new(message.GetType().Name, ""),
        };

    private string LabelOf(RaftNode from, Append m)
    {
        from.Memory.Map.TryTermOf(m.Range.First, out ulong term);
        return NameEmptyEntry(LogCells.ValuesIn(from, m), term);
    }

    /// <summary>In the variant <c>lettered</c>, names the empty entry that opens term 1 A, that of term 2 B, and so on.</summary>
    private string NameEmptyEntry(string text, ulong term) =>
        Header.Variant == "lettered" ? text.Replace("@noop", $"{(char)('A' + (term - 1) % 26)}", StringComparison.Ordinal) : text;

    private static Field[] FieldsOf(Append m) =>
        [("term", m.Term), ("previousIndex", m.PrevIndex), ("previousTerm", m.PrevTerm), ("commit", m.Commit)];

    private LogMap? LogOfLeader(ulong term) =>
        Nodes.FirstOrDefault(n => n.Up && n.Core.State.Role == Role.Leader && n.Core.State.Term == term)?.Core.State.Log;
}
