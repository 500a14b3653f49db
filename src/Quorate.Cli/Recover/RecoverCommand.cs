using System.CommandLine;
using System.Globalization;
using Quorate.Commands;
using Quorate.Hosting;
using Quorate.Recovery;
using Quorate.Runtime.Bootstrap;
using Quorate.Storage;
using Quorate.Storage.FileSystem;
using Quorate.Wire.Platform;

namespace Quorate.Cli.Recover;

/// <summary>Implements <c>quorate recover</c>, which recovers from the permanent loss of a quorum.</summary>
internal static class RecoverCommand
{
    public static Command Create()
    {
        var data = Flag.Optional<string?>("--data", "DIR", "Data directory of a surviving member, which must be stopped");
        var also = Flag.Optional<string[]>(
            "--also",
            "DIR",
            "Data directory of another surviving member; each partition uses the most recent copy. May be repeated"
        );
        var empty = Flag.Switch("--begin-empty", "If no copy of a partition survives, restart that partition empty");
        var storage = Flag.Optional<string?>("--storage", "disk|mapped", "Storage level to recover, if DIR contains both");
        var damage = Flag.Switch("--accept-damage", "Continue even if the log is damaged; all entries after the damage are lost");
        var above = AboveOption();
        var high = HighTokenOption();
        var group = Flag.Optional<string?>(
            "--group",
            "NAME",
            "Recover only this group's partitions that have lost their quorum; the other members keep running"
        );
        var partition = Flag.Optional<int[]>("--partition", "N", "With --data and --group, recover only this partition. May be repeated");
        var yes = Flag.Switch("--yes", "Do not ask for confirmation");
        var command = new Command(
            "recover",
            "Recover from the permanent loss of a quorum, or from a copied data directory. Creates a "
                + "new cluster from the data of a stopped member (--data), or at running instances (--join). "
                + "Shows what it found before asking for confirmation, and keeps the old data."
        )
        {
            data,
            also,
            empty,
            storage,
            damage,
            above,
            high,
            group,
            partition,
            yes,
        };
        var instances = new InstanceRecoveryOptions(command);
        command.SetAction(parsed =>
        {
            if (parsed.GetValue(storage) is { } level)
                CommandException.ThrowIfNotAllowed(["disk", "mapped"], "--storage", level);
            long token = parsed.GetValue(above);
            CheckAbove(token, parsed.GetValue(high));
            if (parsed.GetValue(data) is null)
            {
                RefuseAny(parsed, [also, storage, partition], "needs --data");
                return instances.Run(
                    parsed,
                    new(default, token, 0, parsed.GetValue(damage), parsed.GetValue(empty)),
                    parsed.GetValue(group),
                    parsed.GetValue(yes)
                );
            }
            RefuseAny(parsed, instances.All, "applies to running instances, and cannot be used with --data");
            var request = new DirectoryRequest(
                Path.GetFullPath(parsed.GetValue(data)!),
                [.. parsed.GetValue(also)!.Select(Path.GetFullPath)],
                parsed.GetValue(storage) is { } named ? Enum.Parse<StorageLevel>(named, ignoreCase: true) : null,
                parsed.GetValue(damage),
                parsed.GetValue(empty),
                parsed.GetValue(yes),
                token,
                parsed.GetValue(group),
                parsed.GetValue(partition)!
            );
            try
            {
                return Run(request);
            }
            catch (Exception no) when (no is StorageRefusal or DiskException or QuorateConfigurationException)
            {
                throw new CommandException(no.Message.ReplaceLineEndings(" "));
            }
        });
        return command;
    }

    internal static Option<long> AboveOption() =>
        Flag.Optional<long>(
            "--above",
            "TOKEN",
            "Highest fencing token, version or generated ID in use; new values in every group will be greater"
        );

    internal static Option<bool> HighTokenOption() =>
        Flag.Switch("--accept-high-token", "Allow an --above value of 2^61 or more; use only if the cluster has issued such a token");

    /// <summary>Keeps an estimate from using up the range of tokens, so that a later recovery can still name the real ones.</summary>
    internal static void CheckAbove(long token, bool acceptsHigh)
    {
        if (token is < 0 or > RecoveryEpochs.LargestToken)
            throw new CommandException(
                $"--above {token}: the value must be from 0 to {RecoveryEpochs.LargestToken}. Pass the highest "
                    + "token in use, not the highest possible one: skipped tokens can never be used again"
            );
        if (token > RecoveryEpochs.LargestEstimate && !acceptsHigh)
            throw new CommandException(
                $"--above {token}: a value of 2^61 or more leaves few tokens for later recoveries. Pass the "
                    + "highest token in use. If the cluster really issued this token, add --accept-high-token"
            );
    }

    private sealed record DirectoryRequest(
        string Data,
        string[] Also,
        StorageLevel? Level,
        bool AcceptsDamage,
        bool BeginsEmpty,
        bool Yes,
        long Above,
        string? Group,
        int[] Partitions
    );

