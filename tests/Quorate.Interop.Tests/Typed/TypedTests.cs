using System.Globalization;
using static Quorate.Interop.Tests.Typed.Workers;

namespace Quorate.Interop.Tests.Typed;

/// <summary>
/// Locks of Quorate.Client, held by real processes at three members: the leader is killed, and a holder is stopped in its tracks. Whatever
/// happens, no two were sure to hold one lock at a time, and tokens only grow.
/// </summary>
public sealed class TypedTests
{
    [Fact]
    public void One_holder_at_a_time_whoever_is_killed_or_stopped()
    {
        using var members = ProcessCluster.Start(3, new ClusterOptions { TickTime = 1000, ElectionTimeoutMs = null });
        string connection = members.Servers + ";sessionTimeout=00:00:03";
        var racers = Enumerable.Range(0, 4).Select(i => Start(connection, "handed", 20)).ToArray();
        using var sleeper = Start(connection, "slept", 3_600_000);
        Wait.Until(() => Grants(sleeper).Count == 1, "the sleeper gets its lock");
        using var next = Start(connection, "slept", 3_600_000);
        ChildProcess[] all = [.. racers, sleeper, next];
        try
        {
            Wait.Until(() => racers.All(r => Grants(r).Count >= 3), "the lock goes round");

            // The leader is killed while locks are held and handed over.
            var leader = members.Leader();
            leader.Kill();
            int[] before = [.. racers.Select(r => Grants(r).Count)];
            Wait.Until(
                () => racers.Zip(before).All(r => Grants(r.First).Count >= r.Second + 3),
                "the lock goes round without the old leader"
            );
            Assert.Empty(Ends(sleeper)); // it lives on over the loss of any member
            Assert.Empty(Grants(next));
            leader.Start();

            // A holder is stopped: the next one gets the lock, and the stopped one knows when it wakes.
            sleeper.Signal(ChildProcess.SigStop);
            Wait.Until(() => Grants(next).Count == 1, "the next one gets the lock of the stopped one");
            sleeper.Signal(ChildProcess.SigCont);
            Wait.Until(() => Ends(sleeper).Count == 1, "the stopped one learns of its loss");
            Assert.True(Ends(sleeper)[0].WasLost);
            foreach (var worker in all)
                worker.Signal(ChildProcess.SigTerm);
            foreach (var worker in all)
                Assert.True(worker.WaitForExit(20), "a worker does not end");
        }
        catch (Exception failed)
        {
            string said = string.Join('\n', all.Select(w => w.Output[^Math.Min(w.Output.Length, 500)..] + w.Error));
            throw new InvalidOperationException($"{failed.Message}\n{said}\n{members.Output()}", failed);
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
    /// 1 One process holds a thousand locks, and another one waits for each of them. 2 Members' wall clocks step by minutes and hours, the
    /// leader's too: no lock ends early. 3 The holder is killed while the clocks are wrong: no lock lives on.
    /// </summary>
    [NeedsFact(Needs.FakeTime)]
    public void A_thousand_locks_do_not_mind_wall_clocks_that_step()
    {
        const int Locks = 1000;
        using var members = ProcessCluster.Start(
            3,
            new ClusterOptions
            {
                TickTime = 1000,
                ElectionTimeoutMs = null,
                OwnClocks = true,
            }
        );
        string connection = members.Servers + ";sessionTimeout=00:00:03";
        using var holder = Start(connection, $"clock*{Locks}", 0);
        Wait.Until(() => Grants(holder).Count == Locks, "one process has all locks");
        using var next = Start(connection, $"clock*{Locks}", 0);
        var leader = members.Leader();
        var follower = members.Follower();
        foreach (var (member, seconds) in new[] { (leader, 120), (follower, 3600), (leader, -3600) })
        {
            member.SetClock(seconds);
            Thread.Sleep(4_000); // longer than a session lives without its client
            Assert.Equal((0, 0), (Lines(holder, "lost").Count(), Grants(next).Count));
        }
        holder.Kill();
        Wait.Until(() => Grants(next).Count == Locks, "the next one has all locks");
        var before = Lines(holder, "got").ToDictionary(line => line[2], line => long.Parse(line[1], CultureInfo.InvariantCulture));
        Assert.All(Lines(next, "got"), line => Assert.True(long.Parse(line[1], CultureInfo.InvariantCulture) > before[line[2]]));
    }
}
