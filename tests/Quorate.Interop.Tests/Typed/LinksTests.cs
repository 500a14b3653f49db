using System.Globalization;
using static Quorate.Interop.Tests.Typed.Workers;

namespace Quorate.Interop.Tests.Typed;

/// <summary>
/// Cuts links between members while processes hold locks, write under their fences, set map entries and increment a counter. First the
/// leader is isolated in both directions, and then the next leader can receive but not send. The test compares the results that the
/// processes print.
/// </summary>
public sealed class LinksTests
{
    private static readonly string[] s_kinds = ["held", "wrote", "set", "count"];

    [Fact]
    public void Locks_fences_and_writes_stay_correct_while_links_between_members_are_cut()
    {
        using var members = ProcessCluster.Create(3, ShortSessions.Options);
        using var relays = new Relays(members);
        var workers = new List<ChildProcess>();
        try
        {
            foreach (var member in members.Members)
                member.Start();
            foreach (var member in members.Members)
                member.WaitUntilServing(120);
            var leader = members.Leader();
            var racers = Enumerable.Range(0, 3).Select(i => Start(workers, "racer" + i, members.Servers, "fenced")).ToArray();
            var sleeper = Start(workers, "sleeper", OnlyOf(leader), "slept", "3600000");
            Wait.Until(() => Grants(sleeper).Count == 1, "the sleeper gets its lock");
            var next = Start(workers, "next", members.Servers, "slept", "3600000");
            WaitForProgress(racers, "makes progress");

            CutOff(relays, members, leader, bothWays: true);
            Wait.Until(() => Grants(next).Count == 1, "the next one gets the lock of the client that reaches the old leader only");
            Wait.Until(() => Ends(sleeper).Count == 1, "that client learns of its loss");
            Assert.True(Ends(sleeper)[0].WasLost);
            WaitForProgress(racers, "continues without the old leader");
            relays.Heal();
            next.Signal(ChildProcess.SigTerm);
            Wait.Until(() => Grants(sleeper).Count == 2, "the client of the old leader gets its lock again");

            CutOff(relays, members, members.Leader(), bothWays: false);
            WaitForProgress(racers, "continues while the leader cannot send", atLeast: 1);
            relays.Heal();
            WaitForProgress(racers, "continues after healing");
            Wait.Until(() => racers.Sum(static r => Lines(r, "refused").Count()) > 10, "enough stale writes are refused");

            foreach (var worker in workers)
                worker.Signal(ChildProcess.SigTerm);
            foreach (var worker in workers)
                Assert.True(worker.WaitForExit(30), "A worker did not exit.");
            var sum = Start(workers, "sum", members.Servers, "sum");
            Assert.True(sum.WaitForExit(30), "The worker that prints the totals did not exit.");
            OneAtATime([.. Ends(sleeper), .. Ends(next)], atLeast: 3);
            OneAtATime([.. racers.SelectMany(Ends)], atLeast: 30);
            NoStaleWrites(racers);
            NothingLost(racers, sum);
        }
        catch (Exception failed)
        {
            string printed = string.Join('\n', workers.Select(w => w.Output[^Math.Min(w.Output.Length, 500)..] + w.Error));
            throw new InvalidOperationException($"{failed.Message}\n{printed}\n{members.Output()}", failed);
        }
        finally
        {
            foreach (var worker in workers)
                worker.Dispose();
        }
    }

    /// <summary>
    /// Returns an address that keeps a client at one member. A client adopts the loopback addresses of other members only if it connected
    /// through a loopback address, and it does not recognize this spelling as one.
    /// </summary>
    private static string OnlyOf(ClusterMember member) => "0x7f.0.0.1:" + member.Port.ToString(CultureInfo.InvariantCulture);

    private static ChildProcess Start(List<ChildProcess> workers, string name, string servers, string what, string? argument = null)
    {
        var worker = Workers.Start(servers + ";sessionTimeout=4s", what, argument ?? name);
        workers.Add(worker);
        return worker;
    }

    private static void CutOff(Relays relays, ProcessCluster members, ClusterMember one, bool bothWays)
    {
        foreach (var other in members.Members.Where(m => m != one))
        {
            relays.Cut(one.Id, other.Id);
            if (bothWays)
                relays.Cut(other.Id, one.Id);
        }
    }

    /// <summary>Waits until each process has completed further operations of each kind.</summary>
    private static void WaitForProgress(ChildProcess[] racers, string what, int atLeast = 3)
    {
        int[][] before = [.. racers.Select(Counts)];
        Wait.Until(
            () => racers.Zip(before).All(r => Counts(r.First).Zip(r.Second).All(c => c.First >= c.Second + atLeast)),
            "each worker " + what
        );

        static int[] Counts(ChildProcess racer) => [.. s_kinds.Select(kind => Lines(racer, kind).Count())];
    }

    /// <summary>Asserts that no write succeeded after a write with a higher token had been acknowledged.</summary>
    private static void NoStaleWrites(ChildProcess[] racers)
    {
        var writes = racers.SelectMany(r => Lines(r, "wrote")).Select(line => Numbers(line[1..])).OrderBy(w => w[1]).ToList();
        var answered = new Queue<long[]>(writes.OrderBy(w => w[2]));
        long highest = 0;
        foreach (long[] write in writes)
        {
            while (answered.Peek()[2] < write[1])
                highest = Math.Max(highest, answered.Dequeue()[0]);
            Assert.True(write[0] >= highest, $"a write under token {write[0]} was accepted after one under {highest}");
        }
    }

    private static void NothingLost(ChildProcess[] racers, ChildProcess sum)
    {
        long count = Numbers(Lines(sum, "sum").Single()[1..])[0];
        Assert.InRange(count, racers.Sum(r => Lines(r, "count").Count()), racers.Sum(r => Lines(r, "try-count").Count()));
        var values = Lines(sum, "value").ToDictionary(line => line[1], line => Numbers(line[2..])[0]);
        Assert.Equal(racers.Length, values.Count);
        foreach (var racer in racers)
        {
            string[] last = Lines(racer, "set").Last();
            Assert.InRange(values[last[1]], Numbers(last[2..])[0], Numbers(Lines(racer, "try-set").Last()[2..])[0]);
        }
    }

    private static long[] Numbers(string[] words) => Array.ConvertAll(words, word => long.Parse(word, CultureInfo.InvariantCulture));
}
