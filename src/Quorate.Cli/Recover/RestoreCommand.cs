using System.CommandLine;
using Quorate.Backups;
using Quorate.Cli.Data;
using Quorate.Cli.ZooCfg;
using Quorate.Commands;
using Quorate.Runtime.Bootstrap;
using Quorate.Storage;
using Quorate.Wire;

namespace Quorate.Cli.Recover;

/// <summary>Implements <c>quorate restore</c>, which creates a new cluster from a backup file.</summary>
internal static class RestoreCommand
{
    private const int LongestLeaseSeconds = 24 * 60 * 60;

    public static Command Create()
    {
        var file = BackupInput.Argument();
        var data = Flag.Optional<string?>("--data", "DIR", "Data directory to create, missing or empty; required without a zoo.cfg");
        var id = Flag.Optional<string?>("--id", "N", "This member's ID, which must be the lowest in --members; default: 1");
        var members = Flag.Optional<string?>("--members", "ID=HOST:PORT,...", "Members of the new cluster; default: only this member");
        var above = RecoverCommand.AboveOption();
        var high = RecoverCommand.HighTokenOption();
        var lease = MaxLeaseOption();
        var raft = Flag.Switch("--as-raft", "Create a Raft cluster, whichever protocol the backup has; required for pbft");
        var empty = Flag.Switch("--begin-empty", "If a final backup lacks a partition, restart that partition empty");
        var json = Flag.Switch("--json", "Print the result as JSON");
        var command = new Command(
            "restore",
            "Create a new cluster from a backup file. Run it at one member only; the others start with "
                + "empty data directories. It reads the same environment variables as `quorate serve`."
        )
        {
            file,
            data,
            id,
            members,
            above,
            high,
            lease,
            raft,
            empty,
            json,
        };
        var sources = new ZooCfgOptions(command);
        command.SetAction(parsed =>
        {
            RecoverCommand.CheckAbove(parsed.GetValue(above), parsed.GetValue(high));
            var flags = new[] { data, id, members }
                .Where(flag => parsed.GetValue(flag) is not null)
                .Select(flag => new GivenSetting(flag.Name[2..], parsed.GetValue(flag)!, flag.Name));
            var settings = sources.Load(parsed, flags, unused: "clusterSecret"); // it may be exported for `serve`, and is not stored
            if (settings.Zoo is null && parsed.GetValue(data) is null)
                throw new CommandException("restore needs --data DIR or --zoo-cfg FILE");
            var restore = new ClusterRestore(settings.Valid())
            {
                Above = parsed.GetValue(above),
                MaxLeaseMillis = MaxLeaseMillis(parsed, lease),
                AsRaft = parsed.GetValue(raft),
                AcceptsMissingPartitions = parsed.GetValue(empty),
            };
            var (contents, cluster) = Run(restore, parsed.GetValue(file)!);
            if (parsed.GetValue(json))
                PrintJson(restore, contents, cluster);
            else
                Print(restore, contents, cluster);
            return 0;
        });
        return command;
    }

    internal static Option<int> MaxLeaseOption() =>
        Flag.Optional<int>(
            "--max-lease",
            "SECONDS",
            "Longest HTTP lease or session timeout of the old cluster; the new one refuses clients for at least this long"
        );

    internal static int MaxLeaseMillis(ParseResult parsed, Option<int> lease) => parsed.GetInRange(lease, 0, LongestLeaseSeconds) * 1000;

    private static (BackupContents, ulong) Run(ClusterRestore restore, string file)
    {
        try
        {
            restore.Validate(); // before a pipe is consumed
            return restore.Run(() => BackupInput.OpenSeekable(file));
        }
        catch (StorageRefusal refusal)
        {
            throw new CommandException(refusal.Message);
        }
        catch (InvalidDataException invalid)
        {
            throw new CommandException($"{InputFile.NameOf(file)}: {invalid.Message}", 1);
        }
        catch (Exception failure) when (failure is DiskException or IOException or UnauthorizedAccessException)
        {
            throw new CommandException(
                $"cannot restore into {restore.Target.Data}: "
                    + $"{failure.Message.ReplaceLineEndings(" ").TrimEnd('.')}. Fix the cause, and run the command again",
                1
            );
        }
    }

    private static void Print(ClusterRestore restore, BackupContents contents, ulong cluster)
    {
        Console.WriteLine(
            $"""
            Restored this backup as the new cluster {ClusterIds.Format(cluster)}:
            {BackupVerifyCommand.Describe(contents)}

            Keep the old data directories, which may have newer writes. Copy a disposable one before you stop its member.
            Make sure that no member of the old cluster is running.
            {StartText(restore, contents)}

              - Clients are refused until old locks have timed out: for maxSessionTimeout (40 s by default), or --max-lease if longer.
              - {RecoverText.LogPositions}
              - {RecoverText.Tokens(restore.Above)}
            """
        );
        if (contents.Groups.Any(static g => g.Storage == GroupRow.Memory))
            Console.WriteLine("  - Gossip and memory groups are loaded once. A restart loses them until another member has a copy.");
    }

    /// <summary>Describes how to start the new cluster. Without its settings, the command cannot know how the members find each other.</summary>
    private static string StartText(ClusterRestore restore, BackupContents contents)
    {
        var settings = restore.Settings;
        string? storage = settings.Storage == "disk" ? null : settings.Storage;
        string? protocol = restore.ProtocolFor(contents) == BootstrapRecord.Raft ? null : contents.Header.Protocol;
        string serve = SuggestedCommand.Of($"quorate serve --data {restore.Target.Data} --storage {storage}");
        if (settings.Join.Length == 0 && settings.Compatibility.DataDir.Length > 0)
            return $"""
                Then start member {settings.Id}:
                    quorate serve --zoo-cfg FILE --import
                Start any other members in the same way, after moving their quorate directories away.
                """;
        if (settings.Join.Length == 0 && settings.ParseMembers().Count > 1)
            return $"""
                Then start member {settings.Id} with this data directory, in your application or with:
                    {serve}
                Start the other members with EMPTY data directories:
                    {SuggestedCommand.Of(
                    $"quorate serve --id N --data DIR --members {settings.Members} --protocol {protocol} --storage {storage}"
                )}
                """;
        string usual = "Then start one instance with this data directory and its usual settings, and any others with EMPTY directories.";
        return settings.Join.Length > 0 ? usual : $"{usual}\nFor a single server, that is:\n    {serve}";
    }

    private static void PrintJson(ClusterRestore restore, BackupContents contents, ulong cluster) =>
        DataOutput.WriteLine(json =>
        {
            json.WriteString("cluster", ClusterIds.Format(cluster));
            json.WriteNumber("id", restore.Settings.Id);
            json.WriteString("data", restore.Target.Data);
            json.WriteStartObject("backup");
            BackupVerifyCommand.WriteJson(json, contents);
            json.WriteEndObject();
        });
}
