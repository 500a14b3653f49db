using System.Globalization;
using Xunit.Abstractions;

namespace Quorate.Interop.Tests.Kills;

/// <summary>
/// Checks groups with the storage levels memory and mapped, on members that keep all other data on disk (docs/build/groups.md).
/// </summary>
public sealed class MemoryGroupTests(ITestOutputHelper output)
{
    /// <summary>
    /// Killing one member loses nothing. After all are killed, the memory group restarts empty when all earlier sessions have expired, and
    /// no token repeats. The mapped group keeps its data, because the machine did not restart.
    /// </summary>
    [Fact]
    public void Killing_all_members_empties_a_memory_group_and_keeps_a_mapped_one()
    {
        using var all = ProcessCluster.Start(3, ShortSessions.Options with { Log = output.WriteLine });
        Run(all, 0, "groups", "create", "cache", "--partitions", "1", "--storage", "memory");
        Run(all, 0, "map", "put", "stock", "bolts", "17", "--group", "cache");
        Run(all, 0, "groups", "create", "kept", "--partitions", "1", "--storage", "mapped");
        Run(all, 0, "map", "put", "stock", "nuts", "18", "--group", "kept");
        ulong first = Token(all);
        all.Leader().Kill();
        all.WaitUntilAllServe();
        Assert.Equal("17", Run(all, 0, "map", "get", "stock", "bolts", "--group", "cache"));
        ulong second = Token(all);
        foreach (var member in all.Members)
            member.Process.Signal(ChildProcess.SigKill);
        foreach (var member in all.Members)
            member.Kill();
        all.StartAll();
        Assert.Equal("18", Run(all, 0, "map", "get", "stock", "nuts", "--group", "kept"));
        ulong third = Token(all);
        Assert.True(first < second && second < third, $"tokens {first:x}, {second:x}, {third:x}");
        Run(all, 3, "map", "get", "stock", "bolts", "--group", "cache");
    }

    /// <summary>Takes the lock in one attempt, because a client that holds nothing waits while the group restarts.</summary>
    private static ulong Token(ProcessCluster all) =>
        ulong.Parse(
            Run(all, 0, "lock", "night", "--group", "cache", "--", "/bin/sh", "-c", "echo $QUORATE_FENCE"),
            CultureInfo.InvariantCulture
        );

    private static string Run(ProcessCluster all, int expectedCode, params string[] arguments)
    {
        var result = all.Run(arguments);
        Assert.True(result.Code == expectedCode, $"{string.Join(' ', arguments)}: {result}");
        return result.Output.Trim();
    }
}
