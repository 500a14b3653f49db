using System.Diagnostics;
using Xunit.Abstractions;

namespace Quorate.Interop.Tests.BadInput;

/// <summary>One group fills the disk of one member (partitions.md §5). The others have room, so every group goes on.</summary>
public sealed class FullMemberTests(ITestOutputHelper output)
{
    private const int Large = 400_000;

    [NeedsFact(Needs.Root)]
    public async Task A_member_without_room_hands_its_partitions_over_and_catches_up_when_it_has_some()
    {
        using var disk = TinyDisk.Mount(400);
        using var all = ProcessCluster.Create(3, new ClusterOptions { Settings = ["segmentBytes=25165824", "groups=films=1,shop=3"] });
        var (well, full) = (all[0], all[2]);
        full.Data = Path.Combine(disk.Path, "data");
        foreach (var m in all.Members)
            m.Start();
        all.WaitUntilAllServe();
        using var http = new HttpClient { Timeout = TimeSpan.FromSeconds(60) };
        await UntilAsync("it leads", IsWellAsync);
        string ballast = disk.Fill(leave: 1 << 20);

        int written = 0;
        var longest = TimeSpan.Zero;
        await UntilAsync("its disk is full", async () =>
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
        output.WriteLine($"the longest of {written} writes of the group beside took {longest.TotalMilliseconds:0} ms");

        File.Delete(ballast);
        await UntilAsync("it leads again", IsWellAsync);
        well.Kill();
        for (int i = 0; i < written; i++)
            Assert.Equal($"\"v{i}\"", await http.GetStringAsync(UriOf(full, "shop", "map" + i)));

        async Task<bool> IsWellAsync() => await CountAsync("leader", full.Id) > 0 && await CountAsync("serving", 1) == 4;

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
                using var answer = await http.PutAsync(UriOf(well, group, name), new StringContent('"' + text + '"'));
                return answer.IsSuccessStatusCode; // refused while its leader has no room
            });

        async Task<int> CountAsync(string what, int value)
        {
            string metrics = await http.GetStringAsync(new Uri($"http://127.0.0.1:{full.HttpPort}/metrics"));
            return metrics
                .Split('\n')
                .Count(l =>
                    l.StartsWith($"quorate_partition_{what}{{", StringComparison.Ordinal)
                    && l.EndsWith($" {value}", StringComparison.Ordinal)
                );
        }

        async Task UntilAsync(string what, Func<Task<bool>> isSo)
        {
            for (var end = DateTime.UtcNow.AddSeconds(90); !await isSo(); await Task.Delay(5))
                Assert.True(DateTime.UtcNow < end, $"it never came to that: {what}\n{all.Output()}");
        }
    }

    private static Uri UriOf(ClusterMember at, string group, string name) =>
        new($"http://127.0.0.1:{at.HttpPort}/api/maps/{name}/bolts?group={group}");
}
