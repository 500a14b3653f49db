using System.Text.Json;

namespace Quorate.Interop.Tests.BadInput;

/// <summary>
/// One bad partition hurts nobody else (partitions.md §5), on real processes: one that has too much to do, one without a quorum, one that
/// lost its last whole replica, and one whose rules are broken. The group beside writes through all of it, and everybody is told the truth.
/// </summary>
public sealed class BadPartitionsTests : IDisposable
{
    private const int Large = 400_000;
    private const string Needle = "needle-";

    private readonly HttpClient _http = new() { Timeout = TimeSpan.FromSeconds(60) };
    private readonly ProcessCluster _all = ProcessCluster.Create(
        3,
        new ClusterOptions
        {
            TickTime = 500,
            ElectionTimeoutMs = null,
            Settings =
            [
                "segmentBytes=25165824",
                "maxSessionTimeout=2000",
                "groups=shop=3:replicas=1,beside=2,cache=1:primary-backup:replicas=2",
            ],
        }
    );

    private ClusterMember _well = null!; // it holds no replica of cache, and runs all the time
    private int _written;

    public void Dispose()
    {
        _http.Dispose();
        _all.Dispose();
    }

    [Fact]
    public async Task Whatever_is_wrong_with_one_partition_is_named_and_the_group_beside_writes()
    {
        foreach (var m in _all.Members)
            m.Start();
        _all.WaitUntilAllServe();
        _well = _all[0];
        await UntilAsync("cache\",\"state\":\"serving", "beside\",\"state\":\"serving", "shop\",\"state\":\"serving");
        int[] holders = await HoldersOfCacheAsync();
        _well = _all.Members.Single(m => !holders.Contains(m.Id));
        var (first, second) = (_all[holders[0] - 1], _all[holders[1] - 1]);
        string[] shops = [.. Enumerable.Range(0, 12).Select(i => Needle + i)];
        foreach (string name in shops)
            await PutAsync("shop", name, name);
        await PutAsync("cache", "stock", "old");

        await FloodAsync(shops[0]);

        second.Kill(); // for the one replica that it has of shop there is no other; cache goes on with the first alone
        await PutAsync("cache", "stock", "new");
        await UntilAsync($" waits for member {second.Id}, which is unreachable: start it");
        await WriteBesideAsync();

        first.Kill();
        BreakRule(second.Data);
        second.Start();
        string promote = "quorate groups promote cache --partition ";
        await UntilAsync(
            $" waits for member {first.Id}, the only one with all committed data: start it",
            promote,
            $" waits for member {first.Id}, which is unreachable: start it",
            $" is closed at member {second.Id}: the invariant CommandReadable was violated"
        );
        await WriteBesideAsync();

        string trouble = await GroupsAsync();
        string[] words = trouble[trouble.IndexOf(promote, StringComparison.Ordinal)..].Split('"')[0].Split(';')[0].Split(' ');
        var (code, output, error) = TestedCommand.Run([.. words[1..], "--yes", "--servers", _all.Servers]);
        Assert.True(code == 0, output + error);
        Assert.Equal("\"old\"", await _http.GetStringAsync(UriOf("cache", "stock")));
        await PutAsync("cache", "stock", "newest");
        await WriteBesideAsync();
    }

    /// <summary>One partition has large writes to do all the time, while the others write.</summary>
    private async Task FloodAsync(string name)
    {
        using var over = new CancellationTokenSource();
        string large = new('x', Large);
        int done = 0;
        async Task WriteAsync()
        {
            for (; !over.IsCancellationRequested; Interlocked.Increment(ref done))
                await PutAsync("shop", name, large);
        }
        Task[] flood = [WriteAsync(), WriteAsync(), WriteAsync(), WriteAsync()];
        while (Volatile.Read(ref done) < flood.Length)
            await WriteBesideAsync();
        await over.CancelAsync();
        await Task.WhenAll(flood);
        await PutAsync("shop", name, name);
    }

    private async Task WriteBesideAsync()
    {
        for (int i = 0; i < 8; i++)
            await PutAsync("beside", "map" + i, "v" + _written++);
    }

    private async Task PutAsync(string group, string name, string text)
    {
        using var answer = await _http.PutAsync(UriOf(group, name), new StringContent('"' + text + '"'));
        Assert.True(answer.IsSuccessStatusCode, $"{group}: {await answer.Content.ReadAsStringAsync()}\n{_all.Output()}");
    }

    private Uri UriOf(string group, string name) => new($"http://127.0.0.1:{_well.HttpPort}/api/maps/{name}/bolts?group={group}");

    /// <summary>While the cluster has no leader, why it cannot be said.</summary>
    private async Task<string> GroupsAsync()
    {
        using var answer = await _http.GetAsync(new Uri($"http://127.0.0.1:{_well.HttpPort}/api/groups"));
        return await answer.Content.ReadAsStringAsync();
    }

    private async Task<int[]> HoldersOfCacheAsync()
    {
        using var groups = JsonDocument.Parse(await GroupsAsync());
        var cache = groups.RootElement.GetProperty("groups").EnumerateArray().Single(g => g.GetProperty("name").GetString() == "cache");
        return [.. cache.GetProperty("members").EnumerateArray().Select(static m => m.GetInt32())];
    }

    private async Task UntilAsync(params string[] said)
    {
        string groups = "";
        for (var end = DateTime.UtcNow.AddSeconds(30); !said.All(s => groups.Contains(s, StringComparison.Ordinal)); await Task.Delay(50))
        {
            Assert.True(DateTime.UtcNow < end, $"nobody says {string.Join(" and ", said)}: {groups}\n{_all.Output()}");
            groups = await GroupsAsync();
        }
    }

    /// <summary>A record that this member alone has becomes another command, and no checksum sees it.</summary>
    private static void BreakRule(string data)
    {
        foreach (var (file, offset) in DataDirectoryTests.Find(data, Needle))
            if (JournalRecord.TryChangeUnseen(file, offset))
                return;
        Assert.Fail("this member has no record of the group");
    }
}
