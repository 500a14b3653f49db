using System.Globalization;

namespace Quorate.Interop.Tests.Kills;

/// <summary>Partition groups of the levels memory and mapped, on members that keep all else on disks (docs/groups.md).</summary>
public sealed class MemoryGroupTests
{
    /// <summary>
    /// 1 One member is killed: nothing is lost. 2 All are killed: the group begins again, empty, when no client can believe any more in
    /// what it held, and no token comes twice. 3 The group of level mapped has everything: the machine was not down.
    /// </summary>
    [Fact]
    public void A_group_in_memory_begins_again_when_all_members_are_killed_and_a_mapped_one_goes_on()
    {
        using var all = ProcessCluster.Start(
            3,
            new ClusterOptions
            {
                TickTime = 500,
                ElectionTimeoutMs = null,
                Settings = ["maxSessionTimeout=2000"],
            }
        );
        try
        {
            Ask(all, 0, "groups", "create", "cache", "--partitions", "1", "--storage", "memory");
            Ask(all, 0, "map", "put", "stock", "bolts", "17", "--group", "cache");
            Ask(all, 0, "groups", "create", "kept", "--partitions", "1", "--storage", "mapped");
            Ask(all, 0, "map", "put", "stock", "nuts", "18", "--group", "kept");
            ulong first = Token(all);
            all.Leader().Kill();
            Assert.Equal("17", Ask(all, 0, "map", "get", "stock", "bolts", "--group", "cache"));
            ulong second = Token(all);
            foreach (var member in all.Members)
                member.Process.Signal(ChildProcess.SigKill);
            foreach (var member in all.Members)
                member.Kill();
            foreach (var member in all.Members)
                member.Start();
            Assert.Equal("18", Ask(all, 0, "map", "get", "stock", "nuts", "--group", "kept"));
            ulong third = Token(all);
            Assert.True(first < second && second < third, $"tokens {first:x}, {second:x}, {third:x}");
            Ask(all, 3, "map", "get", "stock", "bolts", "--group", "cache");
        }
        catch (Exception e)
        {
            throw new InvalidOperationException($"{e.Message}\n{all.Output()}", e);
        }
    }

    /// <summary>Takes the lock in one attempt: a client that holds nothing waits while the group begins again.</summary>
    private static ulong Token(ProcessCluster all) =>
        ulong.Parse(
            Ask(all, 0, "lock", "night", "--group", "cache", "--", "/bin/sh", "-c", "echo $QUORATE_FENCE"),
            CultureInfo.InvariantCulture
        );

    private static string Ask(ProcessCluster all, int expected, params string[] words)
    {
        var (code, said) = Say(all, words);
        Assert.True(code == expected, $"{string.Join(' ', words)}: exit code {code}, {said}");
        return said;
    }

    private static (int Code, string Said) Say(ProcessCluster all, params string[] words)
    {
        int separator = Array.IndexOf(words, "--");
        int end = separator < 0 ? words.Length : separator;
        string[] command = [TestedCommand.Path, .. words[..end], "--servers", all.Servers, .. words[end..]];
        var (code, output, error) = ChildProcess.Run(command);
        return (code, (code == 0 ? output : output + error).Trim());
    }
}
