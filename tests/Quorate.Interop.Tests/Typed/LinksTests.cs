using System.Globalization;
using static Quorate.Interop.Tests.Typed.Workers;

namespace Quorate.Interop.Tests.Typed;

/// <summary>
/// Links between real members are cut while processes hold locks, write under their fences, set entries of a map and add to a counter:
/// first the leader hears nobody and is heard by nobody, then the next one hears and is not heard. What the processes were told is compared
/// here, outside of the members.
/// </summary>
public sealed class LinksTests
{
    private static readonly string[] s_kinds = ["held", "wrote", "set", "count"];

    [Fact]
    public void Nobody_is_wronged_while_members_do_not_hear_each_other()
    {
        using var members = ProcessCluster.Create(3, new ClusterOptions { TickTime = 1000, ElectionTimeoutMs = null });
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
            AllGoOn(racers, "begins");

            CutOff(relays, members, leader, bothWays: true);
            Wait.Until(() => Grants(next).Count == 1, "the next one gets the lock of the client that reaches the old leader only");
            Wait.Until(() => Ends(sleeper).Count == 1, "that client learns of its loss");
            Assert.True(Ends(sleeper)[0].WasLost);
            AllGoOn(racers, "goes on without the old leader");
            relays.Heal();
            next.Signal(ChildProcess.SigTerm);
            Wait.Until(() => Grants(sleeper).Count == 2, "the client of the old leader gets its lock again");

            CutOff(relays, members, members.Leader(), bothWays: false);
            AllGoOn(racers, "goes on though the leader is not heard", atLeast: 1);
            relays.Heal();
            AllGoOn(racers, "goes on after healing");

            foreach (var worker in workers)
                worker.Signal(ChildProcess.SigTerm);
            foreach (var worker in workers)
                Assert.True(worker.WaitForExit(30), "a worker does not end");
            var sum = Start(workers, "sum", members.Servers, "sum");
            Assert.True(sum.WaitForExit(30), "the sum does not end");
            OneAtATime([.. Ends(sleeper), .. Ends(next)], atLeast: 3);
            OneAtATime([.. racers.SelectMany(Ends)], atLeast: 30);
            NoStaleWrites(racers);
            NothingLost(racers, sum);
        }
        catch (Exception failed)
        {
            string said = string.Join('\n', workers.Select(w => w.Output[^Math.Min(w.Output.Length, 500)..] + w.Error));
            throw new InvalidOperationException($"{failed.Message}\n{said}\n{members.Output()}", failed);
        }
        finally
        {
            foreach (var worker in workers)
                worker.Dispose();
        }
    }

    /// <summary>
    /// A client that stays on the cut off member's side. Members tell clients where the others are, but a loopback address counts for those
    /// only that came by one: 127.0.0.1 in this spelling is an address like any other.
    /// </summary>
    private static string OnlyOf(ClusterMember member) => "0x7f.0.0.1:" + member.Port.ToString(CultureInfo.InvariantCulture);

    private static ChildProcess Start(List<ChildProcess> workers, string name, string servers, string what, string? argument = null)
    {
        string program = Path.Combine(AppContext.BaseDirectory, "worker", "Quorate.Worker.dll");
        var worker = ChildProcess.Start(["dotnet", program, servers + ";sessionTimeout=00:00:02", what, argument ?? name]);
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

    /// <summary>Each of them is told something new of each kind.</summary>
    private static void AllGoOn(ChildProcess[] racers, string what, int atLeast = 3)
    {
        int[][] before = [.. racers.Select(Counts)];
        Wait.Until(
            () => racers.Zip(before).All(r => Counts(r.First).Zip(r.Second).All(c => c.First >= c.Second + atLeast)),
            "each " + what
        );

        static int[] Counts(ChildProcess racer) => [.. s_kinds.Select(kind => Lines(racer, kind).Count())];
    }

    /// <summary>A write under a fence that begins after a write under a later one was answered is refused.</summary>
    private static void NoStaleWrites(ChildProcess[] racers)
    {
        var writes = racers.SelectMany(r => Lines(r, "wrote")).Select(line => Numbers(line[1..])).OrderBy(w => w[1]).ToList();
        var answered = new Queue<long[]>(writes.OrderBy(w => w[2]));
        long highest = 0;
        foreach (long[] write in writes)
        {
            while (answered.Peek()[2] < write[1])
                highest = Math.Max(highest, answered.Dequeue()[0]);
            Assert.True(write[0] >= highest, $"a write under token {write[0]} was taken after one under {highest}");
        }
        int refused = racers.Sum(r => Lines(r, "refused").Count());
        Assert.True(refused > 10, $"only {refused} writes came too late");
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
