namespace Quorate.Report;

/// <summary>Lists the sections of the page, and measures them in order.</summary>
internal static class Sections
{
    /// <summary>Sections in the same entry share their clusters, and therefore the warm-up.</summary>
    private static readonly (string[] Names, Func<Run, Task> Measure)[] s_all =
    [
        (["zookeeper", "latency"], ZooKeeperSection.MeasureAsync),
        (["footprint"], FootprintSection.MeasureAsync),
        (["growth"], GrowthSection.MeasureAsync),
        (["stores"], StoresSection.MeasureAsync),
        (["failover"], FailoverSection.MeasureAsync),
        (["client"], CommandSections.ClientAsync),
        (["memory"], CommandSections.MemoryAsync),
        (["import"], CommandSections.ImportAsync),
        (["backup"], CommandSections.BackupAsync),
        (["groups"], CommandSections.GroupsAsync),
        (["members"], CommandSections.MembersAsync),
        (["messages"], CommandSections.MessagesAsync),
        (["recorder"], RecorderSection.MeasureAsync),
    ];

    public static string[] Names => [.. s_all.SelectMany(static section => section.Names)];

    public static async Task MeasureAsync(Run run)
    {
        Machine.CheckPrograms(run);
        await Machine.DescribeAsync(run);
        foreach (var (names, measure) in s_all)
        {
            string selected = string.Join(',', names.Intersect(run.Selected));
            if (selected.Length == 0) continue;
            run.Log("measuring " + selected);
            try
            {
                await measure(run);
            }
            catch (Exception error)
            {
                run.Cancelled.ThrowIfCancellationRequested();
                string cause = error is CommandException or IOException ? error.Message : error.ToString();
                throw new CommandException($"section {selected} failed, so no page was written: {cause}", 1);
            }
        }
    }
}
