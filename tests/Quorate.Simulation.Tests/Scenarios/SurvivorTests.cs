using Quorate.Simulation.Scenarios;

namespace Quorate.Simulation.Tests.Scenarios;

/// <summary>
/// Tests the recovery of a new cluster from one survivor with each protocol that supports it, and the error messages otherwise. The
/// scenario new-cluster-from-one-survivor covers Raft.
/// </summary>
public class SurvivorTests
{
    [Theory]
    [InlineData("multi-paxos")]
    [InlineData("zab")]
    [InlineData("totem")]
    public void A_new_cluster_starts_from_one_survivor(string protocol)
    {
        var (text, broken) = Scenario.Run(
            $"""
            cluster 3 protocol={protocol} snapshot=64KiB
            client W n1 n2 n3
            W create /kept before
            W create /queue
            repeat 12 W set /kept *12KiB
            W set /kept last
            W create /queue/n- sequential
            settle
            power n1 n2 n3
            wipe n2
            wipe n3
            recover n1
            start n1
            run 2s
            expect not n1 serves
            until n1 serves
            until W connected
            W get /kept
            expect W told "last, version 1055245"
            W create /queue/n- sequential
            expect W told /queue/n-0001055233
            start n2
            start n3
            until n2 votes
            until n3 votes
            settle
            W set /kept again
            kill n1
            until W connected
            W get /kept
            expect W told "again, version 1055246"
            """
        );
        Assert.True(broken is null, text);
    }

    [Theory]
    [InlineData("wipe n1\nrecover n1", "contains no member data")]
    [InlineData("ruin log treasure\nrecover n1", "no way to tell what the damaged part contained")]
    public void Recovery_from_an_unusable_directory_reports_the_reason(string commands, string line)
    {
        commands = commands.Replace("ruin", "disk n1 ruin", StringComparison.Ordinal);
        var (text, broken) = Scenario.Run(
            $"cluster 3\nclient X n1\nX create /a treasure\nX create /b\nX create /c\nkill n1 n2 "
                + $"n3\n{commands}\nexpect n1 said \"{line}\""
        );
        Assert.True(broken is null, text);
    }

    [Fact]
    public void Recovery_with_PBFT_reports_the_command_to_use_instead()
    {
        var (text, broken) = Scenario.Run(
            "cluster 4 protocol=pbft\nkill n1 n2 n3 n4\nrecover n1\nexpect n1 said \"quorate members " + "approve\""
        );
        Assert.True(broken is null, text);
    }

    [Fact]
    public void A_killed_member_with_mapped_storage_can_be_the_survivor()
    {
        var (text, broken) = Scenario.Run(
            """
            cluster 3 level=mapped
            client X n1 n2 n3
            X create /a 1
            kill n1 n2 n3
            wipe n2
            wipe n3
            recover n1
            start n1
            until X connected
            X get /a
            expect X told "1, version 1055232"
            """
        );
        Assert.True(broken is null, text);
    }
}
