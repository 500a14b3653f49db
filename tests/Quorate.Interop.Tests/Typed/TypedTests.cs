using System.Globalization;
using static Quorate.Interop.Tests.Typed.Workers;

namespace Quorate.Interop.Tests.Typed;

/// <summary>
/// Checks locks that real processes hold while the leader is killed and a holder is paused. No two processes may consider themselves
/// holders at the same time, and tokens must increase.
/// </summary>
public sealed class TypedTests
{
    [Fact]
    public void A_lock_has_one_holder_at_a_time_when_the_leader_is_killed_or_the_holder_is_paused()
    {
        using var members = ProcessCluster.Start(3, ShortSessions.Options);
        string connection = members.Servers + ";sessionTimeout=4s";
        var racers = Enumerable.Range(0, 4).Select(i => Start(connection, "handed", 20)).ToArray();
        using var sleeper = Start(connection, "slept", 3_600_000);
        Wait.Until(() => Grants(sleeper).Count == 1, "the sleeper gets its lock");
        using var next = Start(connection, "slept", 3_600_000);
        ChildProcess[] all = [.. racers, sleeper, next];
        try
        {
            Wait.Until(() => racers.All(r => Grants(r).Count >= 3), "each process gets the lock");

            // The leader is killed while locks are held and handed over.
            var leader = members.Leader();
            leader.Kill();
            int[] before = [.. racers.Select(r => Grants(r).Count)];
            Wait.Until(
                () => racers.Zip(before).All(r => Grants(r.First).Count >= r.Second + 3),
                "each process gets the lock without the old leader"
            );
            Assert.Empty(Ends(sleeper)); // a lock survives the loss of any member
            Assert.Empty(Grants(next));
            leader.Start();

            // While a holder is paused, the next process gets the lock. The holder learns of its loss when it resumes.
            sleeper.Signal(ChildProcess.SigStop);
            Wait.Until(() => Grants(next).Count == 1, "the next one gets the lock of the paused holder");
            sleeper.Signal(ChildProcess.SigCont);
            Wait.Until(() => Ends(sleeper).Count == 1, "the paused holder learns of its loss");
            Assert.True(Ends(sleeper)[0].WasLost);
            Wait.Until(() => racers.Sum(static r => Ends(r).Count) >= 30, "enough grants have ended");
            foreach (var worker in all)
                worker.Signal(ChildProcess.SigTerm);
            foreach (var worker in all)
                Assert.True(worker.WaitForExit(20), "A worker did not exit.");
        }
        catch (Exception failed)
        {
            string printed = string.Join('\n', all.Select(w => w.Output[^Math.Min(w.Output.Length, 500)..] + w.Error));
            throw new InvalidOperationException($"{failed.Message}\n{printed}\n{members.Output()}", failed);
        }
        finally
        {
            foreach (var racer in racers)
                racer.Dispose();
        }
        OneAtATime([.. racers.SelectMany(Ends)], atLeast: 30);
        OneAtATime([.. Ends(sleeper), .. Ends(next)], atLeast: 2);
    }

    /// <summary>
    /// One process holds a thousand locks, and another waits for each. The wall clocks of a follower and of the leader jump by minutes and
    /// hours, and no lock ends early. When the holder is killed while the clocks are wrong, all locks are released.
    /// </summary>
    [NeedsFact(Needs.FakeTime), Trait("Tier", "Full")]
    public void Jumps_of_wall_clocks_neither_end_nor_extend_a_thousand_locks()
    {
        const int Locks = 1000;
        using var members = ProcessCluster.Start(3, ShortSessions.Options with { OwnClocks = true });
        string connection = members.Servers + ";sessionTimeout=4s";
        using var holder = Start(connection, $"clock*{Locks}", 0);
        Wait.Until(() => Grants(holder).Count == Locks, "one process has all locks");
        using var next = Start(connection, $"clock*{Locks}", 0);
        var leader = members.Leader();
        var follower = members.Follower();
        foreach (var (member, seconds) in new[] { (leader, 120), (follower, 3600), (leader, -3600) })
        {
            member.SetClock(seconds);
            Thread.Sleep(5_000); // longer than the session timeout
            Assert.Equal((0, 0), (Lines(holder, "lost").Count(), Grants(next).Count));
        }
        holder.Kill();
        Wait.Until(() => Grants(next).Count == Locks, "the next one has all locks");
        var before = Lines(holder, "got").ToDictionary(line => line[2], line => long.Parse(line[1], CultureInfo.InvariantCulture));
        Assert.All(Lines(next, "got"), line => Assert.True(long.Parse(line[1], CultureInfo.InvariantCulture) > before[line[2]]));
    }
}
