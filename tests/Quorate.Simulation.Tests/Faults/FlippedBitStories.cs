using System.Text;
using Quorate.Simulation.Scenarios;

namespace Quorate.Simulation.Tests.Faults;

/// <summary>
/// NATS lost half of its acknowledged writes to one flipped bit in one member's files (Jepsen 2025); a ZooKeeper 3.8.0 follower with one bit flipped in its newest snapshot came back with an empty tree and served it (10 of 40 random flips).
/// Here a random bit flips again and again while the member is down; after every turn its state at each position is held against the others'.
/// </summary>
[Trait("Tier", "Slow")]
public class FlippedBitStories
{
    private static readonly int s_flips = Amounts.Full ? 2_000 : 200;

    [Fact]
    public void A_bit_of_the_newest_snapshot_of_one_of_three()
    {
        var play = new StringBuilder(Plays.Three(settings: "snapshot=16KiB trailing=0"));
        play.Append("X create /fill\nrepeat 6 X set /fill *4KiB\nrun 1s\nsnapshot n3\nrun 500ms\n");
        for (int i = 1; i <= s_flips; i++)
            play.Append(Round("snapshot", i));
        Plays.Holds(play.ToString());
    }

    [Fact]
    public void A_bit_of_the_segments_of_one_of_three()
    {
        var play = new StringBuilder(Plays.Three());
        for (int i = 1; i <= s_flips; i++)
            play.Append(Round("log", i));
        Plays.Holds(play.ToString());
    }

    /// <summary>It starts whole or not at all; with the bit put right it starts, and nothing is missing.</summary>
    [Fact]
    public void A_bit_of_a_lone_members_segments()
    {
        int refused = 0;
        for (int i = 1; i <= s_flips; i++)
        {
            string begin = Plays.Lone() + Invariant($"X set /b b{i}\nrun 300ms\nkill n1\ndisk n1 flip any log {i}\nstart n1\n");
            string whole = Invariant($"until n1 serves\nexpect node /a data first\nexpect node /b data b{i}\nexpect node /c data third\n");
            if (Scenario.Run(begin + "expect n1 up\n").Broken is null)
                Plays.Holds(begin, whole);
            else
            {
                refused++;
                Plays.Holds(
                    begin,
                    "expect n1 said offset\nexpect n1 said Restore\nexpect n1 said .segment\ndisk n1 flip back\nstart n1\n",
                    whole
                );
            }
        }
        Assert.InRange(refused, s_flips / 20, s_flips - 1);
    }

    // What the member lacked came back; at times it leads, and what it serves is what was written.
    private static string Round(string where, int i) =>
        Invariant($"X set /b b{i}\nrun 300ms\n")
        + Invariant(
            $"kill n3\ndisk n3 flip any {where} {i}\nstart n3\nuntil n3 votes\nsettle\nexpect node /a data first at n3\nexpect node /b data b{i} at n3\nexpect node /c data third at n3\nexpect digests equal\n"
        )
        + (i % 10 == 0 ? Invariant($"transfer n3\nX get /b\nexpect X told \"b{i}, version {i}\"\ntransfer n1\n") : "");

    private static string Invariant(FormattableString text) => FormattableString.Invariant(text);
}
