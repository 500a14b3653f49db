using System.Diagnostics;
using Xunit.Abstractions;

namespace Quorate.Interop.Tests.BadInput;

/// <summary>
/// Fills the disk of one member with the data of one group (partitions.md §5). The other members have space, so every group keeps working.
/// </summary>
public sealed class FullMemberTests(ITestOutputHelper output)
{
    private const int Large = 400_000;

    [NeedsFact(Needs.Root)]
    public async Task A_member_with_a_full_disk_transfers_its_partitions_and_catches_up_when_space_is_freed()
    {
        using var disk = TinyDisk.Mount(400);
        using var all = ProcessCluster.Create(3, new ClusterOptions { Settings = ["groups=films=1,shop=3"] });
        var (healthy, full) = (all[0], all[2]);
        full.Data = Path.Combine(disk.Path, "data");
        all.StartAll();
        using var http = new HttpClient { Timeout = TimeSpan.FromSeconds(60) };
        await UntilAsync("member 3 leads a partition", IsHealthyAsync);
        string ballast = disk.Fill(leave: 1 << 20);

        int written = 0;
        var longest = TimeSpan.Zero;
        await UntilAsync("the disk of member 3 is full", async () =>
        {
            await PutAsync("films", "reel" + written, new string('x', Large));
            await WriteBesideAsync();
            return full.Process.Output.Contains("the disk of this member is full", StringComparison.Ordinal);
        });
        await UntilAsync("the others lead", async () =>
        {
            await WriteBesideAsync();
            return await CountAsync("leader", full.Id) == 0;
        });
        output.WriteLine($"the longest of {written} writes to the other group took {longest.TotalMilliseconds:0} ms");

        File.Delete(ballast);
        await UntilAsync("member 3 leads a partition again", IsHealthyAsync);
        healthy.Kill();
        for (int i = 0; i < written; i++)
            Assert.Equal($"\"v{i}\"", await http.GetStringAsync(UriOf(full, "shop", "map" + i)));

        async Task<bool> IsHealthyAsync() => await CountAsync("leader", full.Id) > 0 && await CountAsync("serving", 1) == 4;

        async Task WriteBesideAsync()
        {
            long began = Stopwatch.GetTimestamp();
            await PutAsync("shop", "map" + written, "v" + written);
            written++;
            if (Stopwatch.GetElapsedTime(began) is var took && took > longest)
                longest = took;
        }

        async Task PutAsync(string group, string name, string text) => await UntilAsync($"{name} is written", async () =>
            {
                using var answer = await http.PutAsync(UriOf(healthy, group, name), new StringContent('"' + text + '"'));
                return answer.IsSuccessStatusCode; // refused while the leader's disk is full
            });

        async Task<int> CountAsync(string what, int value)
        {
            string metrics = await http.GetStringAsync(new Uri($"http://{full.HttpAddress}/metrics"));
            return metrics
                .Split('\n')
                .Count(l =>
                    l.StartsWith($"quorate_partition_{what}{{", StringComparison.Ordinal)
                    && l.EndsWith($" {value}", StringComparison.Ordinal)
                );
        }

        Task UntilAsync(string what, Func<Task<bool>> condition) => all.WaitUntilAsync(condition, what, 90);
    }

    private static Uri UriOf(ClusterMember at, string group, string name) =>
        new($"http://{at.HttpAddress}/api/maps/{name}/bolts?group={group}");
}
