using System.Net;
using System.Text.Json;

namespace Quorate.Interop.Tests.BadInput;

/// <summary>
/// Checks that a faulty partition does not affect others (partitions.md §5). In turn, a partition is overloaded, loses its quorum, loses
/// its last complete replica, and violates an invariant. Another group accepts writes throughout, and the status reports each fault.
/// </summary>
public sealed class BadPartitionsTests : IDisposable
{
    private const int Large = 400_000;
    private const string Needle = "needle-";

    private readonly HttpClient _http = new() { Timeout = TimeSpan.FromSeconds(60) };
    private readonly ProcessCluster _all = ProcessCluster.Create(
        3,
        ShortSessions.Options with
        {
            Settings = ["groups=shop=3:replicas=1,beside=2,cache=1:primary-backup:replicas=2"],
        }
    );

    private ClusterMember _healthy = null!; // holds no replica of the group cache, and is never stopped
    private int _written;

    public void Dispose()
    {
        _http.Dispose();
        _all.Dispose();
    }

    [Fact]
    public async Task Each_fault_of_a_partition_is_reported_while_another_group_accepts_writes()
    {
        _all.StartAll();
        _healthy = _all[0];
        await UntilAsync("cache\",\"state\":\"serving", "beside\",\"state\":\"serving", "shop\",\"state\":\"serving");
        int[] holders = await HoldersOfCacheAsync();
        _healthy = _all.Members.Single(m => !holders.Contains(m.Id));
        var (first, second) = (_all[holders[0] - 1], _all[holders[1] - 1]);
        string[] shops = [.. Enumerable.Range(0, 12).Select(i => Needle + i)];
        foreach (string name in shops)
            await PutAsync("shop", name, name);
        await PutAsync("cache", "stock", "old");

        await FloodAsync(shops[0]);

        second.Kill(); // one partition of shop loses its only replica, and cache continues with one
        await PutAsync("cache", "stock", "new");
        await UntilAsync($" waits for member {second.Id}, which is unreachable: start it");
        await WriteBesideAsync();

        first.Kill();
        CorruptCommand(second.Data);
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
        await _all.WaitUntilAsync(CacheServesAsync, "the promoted backup serves");
        Assert.Equal("\"old\"", await _http.GetStringAsync(UriOf("cache", "stock")));
        await PutAsync("cache", "stock", "newest");
        await WriteBesideAsync();
    }

    /// <summary>Keeps one partition busy with large writes while another group is written.</summary>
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

    /// <summary>Returns false while the promoted backup waits for the sessions of the old primary to expire.</summary>
    private async Task<bool> CacheServesAsync()
    {
        using var response = await _http.GetAsync(UriOf("cache", "stock"));
        return response.StatusCode != HttpStatusCode.ServiceUnavailable;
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

    private Uri UriOf(string group, string name) => new($"http://{_healthy.HttpAddress}/api/maps/{name}/bolts?group={group}");

    /// <summary>Returns the list of groups, or an error message while the cluster has no leader.</summary>
    private async Task<string> GroupsAsync()
    {
        using var answer = await _http.GetAsync(new Uri($"http://{_healthy.HttpAddress}/api/groups"));
        return await answer.Content.ReadAsStringAsync();
    }

    private async Task<int[]> HoldersOfCacheAsync()
    {
        using var groups = JsonDocument.Parse(await GroupsAsync());
        var cache = groups.RootElement.GetProperty("groups").EnumerateArray().Single(g => g.GetProperty("name").GetString() == "cache");
        return [.. cache.GetProperty("members").EnumerateArray().Select(static m => m.GetInt32())];
    }

    private Task UntilAsync(params string[] texts)
    {
        string groups = "";
        return Wait.UntilAsync(
            async () => texts.All((groups = await GroupsAsync()).Contains),
            $"the groups show {string.Join(" and ", texts)}",
            details: () => $"{groups}\n{_all.Output()}"
        );
    }

    /// <summary>Corrupts a command that only this member stores, without changing its checksum.</summary>
    private static void CorruptCommand(string data)
    {
        foreach (var (file, offset) in DataDirectoryTests.Find(data, Needle))
            if (JournalRecord.TryChangeUnseen(file, offset))
                return;
        Assert.Fail("The member has no record of the group.");
    }
}
