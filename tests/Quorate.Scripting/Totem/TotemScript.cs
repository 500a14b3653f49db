using System.Globalization;
using Quorate.Protocols.Totem;
using Quorate.Simulation.Invariants;

namespace Quorate.Scripting;

/// <summary>Runs scripts on Totem.</summary>
internal sealed class TotemScript : ScriptedLogCluster<TotemNode>, ITotemEnvironment
{
    private static readonly TotemOptions s_options = new()
    {
        TrailingBytes = 0,
        AcceleratedMessages = 0,
        FarBehindBytes = 1_000,
    };

    public TotemScript() => Invariants = new TotemGlobalInvariants(new NodeWitness(Node));

    public TotemGlobalInvariants Invariants { get; }

    protected override IProtocolCodec Codec { get; } = new TotemCodec();

    public static string Run(string script) => new TotemScript().Execute(script);

    protected override TotemNode CreateNode(ReplicaId id, ulong directory) => new(id, directory, s_options, this);

    protected override long NextWake(TotemNode node) => node.Core.NextWake;

    protected override long FirstPauseMicros => 0;

    protected override void OnSend(TotemNode from, ReplicaId to, ProtocolMessage message) =>
        Invariants.OnSend(from.Id, from.Directory, message);

    protected override bool TryRunCommand(string[] words)
    {
        switch (words[0])
        {
            case "link":
                Notify(words[1], new LinkUp(Node(words[2]).Id, Node(words[2]).Directory, Node(words[2]).Run));
                return true;
            case "retire":
                Notify(words[1], new Retire());
                return true;
            case "undelivered":
                Notify(words[1], new Undelivered(Node(words[2]).Id));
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
            "proof-age" => $"{(Now(node).Micros - log.MayServeUntil + s_options.ServeWithoutLeaderMicros) / 1000}",
            "token" => ring.ActiveRing is { Holding: true } ? "here" : "away",
            _ => null,
        };
        return found is null ? null : words[2] + " " + found;
    }

    protected override string Format(ProtocolMessage message) => TotemMessageText.Format(message);
}
