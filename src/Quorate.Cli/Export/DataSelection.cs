using System.CommandLine;
using System.Text;
using Quorate.Client;
using Quorate.Commands;
using Quorate.Primitives;
using Quorate.Wire;

namespace Quorate.Cli.Export;

/// <summary>The options with which <c>export</c> names its source, and <c>load</c> its destination.</summary>
internal sealed class DataSelection
{
    private readonly Option<string?> _map;
    private readonly Option<string?> _group;
    private readonly Option<string?> _path;

    private readonly Option<string[]> _auth = Flag.Repeated(
        "--auth",
        "USER:PASSWORD",
        "ZooKeeper digest identity for the ACLs of a subtree; can be repeated"
    );

    /// <summary>Adds the options to a command, with the specified descriptions.</summary>
    public DataSelection(Command command, string map, string group, string path)
    {
        _map = Flag.Optional<string?>("--map", "NAME", map);
        command.Options.Add(_map);
        _group = Flag.Optional<string?>("--group", "NAME", group);
        command.Options.Add(_group);
        _path = Flag.Optional<string?>("--path", "PATH", path);
        command.Options.Add(_path);
        command.Options.Add(_auth);
    }

    public (string? Map, string? Group, string? Path) Of(ParseResult parsed)
    {
        var map = parsed.GetValue(_map);
        var group = parsed.GetValue(_group);
        var path = parsed.GetValue(_path);
        if (map is not null && !RowKeys.IsName(Encoding.UTF8.GetBytes(map)))
            throw new CommandException($"--map: a name must have 1 to {PrimitiveRequest.MaxNameBytes} bytes");
        if (path is null)
            return (map, group, null);
        if ((map ?? group) is not null)
            throw new CommandException("--path cannot be combined with --map or --group");
        if (path is [.., not '/', '/'])
            path = path[..^1];
        return Znode.IsPath(path) && !Znode.IsReserved(path)
            ? (null, null, path)
            : throw new CommandException($"--path: '{path}' is not allowed; it must be a path such as /app/config, outside /zookeeper");
    }

    /// <summary>Creates a session with the addresses and TLS options of a client. It connects when it is first used.</summary>
    public ZnodeSession CreateSession(ParseResult parsed, ConnectedClient client)
    {
        string[] credentials = parsed.GetValue(_auth) ?? [];
        return credentials.All(static one => one.Contains(':', StringComparison.Ordinal))
            ? new(client.Options, credentials)
            : throw new CommandException("--auth: must have the form USER:PASSWORD");
    }
}
