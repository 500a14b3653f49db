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
        if (protocol is not null && Array.IndexOf(Protocols, protocol) < 0) throw new CommandException($"--protocol: '{protocol}' is not allowed; it must be {string.Join(" or ", Protocols)}");
        if (world is not null && Array.IndexOf(Names, world) < 0) throw new CommandException($"--world: '{world}' is not allowed; it must be {string.Join(" or ", Names)}");
        if (protocol == "caspaxos" && world is not (null or "core"))
            throw new CommandException("--protocol: 'caspaxos' supports only the core world");
        if (protocol == "pbft" && world is not (null or "served" or "typed" or "queues" or "busy"))
            throw new CommandException("--protocol: 'pbft' has a world of its own; omit --world, or use busy, served, typed or queues");
        if (protocol == "primary-backup" && world is not (null or "core" or "calm" or "busy"))
            throw new CommandException("--protocol: 'primary-backup' has no served worlds yet; omit --world, or use core, calm or busy");
        if (protocol is "2pc" or "3pc" or "3pc-cut" && world is not null)
            throw new CommandException($"--protocol: '{protocol}' has one world; omit --world");
        if (protocol is "swim" or "gossip" && world is not null)
            throw new CommandException($"--protocol: '{protocol}' has a world of its own; omit --world");
        if (protocol is not null && world == "tree")
            throw new CommandException("--world: 'tree' does not use a protocol; omit --protocol");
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
            (_, "rumours") => _ => WorldKind.Rumours,
            (_, "tree") => _ => WorldKind.Tree,
            (_, "calm") => _ => WorldKind.Calm,
            (_, "busy") => _ => WorldKind.Busy,
            (null, "core") => seed => seed % 4 == 1 ? WorldKind.Cas : WorldKind.Core,
            (not null, "core") => _ => WorldKind.Core,
            (not null, _) => seed => seed % 4 == 3 ? WorldKind.Served : WorldKind.Core,
            _ => seed => (seed % 4) switch { 3 => WorldKind.Served, 1 => WorldKind.Cas, _ => WorldKind.Core },
        };
    }

    public static string[] Protocols { get; } =
        [
            "raft", "multi-paxos", "zab", "totem", "caspaxos", "pbft", "primary-backup", "2pc", "3pc", "3pc-cut", "swim", "gossip",
        ];

    public static string[] Names { get; } = ["core", "calm", "busy", "served", "typed", "queues", "groups", "rumours", "tree"];

    public SimOptions Of(ulong seed, SimOptions options) => options with { World = _kindOf(seed), Protocol = _core };

    /// <summary>In words.</summary>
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

    /// <summary>In a file's name, and as a scenario's <c>world</c> has it.</summary>
    public static string KeywordOf(WorldKind kind) => kind.ToString().ToLowerInvariant();

    /// <summary>The options that ask for it.</summary>
    public static string FlagsOf(SimOptions options) => options.World switch
    {
        WorldKind.Cas => "--protocol caspaxos",
        WorldKind.Pbft => "--protocol pbft",
        WorldKind.Swim => "--protocol swim",
        WorldKind.Commit => "--protocol " + options.Protocol,
        WorldKind.Convergent => "--protocol gossip",
        _ => (options is { Protocol: "raft", World: not WorldKind.Core } ? "" : $"--protocol {options.Protocol} ") + "--world " + KeywordOf(options.World),
    };
}
