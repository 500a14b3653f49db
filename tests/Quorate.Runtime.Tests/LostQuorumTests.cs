using Quorate.Runtime.Bootstrap;

namespace Quorate.Runtime.Tests;

/// <summary>A partition may be recovered only if the root shows that too many of its voters have lost their data.</summary>
public class LostQuorumTests
{
    private const ulong Second = 2UL << 40,
        Third = 3UL << 40,
        Replaced = 9UL << 40;

    [Theory]
    [InlineData(Second, Third, true)]
    [InlineData(Replaced, Third, true)]
    [InlineData(Replaced, 0UL, true)] // the root does not know the directory
    [InlineData(Replaced, Third - 1, true)] // member 3 gave up the partition once, and got it back
    [InlineData(Replaced, Replaced + 1, false)]
    public void Only_replaced_directories_count_as_lost(ulong second, ulong third, bool hasQuorum) =>
        Assert.Equal(hasQuorum, LostQuorum.HasQuorum(Of(1, Second, Third), Of(1, second, third)));

    [Fact]
    public void A_member_that_was_removed_counts_as_lost() => Assert.False(LostQuorum.HasQuorum(Of(1, Second, Third), Of(1, Replaced)));

    [Theory, InlineData(Third, true), InlineData(Replaced, false)]
    public void A_quorum_without_this_member_needs_enough_other_copies(ulong third, bool hasQuorum) =>
        Assert.Equal(hasQuorum, LostQuorum.HasQuorum(Of(1, Second, Third), Of(1, Second, third), excluded: new ReplicaId(1)));

    /// <summary>Member 1 is lost. Members 2 and 3 have copies, which may have reached different configurations.</summary>
    [Fact]
    public void All_survivors_choose_the_same_member_to_recover()
    {
        var (listed, root) = (Of(1, Second, Third), Of(Replaced, Second, Third));
        ClusterConfiguration[] copies = [listed, Of(1, 0, Third), Of(Replaced, Second, Third)];
        Assert.All(copies, latest => Assert.Equal(new ReplicaId(2), LostQuorum.Recoverer(listed, latest, root)));
    }

    [Fact]
    public void The_choice_passes_to_the_next_member_when_the_chosen_copy_is_lost()
    {
        var listed = Of(1, Second, Third);
        Assert.Equal(new ReplicaId(3), LostQuorum.Recoverer(listed, listed, Of(Replaced, Replaced + 1, Third)));
        Assert.Equal(new ReplicaId(1), LostQuorum.Recoverer(listed, Of(Replaced, Second, Third), Of(Replaced)));
    }

    private static ClusterConfiguration Of(params ulong[] directories) =>
        new(directories.Select(static (d, i) => new ConfiguredMember(new ReplicaId((byte)(i + 1)), d, d != 0, $"m{i}:1")));
}
