using System.CommandLine;
using Quorate.Cli.Data;
using Quorate.Client;
using Quorate.Commands;

namespace Quorate.Cli.Export;

/// <summary>Implements <c>quorate export</c> (docs/run/export.md).</summary>
internal sealed class ExportCommand
{
    private static readonly string[] s_usedWithBackup = ["--backup", "--map", "--name", "--group", "--path", "--all", "--json"];

    private readonly Argument<string?> _file = new("FILE")
    {
        Description = "File to write, or - for standard output",
        Arity = ArgumentArity.ZeroOrOne,
    };

    private readonly Option<string[]> _names = Flag.Repeated(
        "--name",
        "NAME",
        "State machine or primitive of any kind to export; can be repeated"
    );

    private readonly Option<string?> _backup = Flag.Optional<string?>(
        "--backup",
        "FILE",
        "Read this backup instead of a running cluster, or - for standard input"
    );

    private readonly Option<string?> _all = Flag.Optional<string?>(
        "--all",
        "DIR",
        "With --backup and instead of FILE, write every group and the znodes as files in this new directory"
    );

    private readonly Command _command = new("export", "Write data to a JSON Lines file, or to a ZooKeeper data directory");
    private readonly DataSelection _source;
    private readonly ClientCommandOptions _client;

    private ExportCommand()
    {
        _command.Arguments.Add(_file);
        _source = new(_command, "Map to export", "Group to export, or the group of the map or the names", "ZooKeeper subtree to export");
        foreach (var option in new Option[] { _names, _backup, _all })
            _command.Options.Add(option);
        _client = new(_command);
        var directory = new DirectoryExport(_command, _client, _backup);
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
        string? backup = parsed.GetValue(_backup);
        if (backup is not null && DirectoryExport.Given(parsed).Except(s_usedWithBackup).FirstOrDefault() is { } unused)
            throw new CommandException($"--backup needs no cluster, and cannot be combined with {unused}");
        if (parsed.GetValue(_all) is { } directory)
        {
            if (backup is null || directory.Length == 0 || parsed.GetValue(_file) is not null || ScopeOf(parsed) is not null)
                throw new CommandException("--all DIR needs --backup, and cannot be combined with FILE, --map, --name, --group or --path");
            return Report(parsed, await new BackupExport(backup).WriteAllAsync(directory, interrupted), Console.Out);
        }
        string name = parsed.GetValue(_file)
            ?? throw new CommandException("specify FILE, or --zookeeper-dir DIR (see: quorate export --help)");
        var scope = ScopeOf(parsed)
            ?? throw new CommandException(
                "specify what to export: --map NAME, --group NAME or --path PATH; or --name NAME for a primitive of any kind"
                    + (backup is null ? "" : ". For all data, replace FILE with --all DIR")
            );
        if (name.Length == 0)
            throw new CommandException("FILE: must be the name of a file, or - for standard output");
        return await OutputFile.WriteAsync(
            name,
            writeThrough: false,
            file => backup is null ? FromClusterAsync(file) : FromBackupAsync(file),
            interrupted
        );

        Task<int> FromClusterAsync(OutputFile file) => _client.RunAsync(parsed, client => CommitAsync(file, async () =>
                {
                    await using var session = _source.CreateSession(parsed, (ConnectedClient)client);
                    return await scope.WriteAsync(new ClusterSource((ConnectedClient)client, session), file.Stream, file.Notes);
                }));

        Task<int> FromBackupAsync(OutputFile file) =>
            IsSameFile(name, backup)
                ? throw new CommandException($"FILE: {name} is the backup, which the export would replace. Name another file")
                : CommitAsync(file, () => new BackupExport(backup).WriteAsync(scope, file));

        async Task<int> CommitAsync(OutputFile file, Func<Task<ExportCounts>> write)
        {
            var counts = await Task.Run(write).WaitAsync(interrupted);
            file.Commit();
            return Report(parsed, counts, file.Summary);
        }
    }

    private static bool IsSameFile(string output, string input) =>
        File.Exists(output)
        && File.Exists(input)
        && FileTarget.Of(output) is { Kind: FileKind.Regular } file
        && file == FileTarget.Of(input);

    /// <summary>Returns null if the command line chooses no data.</summary>
    private ExportScope? ScopeOf(ParseResult parsed)
    {
        var (map, group, path) = _source.Of(parsed);
        string[] names = parsed.GetValue(_names) ?? [];
        if (names.Length > 0 && (map ?? path) is not null)
            throw new CommandException("--name cannot be combined with --map or --path");
        if ((map ?? group ?? path) is null && names.Length == 0)
            return null;
        var scope = new ExportScope
        {
            Map = map,
            Path = path,
            Names = names,
        };
        return group is null ? scope : scope with { Group = group };
    }

    private int Report(ParseResult parsed, ExportCounts counts, TextWriter summary)
    {
        var (entries, skipped) = counts;
        summary.WriteLine(
            _client.IsJson(parsed)
                ? $$"""{"entries":{{entries}},"skipped":{{skipped}}}"""
                : $"exported {entries} {(entries == 1 ? "entry" : "entries")}{(skipped > 0 ? $", skipped {skipped}" : "")}"
        );
        return 0;
    }
}
