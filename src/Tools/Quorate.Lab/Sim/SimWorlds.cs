using Quorate.Commands;
using Quorate.Simulation;

namespace Quorate.Lab.Sim;

/// <summary>Maps a seed to a kind of world. Unless the command line selects one, the seed determines the kind.</summary>
internal sealed class SimWorlds
{
    private readonly Func<ulong, WorldKind> _kindOf;
    private readonly string _core;

    public SimWorlds(string? protocol, string? world)
    {
        if (protocol is not null)
            CommandException.ThrowIfNotAllowed(Protocols, "--protocol", protocol);
        if (world is not null)
            CommandException.ThrowIfNotAllowed(Names, "--world", world);
        string[] supported = protocol switch
        {
            null => Names,
            "caspaxos" => ["core"],
            "pbft" => ["busy", "served", "typed", "queues", "revocations"],
            "primary-backup" => ["core", "calm", "busy"],
            "2pc" or "3pc" or "3pc-cut" or "swim" or "gossip" => [],
            "totem" => [.. Names.Except(["tree", "scale", "joining", "fleet"])],
            _ => [.. Names.Except(["tree"])],
        };
        if (world is not null && !supported.Contains(world))
            throw new CommandException(
                $"--world {world} cannot be used with --protocol {protocol}; omit --world"
                    + (supported.Length > 0 ? ", or use one of: " + string.Join(", ", supported) : "")
            );
        _core = protocol is null or "caspaxos" or "swim" or "gossip" || (protocol == "pbft" && world is null) ? "raft" : protocol;
        _kindOf = (protocol, world) switch
        {
            ("caspaxos", _) => _ => WorldKind.Cas,
            ("pbft", null) => _ => WorldKind.Pbft,
            ("swim", _) => _ => WorldKind.Swim,
            ("2pc" or "3pc" or "3pc-cut", _) => _ => WorldKind.Commit,
            ("gossip", _) => _ => WorldKind.Convergent,
            ("primary-backup", null) => _ => WorldKind.Core,
            (_, "served") => _ => WorldKind.Served,
            (_, "typed") => _ => WorldKind.Typed,
            (_, "queues") => _ => WorldKind.Queues,
            (_, "groups") => _ => WorldKind.Groups,
            (_, "keys") => _ => WorldKind.Keys,
            (_, "scale") => _ => WorldKind.Scale,
            (_, "rumours") => _ => WorldKind.Rumours,
            (_, "revocations") => _ => WorldKind.Revocations,
            (_, "joining") => _ => WorldKind.Joining,
            (_, "fleet") => _ => WorldKind.Fleet,
            (_, "tree") => _ => WorldKind.Tree,
            (_, "calm") => _ => WorldKind.Calm,
            (_, "busy") => _ => WorldKind.Busy,
            (null, "core") => seed => seed % 4 == 1 ? WorldKind.Cas : WorldKind.Core,
            (not null, "core") => _ => WorldKind.Core,
            (not null, _) => seed => seed % 4 == 3 ? WorldKind.Served : WorldKind.Core,
            _ => seed =>
                (seed % 4) switch
                {
                    3 => WorldKind.Served,
                    1 => WorldKind.Cas,
                    _ => WorldKind.Core,
                },
        };
    }

    public static string[] Protocols { get; } =
    ["raft", "multi-paxos", "zab", "totem", "caspaxos", "pbft", "primary-backup", "2pc", "3pc", "3pc-cut", "swim", "gossip"];

    public static string[] Names { get; } =
    ["core", "calm", "busy", "served", "typed", "queues", "groups", "keys", "rumours", "tree", "scale", "revocations", "joining", "fleet"];

    public SimOptions Of(ulong seed, SimOptions options) => options with { World = _kindOf(seed), Protocol = _core };

    /// <summary>Returns the display name of a world.</summary>
    public static string NameOf(SimOptions options) =>
        options.World switch
        {
            WorldKind.Cas => "caspaxos core",
            WorldKind.Pbft => "pbft",
            WorldKind.Swim => "swim",
            WorldKind.Commit => options.Protocol,
            WorldKind.Convergent => "gossip",
            WorldKind.Tree => "tree",
            WorldKind.Served when options.Protocol == "raft" => "served",
            _ => options.Protocol + " " + KeywordOf(options.World),
        };

    /// <summary>Returns the name that file names and the <c>world</c> command of a scenario use.</summary>
    public static string KeywordOf(WorldKind kind) => kind.ToString().ToLowerInvariant();

    /// <summary>Returns the command-line options that select a world.</summary>
    public static string FlagsOf(SimOptions options) =>
        options.World switch
        {
            WorldKind.Cas => "--protocol caspaxos",
            WorldKind.Pbft => "--protocol pbft",
            WorldKind.Swim => "--protocol swim",
            WorldKind.Commit => "--protocol " + options.Protocol,
            WorldKind.Convergent => "--protocol gossip",
            WorldKind.Scale => $"--protocol {options.Protocol} --world scale --members {options.Members} --partitions {options.Partitions}",
            _ => (options is { Protocol: "raft", World: not WorldKind.Core } ? "" : $"--protocol {options.Protocol} ")
                + "--world "
                + KeywordOf(options.World),
        };
}
