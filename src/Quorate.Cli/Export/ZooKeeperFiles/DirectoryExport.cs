using System.CommandLine;
using Quorate.Cli.Data;
using Quorate.Cli.Recover;
using Quorate.Cli.ZooCfg;
using Quorate.Client;
using Quorate.Commands;
using Quorate.Migration.Export;
using Quorate.Storage;
using Quorate.Storage.FileSystem;

namespace Quorate.Cli.Export;

/// <summary>Implements <c>quorate export --zookeeper-dir</c> (docs/run/export.md).</summary>
internal sealed class DirectoryExport
{
    private static readonly string[] s_sources = ["--data", "--backup", "--servers"];
    private static readonly string[] s_settings = ["--zoo-cfg", "--config", "--set"];
    private static readonly string[] s_subsets = ["--map", "--group", "--path", "--auth", "--name", "--all"];

    private readonly Option<string?> _directory = Flag.Optional<string?>(
        "--zookeeper-dir",
        "DIR",
        "Instead of FILE, write the whole tree and its sessions as a data directory that ZooKeeper starts from"
    );
    private readonly Option<string?> _data = Flag.Optional<string?>(
        "--data",
        "DIR",
        "With --zookeeper-dir, read this directory of a stopped member; default with --zoo-cfg: the one that `serve` uses"
    );
    private readonly Option<string?> _storage = Flag.Optional<string?>(
        "--storage",
        "disk|mapped",
        "Storage level to read, if the member's directory contains both"
    );
    private readonly Option<bool> _noDigest = Flag.Switch(
        "--no-digest",
        "With --zookeeper-dir, write the snapshot for a ZooKeeper that has digest.enabled=false"
    );
    private readonly Option<string?> _backup;
    private readonly ZooCfgOptions _zooCfg;
    private readonly ClientCommandOptions _client;
    private readonly string[] _ownOptions;

    public DirectoryExport(Command command, ClientCommandOptions client, Option<string?> backup)
    {
        Option[] options = [_directory, _data, _storage, _noDigest];
        foreach (var option in options)
            command.Options.Add(option);
        _zooCfg = new ZooCfgOptions(command);
        (_client, _backup) = (client, backup);
        _ownOptions = [.. options.Select(static option => option.Name), .. s_settings];
    }

    /// <summary>Returns whether the command line asks for this kind of export. Refuses a mix of the options of both kinds.</summary>
    public bool IsRequested(ParseResult parsed, string? file)
    {
        if (Given(parsed, _ownOptions) is not [var first, ..])
            return false;
        if (parsed.GetValue(_directory) is null or "")
            throw new CommandException($"{first}: specify the target as --zookeeper-dir DIR");
        if (parsed.GetValue(_data) is "")
            throw new CommandException("--data: specify the directory of a stopped member");
        if ((file ?? Given(parsed, s_subsets).FirstOrDefault()) is { } other)
            throw new CommandException($"--zookeeper-dir exports the whole tree to a directory, and cannot be combined with '{other}'");
        if (Given(parsed, s_sources) is [var one, var two, ..])
            throw new CommandException($"{one} cannot be combined with {two}");
        if (parsed.GetValue(_storage) is { } level)
            CommandException.ThrowIfNotAllowed(["disk", "mapped"], "--storage", level);
        return true;
    }

    public async Task<int> RunAsync(ParseResult parsed, CancellationToken interrupted)
    {
        var (options, zoo, problems) = _zooCfg.Load(parsed, []);
        bool hasDigest = !parsed.GetValue(_noDigest) && zoo?["digest.enabled"] is null or { IsTrue: true };
        // Once the directories are known, a setting that only `serve` refuses must not prevent the export.
        if (_zooCfg.IsGiven(parsed) && options.Compatibility.DataDir is "" && problems.Count > 0)
            throw new CommandException(problems[0]);
        var directory = new ExportDirectory(Path.GetFullPath(parsed.GetValue(_directory)!));
        try
        {
            directory.Check(options.Compatibility.DataLogDir);
            var source = await Task.Run(() => ReadAsync(parsed, options, interrupted), interrupted).WaitAsync(interrupted);
            var tree = new TreeExport(source.Machine.Tree, new ExportedSessions(source.Sessions));
            var report = new DirectoryExportReport(source, tree, options.Compatibility, directory.Folder)
            {
                HasExtendedTypes = zoo?["extendedTypesEnabled"] is { IsTrue: true },
                ProvidedSchemes = zoo is null ? [] : AccessKeys.ProvidedSchemes(zoo),
            };
            directory.Write(source.Position, report.ServerId, file => tree.Write(file, source.Position.Zxid, hasDigest, interrupted));
            report.Show(_client.IsJson(parsed));
            return 0;
        }
        catch (Exception refusal) when (refusal is StorageRefusal or InvalidDataException)
        {
            throw new CommandException($"nothing was exported: {refusal.Message.ReplaceLineEndings(" ")}");
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or DiskException)
        {
            throw new CommandException(
                $"cannot export to {directory.Folder}: {failure.Message.TrimEnd('.')}. Check the free disk space "
                    + "and the permissions, and repeat the export before you start ZooKeeper",
                1
            );
        }
    }

    /// <summary>Gets the names of the options on the command line.</summary>
    public static IEnumerable<string> Given(ParseResult parsed) =>
        parsed
            .CommandResult.Command.Options.Where(option => parsed.GetResult(option) is { Implicit: false })
            .Select(static option => option.Name);

    private static string[] Given(ParseResult parsed, string[] names) => [.. Given(parsed).Intersect(names)];

    private async Task<ExportSource> ReadAsync(ParseResult parsed, QuorateOptions options, CancellationToken interrupted)
    {
        if (parsed.GetValue(_backup) is { } file)
        {
            await using var input = BackupInput.Open(file);
            return ExportSource.ReadBackup(input);
        }
        bool hasSettings = options.Compatibility.DataDir.Length > 0 || _zooCfg.IsGiven(parsed);
        if ((parsed.GetValue(_data) ?? (hasSettings && Given(parsed, s_sources) is [] ? options.Data : null)) is { } data)
        {
            using var disk = new FileDisk(static () => { });
            return ExportSource.ReadMember(
                disk,
                Path.GetFullPath(data),
                parsed.GetValue(_storage) is { } level ? Enum.Parse<StorageLevel>(level, ignoreCase: true) : null
            );
        }
        await using var backup = InputFile.CreateTemporary("the cluster's data", Stream.Null);
        await _client.RunAsync(parsed, async client =>
        {
            await ((ConnectedClient)client).CopyAsync(backup, commit: null, progress: null, interrupted);
            return 0;
        });
        backup.Position = 0;
        return ExportSource.ReadBackup(backup);
    }
}
