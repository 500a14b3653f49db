using Xunit.Abstractions;

namespace Quorate.Interop.Tests.Kills;

/// <summary>Kills and pauses members under load, and compares the clients' history with the final tree.</summary>
public sealed class KillsTests(FaultRun run, ITestOutputHelper output) : IClassFixture<FaultRun>
{
    [Fact]
    public void Service_resumes_after_each_fault()
    {
        var s = run.Completed;
        var text = string.Join(
            '\n',
            s.History.Faults.Select(f => $"{f.At, 6:0.0} s  {f.What, -28} next acknowledgement after {f.RecoverySeconds * 1000:0} ms")
        );
        output.WriteLine(text);
        output.WriteLine(
            $"registers {s.History.Registers.Count}, counter {s.History.Counter.Count}, log {s.History.Log.Count}, locks {s.History.Lock.Count}; unknown outcomes {s.History.Unknown}, sessions resumed {s.History.Resumed}, sessions lost {s.History.Lost}"
        );
        Assert.Equal(7, s.History.Faults.Count);
        Assert.All(s.History.Faults, f => Assert.True(f.RecoverySeconds < 30, text));
    }

    [Fact]
    public void No_client_observes_a_violation() =>
        Assert.True(run.Completed.History.Violations.IsEmpty, string.Join('\n', run.Completed.History.Violations.Take(30)));

    [Fact]
    public void Nothing_acknowledged_is_lost()
    {
        var s = run.Completed;
        Assert.True(s.History.Registers.Count > 100, "Too few writes were acknowledged: " + s.History.Registers.Count);
        Assert.Empty(s.History.LostIn(s.FinalTree));
    }

    [Fact]
    public void Versions_and_zxids_increase_together()
    {
        foreach (var line in run.Completed.History.Registers.Concat(run.Completed.History.Counter).GroupBy(w => w.Path))
        {
            var sorted = line.OrderBy(w => w.Version).ToList();
            foreach (var (a, b) in sorted.Zip(sorted.Skip(1)))
            {
                Assert.True(a.Version != b.Version, $"{line.Key}: version {a.Version} was acknowledged twice");
                Assert.True(a.Zxid < b.Zxid, $"{line.Key}: version {a.Version} has zxid {a.Zxid:x}, version {b.Version} has {b.Zxid:x}");
            }
        }
        var all = run.Completed.History.Registers.Concat(run.Completed.History.Counter).Select(w => w.Zxid).ToList();
        Assert.Equal(all.Count, all.Distinct().Count());
    }

    [Fact]
    public void The_counter_is_exact()
    {
        var s = run.Completed;
        var (version, data) = s.FinalTree.Nodes["/counter"];
        Assert.Equal(version.ToString(System.Globalization.CultureInfo.InvariantCulture), data);
        Assert.InRange(version, s.History.Counter.Count, s.History.Counter.Count + s.History.Unknown);
    }

    [Fact]
    public void Sequential_names_are_unique() =>
        Assert.Equal(run.Completed.History.Log.Count, run.Completed.History.Log.Distinct().Count());

    [Fact]
    public void The_lock_has_one_holder_at_a_time()
    {
        var held = run.Completed.History.Lock.Where(h => h.To > h.From).OrderBy(h => h.From).ToList();
        Assert.True(held.Count > 20, "The lock was granted too rarely: " + held.Count);
        foreach (var (a, b) in held.Zip(held.Skip(1)))
        {
            Assert.True(
                a.To <= b.From,
                $"client {a.Client} held from {a.From:0.000} to {a.To:0.000}, client {b.Client} from {b.From:0.000} to {b.To:0.000}"
            );
            Assert.True(a.Czxid < b.Czxid || (a.Czxid == b.Czxid && a.Client == b.Client), "An older lock node was granted later.");
        }
    }

    [Fact]
    public void Ephemeral_nodes_are_deleted_with_their_sessions() => Assert.Empty(run.Completed.FinalTree.Ephemerals);

    [Fact]
    public void All_members_end_with_the_same_tree() => Assert.Empty(run.Completed.FinalDifferences);
}
