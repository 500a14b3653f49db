using System.Globalization;

namespace Quorate.Interop.Tests.Typed;

/// <summary>
/// Runs processes that use all primitives while members and processes are killed, paused and restarted. The test then checks that the
/// acknowledged results are consistent.
/// </summary>
public sealed class MixedTests
{
    private const int Seed = 1;
    private static readonly string[] s_kinds = ["guarded", "count", "done", "led", "entered", "read", "appended", "id"];

    private static readonly int s_workers = Amounts.Full ? 20 : 4,
        s_faults = Amounts.Full ? 280 : 4;

    [Fact]
    public void The_results_of_many_processes_are_consistent_under_faults()
    {
        using var members = ProcessCluster.Start(3, ShortSessions.Options);
        string connection = members.Servers + ";sessionTimeout=4s";
        int started = 0;
        ChildProcess Start(string task) => Workers.Start(connection, task, $"{task}{started++}");
        var running = Enumerable.Range(0, s_workers).Select(_ => Start("mixed")).ToList();
        var all = new List<ChildProcess>(running);
        try
        {
            WaitForProgress(running, "makes progress");
            InjectFaults(members, running, () =>
            {
                var next = Start("mixed");
                all.Add(next);
                return next;
            });
            WaitForProgress(running, "continues after the last fault");
            Wait.Until(
                () => all.Select(Counts).Aggregate((a, b) => [.. a.Zip(b, static (x, y) => x + y)]).Min() > 25,
                "each kind of operation has enough results"
            );
            foreach (var worker in running)
                worker.Signal(ChildProcess.SigTerm);
            foreach (var worker in running)
                Assert.True(worker.WaitForExit(60), "A worker did not exit:\n" + worker.Tail());
            var sum = Start("sum");
            all.Add(sum);
            Assert.True(sum.WaitForExit(120), "The worker that prints the totals did not exit:\n" + sum.Tail());
            Assert.EndsWith("ended\n", sum.Output, StringComparison.Ordinal);
            var results = new MixedResults(all.Select(worker => worker.Output));
            results.Check();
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

    /// <summary>Injects one fault at a time, so that a majority of the members is always running.</summary>
    private static void InjectFaults(ProcessCluster members, List<ChildProcess> running, Func<ChildProcess> another)
    {
        var random = new Random(Seed);
        for (int i = 0; i < s_faults; i++)
        {
            int place = random.Next(running.Count);
            var member = random.Next(2) == 0 ? members.Leader() : members[random.Next(3)];
            switch (i % 4)
            {
                case 0:
                    member.Kill();
                    Thread.Sleep(random.Next(2_000));
                    member.Start();
                    member.WaitUntilServing();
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
                    Thread.Sleep(random.Next(7_000)); // sometimes longer than the session timeout
                    running[place].Signal(ChildProcess.SigCont);
                    break;
            }
        }
    }

    /// <summary>Waits until each worker has completed a further operation of each kind.</summary>
    private static void WaitForProgress(List<ChildProcess> running, string what)
    {
        foreach (var (worker, before) in running.Select(worker => (worker, Counts(worker))).ToList())
            worker.WaitUntil(() => Counts(worker).Zip(before).All(count => count.First > count.Second), $"the worker {what}");
    }

    /// <summary>Counts the completed operations of each kind.</summary>
    private static int[] Counts(ChildProcess worker)
    {
        string text = "\n" + worker.Output;
        return [.. s_kinds.Select(kind => text.AsSpan().Count($"\n{kind}"))];
    }
}

/// <summary>Checks the lines that the workers have printed (Worker/Mixed.cs).</summary>
internal sealed class MixedResults(IEnumerable<string> texts)
{
    private const int Permits = 2;

    private readonly ILookup<string, string[]> _lines = texts
        .SelectMany(text => text[..(text.LastIndexOf('\n') + 1)].Split('\n', StringSplitOptions.RemoveEmptyEntries))
        .Select(line => line.Split(' '))
        .ToLookup(line => line[0]);

    public void Check()
    {
        Once("guarded", 1, "a number was written twice under the lock");
        Once("id", 1, "an id was issued twice");
        Once("done", 1, "an item was completed twice");
        AtMost(1, [.. Intervals("led", 1)], "there were two leaders at once");
        AtMost(Permits, [.. Intervals("entered", 1)], "there were more holders than permits");
        AtMost(100, [.. Intervals("read", 1), .. Intervals("wrote", 100)], "a writer overlapped with another holder");

        long sum = Numbers("sum", 1).Single();
        Assert.InRange(sum, _lines["count"].Count(), _lines["try-count"].Count());

        var done = Words("try-do", 1);
        Assert.All(Words("added", 1), item => Assert.True(done.Contains(item), $"item {item} was added, but never delivered"));
        Assert.Subset(Words("try-add", 1), Words("done", 1));

        Once("record", 1, "a position of the log was used twice");
        var records = _lines["record"].ToDictionary(line => line[1], line => line[2]);
        Assert.Equal(records.Count, records.Keys.Max(long.Parse));
        Assert.All(_lines["appended"], line => Assert.Equal(line[2], records[line[1]]));
        Assert.Equal(records.Count, records.Values.Distinct().Count());
    }

    private void Once(string kind, int place, string what)
    {
        Assert.True(_lines[kind].Count() > 20, $"only {_lines[kind].Count()} lines start with {kind}");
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
