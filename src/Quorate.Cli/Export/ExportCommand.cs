using System.CommandLine;
using Quorate.Cli.Data;
using Quorate.Client;
using Quorate.Commands;
using Quorate.Wire;

namespace Quorate.Cli.Export;

/// <summary>Implements <c>quorate export</c> (docs/run/export.md).</summary>
internal sealed class ExportCommand
{
    private readonly Argument<string?> _file = new("FILE")
    {
        Description = "File to write, or - for standard output",
        Arity = ArgumentArity.ZeroOrOne,
    };

    private readonly Command _command = new("export", "Write data to a JSON Lines file, or to a ZooKeeper data directory");
    private readonly DataSelection _source;
    private readonly ClientCommandOptions _client;

    private ExportCommand()
    {
        _command.Arguments.Add(_file);
        _source = new(_command, "Map to export", "Group to export, or the group of the map", "ZooKeeper subtree to export");
        _client = new(_command);
        var directory = new DirectoryExport(_command, _client);
        _command.SetAction(parsed =>
            Interrupt.Run(interrupted =>
                directory.IsRequested(parsed, parsed.GetValue(_file))
                    ? directory.RunAsync(parsed, interrupted)
                    : RunAsync(parsed, interrupted)
            )
        );
    }

    public static Command Create() => new ExportCommand()._command;

    private async Task<int> RunAsync(ParseResult parsed, CancellationToken interrupted)
    {
        string name = parsed.GetValue(_file)
            ?? throw new CommandException("specify FILE, or --zookeeper-dir DIR (see: quorate export --help)");
        if (_source.Of(parsed) is (null, null, null))
            throw new CommandException("specify what to export: --map NAME, --group NAME or --path PATH");
        if (name.Length == 0)
            throw new CommandException("FILE: must be the name of a file, or - for standard output");
        return await OutputFile.WriteAsync(name, writeThrough: false, file => ExportAsync(parsed, file, interrupted), interrupted);
    }

    private Task<int> ExportAsync(ParseResult parsed, OutputFile file, CancellationToken interrupted) =>
        _client.RunAsync(parsed, async client =>
        {
            var (entries, skipped) = await Task.Run(() => WriteAsync(parsed, (ConnectedClient)client, file)).WaitAsync(interrupted);
            file.Commit();
            await file.Summary.WriteLineAsync(
                _client.IsJson(parsed)
                    ? $$"""{"entries":{{entries}},"skipped":{{skipped}}}"""
                    : $"exported {entries} {(entries == 1 ? "entry" : "entries")}{(skipped > 0 ? $", skipped {skipped}" : "")}"
            );
            return 0;
        });

    private async Task<(long Entries, long Skipped)> WriteAsync(ParseResult parsed, ConnectedClient client, OutputFile output)
    {
        var (map, group, path) = _source.Of(parsed);
        group ??= GroupRow.DefaultName;
        using var file = new ExportWriter(output.Stream, output.Notes, path is null ? "group" : "path", path ?? group);
        if (path is not null)
        {
            await using var session = _source.CreateSession(parsed, client);
            await new SubtreeExport(session, file).RunAsync(path);
        }
        else
        {
            var export = new GroupExport(await GroupData.OpenAsync(client, group), file);
            await (map is null ? export.ExportAllAsync() : export.ExportMapAsync(map));
        }
        file.Complete();
        return (file.Entries, file.Skipped);
    }
}
