using System.Globalization;
using Quorate.Protocols.Tests.Stage;
using Quorate.Protocols.Totem;
using Quorate.Simulation.Invariants;

namespace Quorate.Protocols.Tests.Totem;

/// <summary>
/// Totem on the stage: <c>expect ring|phase|epoch|open|commit|mark|token</c>; <c>link</c> tells of a new link, <c>retire</c> that a member stops.
/// </summary>
internal sealed class TotemStage : LogStage<TotemNode>, ITotemTheatre, ITotemWitness
{
    private static readonly TotemOptions s_options = new()
    {
        TrailingBytes = 0,
        AcceleratedMessages = 0,
        FarBehindBytes = 1_000,
    };

    public TotemStage() => Ghost = new TotemGlobalInvariants(this);

    public TotemGlobalInvariants Ghost { get; }

    protected override IProtocolCodec Codec { get; } = new TotemCodec();

    public static string Run(string script) => new TotemStage().Play(script);

    protected override TotemNode MakeNode(ReplicaId id, ulong directory) => new(id, directory, s_options, this);

    protected override long NextWake(TotemNode node) => node.Core.NextWake;

    protected override long FirstPauseMicros => 0;

    protected override void Leaves(TotemNode from, ReplicaId to, ProtocolMessage message) => Ghost.OnSend(from.Id, from.Directory, message);

    protected override bool DoMore(string[] words)
    {
        switch (words[0])
        {
            case "link":
                Hear(words[1], new LinkUp(Node(words[2]).Id, Node(words[2]).Directory, Node(words[2]).Run));
                return true;
            case "retire":
                Hear(words[1], new Retire());
                return true;
            case "undelivered":
                Hear(words[1], new Undelivered(Node(words[2]).Id));
                return true;
            default:
                return false;
        }
    }

    protected override string? Find(string what, string[] words)
    {
        if (words.Length < 3)
            return null;
        var node = Node(words[2]);
        var (log, ring) = (node.Core.State, node.Core.Ring.State);
        string? found = what switch
        {
            "ring" => ring.Phase == RingPhase.Operational ? ring.Settled.Members.ToString() : "none",
            "phase" => ring.Phase.ToString(),
            "epoch" => log.Epoch.ToString(CultureInfo.InvariantCulture),
            "open" => node.Core.IsOpen ? "yes" : "no",
            "commit" => log.Commit.ToString(CultureInfo.InvariantCulture),
            "mark" => log.Mark is { Count: > 0 } mark ? string.Join(",", mark.Select(d => d.Index)) : "none",
            "token" => ring.ActiveRing is { Holding: true } ? "here" : "away",
            _ => null,
        };
        return found is null ? null : words[2] + " " + found;
    }

    public LogMap? LogOf(ReplicaId id) => Node(id).Up ? Node(id).Core.State.Log : null;

    public LogMap? DurableLog(ReplicaId id, ulong directory) => Node(id).Disk.Map;

    public Promise DurablePromise(ReplicaId id) => Node(id).Disk.Promise;

    public bool IsDamaged(ReplicaId id, long index) => Node(id).Mark.Any(d => d.Index == index);

    protected override string Tell(ProtocolMessage message) => TotemWords.Tell(message);
}
