using Quorate.Commands;
using Quorate.Runtime.Bootstrap;

namespace Quorate.Cli.Recover;

/// <summary>Chooses the partitions that `quorate recover --group` recovers, and explains the choice.</summary>
internal static class PartitionChoice
{
    public const string Consequences = """

        At first, this member will be the only voter of these partitions. The other members then copy its data and become voters again.
          - Writes that reached only the lost replicas cannot be recovered.
          - Sessions in these partitions end, and no client is accepted until the longest session timeout has passed.
          - Fencing tokens and versions continue far above the old ones.
          - Never start a lost member with its old data.
          - This cannot be undone. Copy the data directory first if you may need it.
        """;

    /// <summary>Prints a line for each partition, and returns those to recover. Throws <see cref="CommandException"/> if none is.</summary>
    /// <param name="numbers">The partitions that the operator named, or empty for all whose last copy is on this member.</param>
    public static IReadOnlyList<SurvivingPartition> Of(Survivor survivor, string name, int[] numbers)
    {
        var group = survivor.Groups!.Catalog.Groups.FirstOrDefault(g => g.Name == name)
            ?? throw new CommandException(
                $"--group {name}: the group is unknown to this member. To recover the default group, omit --group"
            );
        if (LostQuorum.Validate(group) is { } unfit)
            throw new CommandException($"--group {name}: {unfit}");
        var all = survivor.Groups.All.Where(p => p.Group.Name == name).ToList();
        if (numbers.Except(all.Select(static p => p.Row.Number)).ToList() is [var unknown, ..])
            throw new CommandException($"--partition {unknown}: group {name} has no such partition");
        var chosen = new List<SurvivingPartition>();
        foreach (var partition in all.Where(p => numbers.Length == 0 || numbers.Contains(p.Row.Number)))
        {
            string head = $"partition {partition.Row.Number} of {name}";
            string? reason = LostQuorum.Validate(survivor, partition)
                ?? (numbers.Length == 0 ? ValidateLastCopy(survivor, partition) : null);
            if (reason is not null && numbers.Length > 0)
                throw new CommandException($"{head} cannot be recovered: {reason}. Nothing was changed");
            if (reason is null)
                chosen.Add(partition);
            Console.WriteLine(
                reason is not null
                    ? $"{head} is left unchanged: {reason}"
                    : $"{head} has lost its quorum; last write here: {RecoverText.Time(partition.Copy!.Sessions.Table.LastWriteMillis)}"
            );
        }
        return chosen.Count > 0 ? chosen : throw new CommandException($"no partition of {name} can be recovered here. Nothing was changed");
    }

    private static string? ValidateLastCopy(Survivor survivor, SurvivingPartition partition) =>
        string.Join(", ", LostQuorum.OtherCopies(survivor, partition).Select(static id => id.Value)) is { Length: > 0 } others
            ? $"it has lost its quorum, but other members ({others}) have a copy too. Writes that exist only in those copies would be "
                + "lost. To recover from this member's copy anyway, select the partition with --partition"
            : null;
}
