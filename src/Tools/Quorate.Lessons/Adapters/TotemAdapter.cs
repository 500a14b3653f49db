using Quorate.Lessons.Runs;
using Quorate.Protocols.Totem;
using Quorate.Simulation.Hosts;
using Quorate.Simulation.Invariants;

namespace Quorate.Lessons.Adapters;

/// <summary>Shows Totem's ring and the durable log on top of it.</summary>
internal sealed class TotemAdapter : CoreAdapter<TotemNode>, ITotemEnvironment
{
    /// <summary>Without acceleration, a member sends all its messages before it passes the token, as in the original protocol.</summary>
    private readonly TotemOptions _options = new() { TrailingBytes = 0, AcceleratedMessages = 0 };

    public TotemAdapter(Cluster cluster, ScriptHeader header)
        : base(cluster, header, new TotemCodec()) => Invariants = new TotemGlobalInvariants(new NodeWitness(Node));

    public TotemGlobalInvariants Invariants { get; }

    protected override TotemNode CreateNode(ReplicaId id, ulong directory) => new(id, directory, _options, this);

    protected override void CheckSent(TotemNode from, ReplicaId to, ProtocolMessage message) =>
        Invariants.OnSend(from.Id, from.Directory, message);

    protected override (string, Tone, Field[]) Describe(TotemNode node)
    {
        var ring = node.Core.Ring.State;
        bool isOperational = ring.Phase == RingPhase.Operational;
        Field[] fields =
        [
            ("ring", isOperational ? ring.Settled.Members.ToString() : Field.None),
            ("epoch", node.Core.State.Epoch),
            ("commit", node.Core.State.Commit),
        ];
        return !isOperational ? (ring.Phase == RingPhase.Gather ? "gathering" : "formingRing", Tone.Warning, fields)
            : ring.ActiveRing is { Holding: true } ? ("hasToken", Tone.Accent, fields)
            : ("inRing", Tone.Neutral, fields);
    }

    protected override MessageContent Describe(TotemNode from, ProtocolMessage message) =>
        message switch
        {
            Token m => new MessageContent("Token", "", ("sequence", m.Fields.Seq), ("allReceived", m.Fields.Aru)).With(Traffic.Notable),
            Regular { Content: RingContent.Entries } m => new("Broadcast", ValuesOf(m), ("sequence", m.Seq)),
            Regular m => new MessageContent("LogReport", "", ("sequence", m.Seq)) { Tone = Tone.Neutral },
            Join m => new("Join", m.Failed.IsEmpty ? $"{m.Proposed}" : $"{m.Proposed} − {m.Failed}"),
            CommitToken m => new("CommitToken", "", ("hop", m.Hop)),
            Wanted => new("TokenWanted", ""),
            Held m => new MessageContent("Stored", $"✓ {m.Mark}", ("commit", m.Decided)).AsReply(),
            Probe => new MessageContent("Probe", "").With(Traffic.Hidden),
            Fetch m => new("Fetch", "", ("previousIndex", m.Prev)),
            Supply m => new("Values", LogCells.ValuesIn(from, m)),
            _ => new(message.GetType().Name, ""),
        };

    private static string ValuesOf(Regular message) => string.Join(", ", message.Entries.Select(static e => LogCells.ValueOf(e)));
}
