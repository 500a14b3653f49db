using Quorate.Runtime.Formation;

namespace Quorate.Runtime.Tests;

/// <summary>A partition may be recovered only if the root shows that too many of its voters have lost their data.</summary>
public class LostQuorumTests
{
    private const ulong Second = 2UL << 40, Third = 3UL << 40, Replaced = 9UL << 40;

    [Theory]
    [InlineData(Second, Third, true)]
    [InlineData(Replaced, Third, true)]
    [InlineData(Replaced, 0UL, true)] // the root does not know the directory
    [InlineData(Replaced, Third - 1, true)] // member 3 gave the partition up once, and took it back
    [InlineData(Replaced, Replaced + 1, false)]
    public void Only_replaced_directories_count_as_lost(ulong second, ulong third, bool hasQuorum) =>
        Assert.Equal(hasQuorum, LostQuorum.HasQuorum(Of(1, Second, Third), Of(1, second, third)));

    [Fact]
    public void A_member_that_was_removed_counts_as_lost() => Assert.False(LostQuorum.HasQuorum(Of(1, Second, Third), Of(1, Replaced)));

    private static ClusterConfiguration Of(params ulong[] directories) =>
        new(directories.Select(static (d, i) => new ConfiguredMember(new ReplicaId((byte)(i + 1)), d, d != 0, $"m{i}:1")));
}
