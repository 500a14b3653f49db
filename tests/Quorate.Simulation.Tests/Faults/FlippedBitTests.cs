using System.Text;
using Quorate.Simulation.Scenarios;

namespace Quorate.Simulation.Tests.Faults;

/// <summary>
/// Flips a random bit on the disk of a stopped member, many times, and compares the members' states after every turn. NATS lost half of its
/// acknowledged writes to one flipped bit (Jepsen 2025), and a ZooKeeper 3.8.0 follower with a flipped bit in its newest snapshot served an
/// empty tree (10 of 40 random flips).
/// </summary>
[Trait("Tier", "Slow")]
public class FlippedBitTests
{
    private static readonly int s_flips = (int)Amounts.Of(60, 2_000);

    [Fact]
    public void One_of_three_members_recovers_from_a_flipped_bit_in_its_newest_snapshot()
    {
        var script = new StringBuilder(ScenarioScripts.ThreeMembers(settings: "snapshot=16KiB trailing=0"));
        script.Append("X create /fill\nrepeat 6 X set /fill *4KiB\nrun 1s\nsnapshot n3\nrun 500ms\n");
        for (int i = 1; i <= s_flips; i++)
            script.Append(Round("snapshot", i));
        ScenarioScripts.AssertPasses(script.ToString());
    }

    [Fact]
    public void One_of_three_members_recovers_from_a_flipped_bit_in_its_segments()
    {
        var script = new StringBuilder(ScenarioScripts.ThreeMembers());
        for (int i = 1; i <= s_flips; i++)
            script.Append(Round("log", i));
        ScenarioScripts.AssertPasses(script.ToString());
    }

    /// <summary>
    /// The member starts with all its data or refuses to start. Once the bit is restored, it starts and nothing is missing.
    /// </summary>
    [Fact]
    public void A_single_member_never_serves_a_log_with_a_flipped_bit()
    {
        int refused = 0;
        for (int i = 1; i <= s_flips; i++)
        {
            string begin =
                ScenarioScripts.SingleMember() + Invariant($"X set /b b{i}\nrun 300ms\nkill n1\ndisk n1 flip any log {i}\nstart n1\n");
            string whole = Invariant($"until n1 serves\nexpect node /a data first\nexpect node /b data b{i}\nexpect node /c data third\n");
            if (Scenario.Run(begin + "expect n1 up\n").Broken is null)
                ScenarioScripts.AssertPasses(begin, whole);
            else
            {
                refused++;
                ScenarioScripts.AssertPasses(
                    begin,
                    "expect n1 said offset\nexpect n1 said Restore\nexpect n1 said .segment\ndisk n1 flip back\nstart n1\n",
                    whole
                );
            }
        }
        Assert.InRange(refused, s_flips / 20, s_flips - 1);
    }

    // Checks that the member recovers what it lost. In every tenth round it also becomes the leader and serves the last write.
    private static string Round(string where, int i) =>
        Invariant($"X set /b b{i}\nrun 300ms\n")
        + Invariant(
            $"kill n3\ndisk n3 flip any {where} {i}\nstart n3\nuntil n3 votes\nsettle\nexpect node /a data first at n3\nexpect node /b data b{i} at n3\nexpect node /c data third at n3\nexpect digests equal\n"
        )
        + (i % 10 == 0 ? Invariant($"transfer n3\nX get /b\nexpect X told \"b{i}, version {i}\"\ntransfer n1\n") : "");

    private static string Invariant(FormattableString text) => FormattableString.Invariant(text);
}