    private static int Run(DirectoryRequest request)
    {
        if (request.Group is null && request.Partitions.Length > 0)
            throw new CommandException("--partition needs --group");
        if (request.Group is not null && (request.Also.Length > 0 || request.BeginsEmpty))
            throw new CommandException("--also and --begin-empty apply only to a new cluster, and cannot be used with --group");
        using var wakeup = new AutoResetEvent(false);
        using var disk = new FileDisk(() => wakeup.Set());
        foreach (string directory in request.Also.Prepend(request.Data))
            UnfinishedMarker.OfRestore(directory).ThrowIfSet();
        var options = SegmentSize.KeepStored(Survivor.Find(disk, request.Data, request.Level));
        using var held = MemberStore.Hold(disk, options);
        var marker = UnfinishedMarker.OfRecovery(request.Data);
        try
        {
            // An interrupted recovery of partitions needs no marker: they still have no quorum, and the status says so.
            if (request is { Yes: true, Group: null })
                marker.Set(disk);
            return Recover(request, options, marker, disk, wakeup);
        }
        catch
        {
            marker.Undo(disk);
            throw;
        }
    }

    private static int Recover(
        DirectoryRequest request,
        StorageOptions options,
        UnfinishedMarker marker,
        FileDisk disk,
        AutoResetEvent wakeup
    )
    {
        var notes = new WarningLog();
        using var survivors = new SurvivorSet(disk, notes);
        var survivor = survivors.Read(options);
        foreach (string directory in request.Also)
            Merge(survivor, survivors.LockAndRead(Survivor.Find(disk, directory, null)));
        Console.WriteLine(RecoverText.Found(survivor));
        string groups = request.Group is null ? GroupsText.Found(survivor.Groups!) : "";
        if (groups.Length > 0)
            Console.WriteLine(groups);
        if (survivor.Damage.Count > 0 && !request.AcceptsDamage)
            throw new CommandException(
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"{survivor.Damage[0]}. Nothing was changed. Try the directory of another member, or pass --accept-damage to discard "
                        + $"the {survivor.DiscardedEntries:#,0} entries from the damage onward"
                )
            );
        if (request.Group is not null)
            return RecoverPartitions(request, survivor, disk, wakeup);
        if (!request.BeginsEmpty && GroupsText.Missing(survivor.Groups!) is { Length: > 0 } missing)
            throw new CommandException(missing);
        Console.WriteLine(RecoverText.Consequences(survivor, request.Above));
        if (request.Also.Length == 0 && !survivor.IsOnlyVoter)
            Console.WriteLine(RecoverText.OtherSurvivors);
        if (!request.Yes)
        {
            UserConfirmation.Require("", "nothing was changed");
            marker.Set(disk);
        }
        using var cluster = new NewCluster(survivor, disk, new SystemSeed(), notes, request.Above);
        while (!cluster.Poll(BootClock.Now()))
            wakeup.WaitOne(10);
        marker.Clear(disk);
        Console.WriteLine(RecoverText.Done(survivor, cluster, JoinDirectory.Exists(disk, options)));
        return 0;
    }

    private static int RecoverPartitions(DirectoryRequest request, Survivor survivor, FileDisk disk, AutoResetEvent wakeup)
    {
        var partitions = PartitionChoice.Of(survivor, request.Group!, request.Partitions);
        Console.WriteLine(PartitionChoice.Consequences);
        if (!request.Yes)
            UserConfirmation.Require("", "nothing was changed");
        using var recovered = new RecoveredPartitions(survivor, partitions, request.Above, disk, new SystemSeed(), new WarningLog());
        while (!recovered.Poll(BootClock.Now()))
            wakeup.WaitOne(10);
        Console.WriteLine($"Done. Start member {survivor.Self.Value} as usual; the other members keep their data directories.");
        Console.WriteLine(RecoverText.AfterPartitions(request.Above));
        return 0;
    }

    private static void Merge(Survivor survivor, Survivor other)
    {
        string directory = other.Storage.DataDirectory;
        if (other.ClusterId != survivor.ClusterId)
            throw new CommandException($"--also {directory} belongs to a different cluster than {survivor.Storage.DataDirectory}");
        if (!survivor.Merge(other))
            Console.Error.WriteLine(
                $"history conflict: member {other.Self.Value} has applied other writes than member {survivor.Self.Value}, so "
                    + $"{PrintableText.Line(directory)} is used only for partitions that have no other copy. "
                    + "To keep its history instead, pass it as --data"
            );
    }

    private static void RefuseAny(ParseResult parsed, Option[] options, string reason)
    {
        if (Array.Find(options, option => parsed.GetResult(option) is { Implicit: false }) is { } given)
            throw new CommandException($"{given.Name} {reason}");
    }
}
