using System.Globalization;

namespace Quorate.Interop.Tests.Typed;

/// <summary>
/// Many processes use all primitives at once, while members and processes are killed, stopped and started again. Then what they were told
/// is compared: nobody outside knows the state, so what counts is what was acknowledged.
/// </summary>
public sealed class MixedTests
{
    private const int Seed = 1;

    private static readonly int s_workers = Amounts.Full ? 20 : 4,
        s_seconds = Amounts.Full ? 600 : 8;

    [Fact]
    public void What_many_processes_were_told_fits_together()
    {
        using var members = ProcessCluster.Start(3, new ClusterOptions { TickTime = 1000, ElectionTimeoutMs = null });
        string connection = members.Servers + ";sessionTimeout=00:00:03";
        int started = 0;
        ChildProcess Start(string what)
        {
            string name = $"{what}{started++}",
                program = Path.Combine(AppContext.BaseDirectory, "worker", "Quorate.Worker.dll");
            return ChildProcess.Start(["dotnet", program, connection, what, name]);
        }
        var running = Enumerable.Range(0, s_workers).Select(_ => Start("mixed")).ToList();
        var all = new List<ChildProcess>(running);
        try
        {
            AllGoOn(running, "begins");
            Disturb(members, running, () =>
            {
                var next = Start("mixed");
                all.Add(next);
                return next;
            });
            AllGoOn(running, "goes on after the last disturbance");
            foreach (var worker in running)
                worker.Signal(ChildProcess.SigTerm);
            foreach (var worker in running)
                Assert.True(worker.WaitForExit(60), "a worker does not end:\n" + Tail(worker));
            var sum = Start("sum");
            all.Add(sum);
            Assert.True(sum.WaitForExit(120), "the sum does not end:\n" + Tail(sum));
            Assert.EndsWith("ended\n", sum.Output, StringComparison.Ordinal);
            var told = new Told(all.Select(worker => worker.Output));
            told.Check();
        }
        catch (Exception failed)
        {
            string errors = string.Join('\n', all.Select(worker => worker.Error).Where(text => text.Length > 0));
            throw new InvalidOperationException($"{failed.Message}\n{errors}\n{members.Output()}", failed);
        }
        finally
        {
            foreach (var worker in all)
                worker.Dispose();
        }
    }

    /// <summary>One at a time, so that a majority of the members always runs.</summary>
    private static void Disturb(ProcessCluster members, List<ChildProcess> running, Func<ChildProcess> another)
    {
        var random = new Random(Seed);
        var end = DateTime.UtcNow.AddSeconds(s_seconds);
        for (int i = random.Next(4); DateTime.UtcNow < end; i++)
        {
            int place = random.Next(running.Count);
            var member = random.Next(2) == 0 ? members.Leader() : members[random.Next(3)];
            switch (i % 4)
            {
                case 0:
                    member.Kill();
                    Thread.Sleep(random.Next(2_000));
                    member.Start();
                    member.WaitUntilServing(60);
                    break;
                case 1:
                    member.Pause();
                    Thread.Sleep(random.Next(3_000));
                    member.Resume();
                    break;
                case 2:
                    running[place].Kill();
                    running[place] = another();
                    break;
                default:
                    running[place].Signal(ChildProcess.SigStop);
                    Thread.Sleep(random.Next(5_000)); // longer than its session lives, now and then
                    running[place].Signal(ChildProcess.SigCont);
                    break;
            }
        }
    }

    /// <summary>Nobody is stuck: each worker is told something new of each kind.</summary>
    private static void AllGoOn(List<ChildProcess> running, string what)
    {
        string[] kinds = ["guarded", "count", "done", "led", "entered", "read", "appended", "id"];
        int[][] before = [.. running.Select(Counts)];
        var end = DateTime.UtcNow.AddSeconds(90);
        for (int i = 0; i < running.Count; i++)
            while (Counts(running[i]).Zip(before[i]).Any(both => both.First <= both.Second))
            {
                if (DateTime.UtcNow > end)
                {
                    string counts = string.Join(' ', Counts(running[i]));
                    throw new TimeoutException($"waited in vain until worker {i} {what}: {counts}\n{Tail(running[i])}");
                }
                Thread.Sleep(50);
            }

        int[] Counts(ChildProcess worker)
        {
            string text = "\n" + worker.Output;
            return [.. kinds.Select(kind => text.Split($"\n{kind}").Length - 1)];
        }
    }

    private static string Tail(ChildProcess worker) => worker.Output[^Math.Min(worker.Output.Length, 1000)..];
}

/// <summary>The lines of all workers (tests/Quorate.Interop.Tests/Typed/Worker/Mixed.cs).</summary>
internal sealed class Told(IEnumerable<string> texts)
{
    private const int Permits = 2;

    private readonly ILookup<string, string[]> _lines = texts
        .SelectMany(text => text[..(text.LastIndexOf('\n') + 1)].Split('\n', StringSplitOptions.RemoveEmptyEntries))
        .Select(line => line.Split(' '))
        .ToLookup(line => line[0]);

    public void Check()
    {
        Once("guarded", 1, "a number was written twice under the lock");
        Once("id", 1, "an id came twice");
        Once("done", 1, "an item was completed twice");
        AtMost(1, [.. Intervals("led", 1)], "two led at a time");
        AtMost(Permits, [.. Intervals("entered", 1)], "more were let in than there are permits");
        AtMost(100, [.. Intervals("read", 1), .. Intervals("wrote", 100)], "somebody wrote while others read");

        long sum = Numbers("sum", 1).Single();
        Assert.InRange(sum, _lines["count"].Count(), _lines["try-count"].Count());

        var done = Words("try-do", 1);
        Assert.All(Words("added", 1), item => Assert.True(done.Contains(item), $"item {item} was added, and nobody got it"));
        Assert.Subset(Words("try-add", 1), Words("done", 1));

        Once("record", 1, "a position of the log came twice");
        var records = _lines["record"].ToDictionary(line => line[1], line => line[2]);
        Assert.Equal(records.Count, records.Keys.Max(long.Parse));
        Assert.All(_lines["appended"], line => Assert.Equal(line[2], records[line[1]]));
        Assert.Equal(records.Count, records.Values.Distinct().Count());
    }

    private void Once(string kind, int place, string what)
    {
        Assert.True(_lines[kind].Count() > 20, $"only {_lines[kind].Count()} lines say {kind}");
        var twice = _lines[kind].GroupBy(line => line[place]).FirstOrDefault(same => same.Count() > 1);
        Assert.True(twice is null, $"{what}: {twice?.Key}");
    }

    private static void AtMost(int most, List<(long From, long Until, int Weight)> held, string what)
    {
        Assert.True(held.Count > 20, $"only {held.Count} were held ({what})");
        int inside = 0;
        foreach (var (at, _, weight) in held.SelectMany(h => new[] { (h.From, 0, h.Weight), (h.Until, 1, -h.Weight) }).Order())
        {
            inside += weight;
            Assert.True(inside <= most, $"{what}, at {at}");
        }
    }

    private IEnumerable<(long From, long Until, int Weight)> Intervals(string kind, int weight) =>
        Numbers(kind, 1).Zip(Numbers(kind, 2), (from, until) => (from, until, weight));

    private IEnumerable<long> Numbers(string kind, int place) =>
        _lines[kind].Select(line => long.Parse(line[place], CultureInfo.InvariantCulture));

    private HashSet<string> Words(string kind, int place) => [.. _lines[kind].Select(line => line[place])];
}
