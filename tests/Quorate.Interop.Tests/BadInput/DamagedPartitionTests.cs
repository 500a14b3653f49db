using System.Globalization;
using Quorate.TestKit.Jute;

namespace Quorate.Interop.Tests.BadInput;

/// <summary>
/// One bad partition hurts nobody else (partitions.md §5), with real processes and a real flipped file. Each partition of the group
/// lives on one member only, so that nobody can repair what is damaged there.
/// </summary>
public sealed class DamagedPartitionTests : IDisposable
{
    private const int Maps = 12;
    private readonly HttpClient _http = new() { Timeout = TimeSpan.FromSeconds(60) };

    public void Dispose() => _http.Dispose();

    [Fact]
    public async Task A_member_with_a_damaged_partition_serves_all_others()
    {
        using var e = ProcessCluster.Start(
            3,
            new ClusterOptions
            {
                TickTime = 1000,
                ElectionTimeoutMs = null,
                Settings = ["segmentBytes=25165824"],
            }
        );
        var (member, other) = (e[0], e[1]);
        var made = TestedCommand.Run("groups", "create", "shop", "--partitions", "6", "--replicas", "1", "--servers", e.Servers);
        Assert.True(made.Code == 0, made.Output + made.Error);
        for (var i = 0; i < 2 * Maps; i++) // the later half stands behind what is damaged
            _ = (await _http.PutAsync(UriOf(other, i), new StringContent('"' + Text(i) + '"'))).EnsureSuccessStatusCode();
        member.Kill();
        var here = Enumerable.Range(0, Maps).Where(i => DataDirectoryTests.Find(member.Data, Text(i)).Count > 0).ToList();
        var at = DataDirectoryTests.Find(member.Data, Text(here[0]))[0];
        DataDirectoryTests.FlipBit(at.File, at.Offset + 3);
        member.Start();
        member.WaitUntilServing(60);

        var isRead = new bool[Maps];
        async Task ReadAsync(int i)
        {
            using var answer = await _http.GetAsync(UriOf(other, i));
            isRead[i] = answer.IsSuccessStatusCode;
        }
        _ = Enumerable.Range(0, Maps).Select(ReadAsync).ToList(); // those of the damaged one wait for longer than this test
        await UntilAsync(() => Task.FromResult(Enumerable.Range(0, Maps).Except(here).All(i => isRead[i])), "other members serve");
        await UntilAsync(() => Task.FromResult(here.Any(i => isRead[i])), "the other partition of this member serves");
        await UntilAsync(
            async () =>
                (await _http.GetStringAsync(new Uri($"http://127.0.0.1:{other.HttpPort}/api/groups"))).Contains(
                    " is closed at member 1: ",
                    StringComparison.Ordinal
                ),
            "the damaged one is named"
        );
        Assert.False(isRead[here[0]]);
        using var s = new RawSession(member.Port);
        DataDirectoryTests.Write(s, "/after", "x"); // and the root

        async Task UntilAsync(Func<Task<bool>> isSo, string what)
        {
            for (var end = DateTime.UtcNow.AddSeconds(30); !await isSo(); await Task.Delay(50))
                Assert.True(DateTime.UtcNow < end, $"it never came to that: {what}\n{e.Output()}");
        }
    }

    private static Uri UriOf(ClusterMember member, int i) =>
        new($"http://127.0.0.1:{member.HttpPort}/api/maps/stock-{i % Maps}/bolts?group=shop");

    private static string Text(int i) => "needle-" + i.ToString("000", CultureInfo.InvariantCulture) + "-" + new string('n', 300);
}
