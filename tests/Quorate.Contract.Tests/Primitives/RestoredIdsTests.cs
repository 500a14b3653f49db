using System.Globalization;
using Quorate.Contract.Tests.Operations;

namespace Quorate.Contract.Tests.Primitives;

/// <summary>Follows the Restore section of docs/run/backup.md with id generators in groups of each kind.</summary>
public sealed class RestoredIdsTests
{
    private static readonly string[] s_groups = ["default", "disk", "backed", "cache"];

    [Fact]
    public async Task Ids_never_repeat_and_all_groups_share_one_wait()
    {
        using var cluster = Procedures.StartMemberWithShortWaits("groups=disk=1,backed=1:primary-backup,cache=1:storage=memory");
        var member = cluster[0];
        Assert.All(await NextIdsAsync(cluster, "early"), id => Assert.Equal(1, id));
        Assert.Equal(0, member.Stop(60));
        string backup = member.Data + ".backup";
        Run("/bin/cp", "-a", member.Data, backup);
        member.Start();
        long[] early = await NextIdsAsync(cluster, "early"),
            late = await NextIdsAsync(cluster, "late");
        Assert.All(early, id => Assert.True(id > 1)); // also in the memory group, which the restart has emptied
        Assert.All(late[..^1], id => Assert.Equal(1, id));

        Assert.Equal(0, member.Stop(60));
        Directory.Delete(member.Data, recursive: true);
        Directory.Move(backup, member.Data);
        Run(TestedCommand.Path, "recover", "--data", member.Data, "--yes");
        member.Start();
        Assert.All(await NextIdsAsync(cluster, "early"), id => Assert.True(id > early.Max(), $"{id} after {early.Max()}"));
        Assert.All(await NextIdsAsync(cluster, "late"), id => Assert.True(id > late.Max(), $"{id} after {late.Max()}"));

        // A group that began its own wait after the default group's would serve more than a session timeout later.
        var root = await ServingSinceAsync(member, "info  serving clients");
        foreach (string group in s_groups[1..])
            Assert.True(await ServingSinceAsync(member, $"group {group},") - root < TimeSpan.FromSeconds(4), member.Output());
        Assert.Matches(@"clients are refused for [4-7] s", member.Process.Output + member.Process.Error);
        Assert.DoesNotMatch(@"group backed,.*clients are refused for [4-7] s", member.Process.Output + member.Process.Error);
    }

    private static async Task<DateTimeOffset> ServingSinceAsync(ClusterMember member, string subject)
    {
        string? line = null;
        await Wait.UntilAsync(() =>
            (
                line = member
                    .Process.Output.Split('\n')
                    .FirstOrDefault(l =>
                        l.Contains(subject, StringComparison.Ordinal) && l.Contains("serving clients", StringComparison.Ordinal)
                    )
            )
                is not null
        );
        return DateTimeOffset.Parse(line!.Split(' ')[0], CultureInfo.InvariantCulture);
    }

    /// <summary>Takes one id in each group with a new client, which has no block yet.</summary>
    private static async Task<long[]> NextIdsAsync(ProcessCluster cluster, string name)
    {
        cluster[0].WaitUntilServing(120);
        await using var client = cluster.Connect();
        var ids = new List<long>();
        foreach (string group in s_groups)
        {
            long id = 0;
            await Wait.UntilAsync(async () =>
            {
                try
                {
                    id = await client.GetGroup(group).GetIdGenerator(name).NextAsync();
                    return true;
                }
                catch (Exception e) when (e is QuorateException or InvalidOperationException)
                {
                    return false; // the group does not exist yet, or does not serve yet
                }
            });
            ids.Add(id);
        }
        return [.. ids];
    }

    private static void Run(params string[] command)
    {
        var (code, said, error) = ChildProcess.Run(command);
        Assert.True(code == 0, said + error);
    }
}
