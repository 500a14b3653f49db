using Quorate.Lessons.Runs;
using Quorate.Protocols.Leading;
using Quorate.Protocols.Raft;
using Quorate.Simulation.Hosts;

namespace Quorate.Lessons.Adapters;

/// <summary>
/// Shows Raft and a client to a beginner. The core is unchanged, but pre-votes, empty entries and the replies to heartbeats are not
/// shown, the log's positions count only writes, and the messages have everyday names.
/// </summary>
internal sealed class BeginnerRaftAdapter(Cluster cluster, ScriptHeader header) : RaftAdapter(cluster, header with { HasClient = true })
{
    /// <summary>The members that have received a write and have not yet acknowledged it.</summary>
    private readonly HashSet<RaftNode> _storing = [];

    protected override bool MembersPropose => false;
    protected override bool OffersReads => true;

    protected override (string, Tone, Field[]) Describe(RaftNode node)
    {
        var state = node.Core.State;
        return Nodes.Count == 1
            ? ("server", Tone.Accent, [])
            : Roles.Describe(state.Role == Role.PreCandidate ? Role.Follower : state.Role, ("term", state.Term));
    }

    protected override (string Key, long Deadline) TimerOf(RaftNode node) =>
        Nodes.Count == 1 ? ("timer", Instant.Never) : base.TimerOf(node);

    protected override LogCell[] LogOf(RaftNode node)
    {
        var writes = Array.FindAll(base.LogOf(node), static cell => cell.Value != "@noop");
        var log = node.Up ? node.Memory : node.Disk;
        return Array.ConvertAll(writes, cell => cell with { Index = CountWrites(log, cell.Index), Term = "" });
    }

    protected override MessageContent Describe(RaftNode from, RaftNode to, ProtocolMessage message) =>
        message switch
        {
            RequestVote m => new("VoteForMe", "", ("term", m.Term)),
            VoteReply m => new("Vote", Roles.Mark(m.Granted), ("term", m.Term)) { Tone = m.Granted ? Tone.Ok : Tone.Warning },
            Append { Count: 0 } m => new MessageContent(m.Commit > to.Delivered ? "Committed" : "Heartbeat", "").AsHeartbeat(),
            Append m when WriteIn(from, m) is { } value => new("Copy", value),
            AppendReply { Ok: true } when Describe(from, message).Traffic != Traffic.Preliminary && _storing.Remove(from) =>
                new MessageContent("Stored", "").AsReply(),
            _ => new MessageContent(message.GetType().Name, "").With(Traffic.Hidden),
        };

    protected override void Receive(RaftNode to, Sender sender, ProtocolMessage message)
    {
        if (message is Append { Count: > 0 } m && WriteIn(Node(sender.Id), m) is not null)
            _storing.Add(to);
        to.Receive(Cluster.Now, sender, message);
    }

    private static string? WriteIn(RaftNode from, Append m) =>
        m.PrevIndex < from.Memory.Map.Last && from.Memory[m.PrevIndex + 1] is { Kind: EntryKind.Command } entry
            ? LogCells.ValueOf(entry)
            : null;

    private static int CountWrites(JournalImage log, long upTo) =>
        Enumerable.Range(1, (int)upTo).Count(index => log[index].Kind == EntryKind.Command);
}
