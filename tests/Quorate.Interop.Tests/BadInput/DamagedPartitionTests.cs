using System.Globalization;
using Quorate.TestKit.Jute;

namespace Quorate.Interop.Tests.BadInput;

/// <summary>
/// Checks that a partition with a corrupted file does not affect others (partitions.md §5). Each partition has a single replica, so the
/// damage cannot be repaired.
/// </summary>
public sealed class DamagedPartitionTests : IDisposable
{
    private const int Maps = 12;
    private readonly HttpClient _http = new() { Timeout = TimeSpan.FromSeconds(60) };

    public void Dispose() => _http.Dispose();

    [Fact]
    public async Task A_member_with_a_damaged_partition_serves_all_others()
    {
        using var e = ProcessCluster.Start(3);
        var (member, other) = (e[0], e[1]);
        var made = TestedCommand.Run("groups", "create", "shop", "--partitions", "6", "--replicas", "1", "--servers", e.Servers);
        Assert.True(made.Code == 0, made.Output + made.Error);
        for (var i = 0; i < 2 * Maps; i++) // the second half follows the damage in the log
            _ = (await _http.PutAsync(UriOf(other, i), new StringContent('"' + Text(i) + '"'))).EnsureSuccessStatusCode();
        member.Kill();
        var here = Enumerable.Range(0, Maps).Where(i => DataDirectoryTests.Find(member.Data, Text(i)).Count > 0).ToList();
        var at = DataDirectoryTests.Find(member.Data, Text(here[0]))[0];
        DataDirectoryTests.FlipBit(at.File, at.Offset + 3);
        member.Start();
        member.WaitUntilServing();

        var isRead = new bool[Maps];
        async Task ReadAsync(int i)
        {
            using var answer = await _http.GetAsync(UriOf(other, i));
            isRead[i] = answer.IsSuccessStatusCode;
        }
        _ = Enumerable.Range(0, Maps).Select(ReadAsync).ToList(); // reads of the damaged partition outlast the test
        await e.WaitUntilAsync(() => Enumerable.Range(0, Maps).Except(here).All(i => isRead[i]), "other members serve");
        await e.WaitUntilAsync(() => here.Any(i => isRead[i]), "the other partition of this member serves");
        await e.WaitUntilAsync(
            async () =>
                (await _http.GetStringAsync(new Uri($"http://{other.HttpAddress}/api/groups"))).Contains(
                    " is closed at member 1: ",
                    StringComparison.Ordinal
                ),
            "the damaged partition is reported"
        );
        Assert.False(isRead[here[0]]);
        using var s = new RawSession(member.Port);
        DataDirectoryTests.Write(s, "/after", "x"); // the root partition also accepts writes
    }

    private static Uri UriOf(ClusterMember member, int i) => new($"http://{member.HttpAddress}/api/maps/stock-{i % Maps}/bolts?group=shop");

    private static string Text(int i) => "needle-" + i.ToString("000", CultureInfo.InvariantCulture) + "-" + new string('n', 300);
}
