using System.Diagnostics;
using System.Globalization;
using Quorate.Lab.Chaos.Clients;
using Quorate.Lab.Chaos.Members;
using Quorate.Simulation;

namespace Quorate.Lab.Chaos;

/// <summary>
/// Injects process faults: SIGKILL or SIGSTOP of the leader, a follower, a quorum or all members, and a full disk. It waits for all members
/// to recover after each. Leader faults are timed, and 60% of them run without network faults, to measure failover in isolation.
/// </summary>
internal sealed class ProcessFaultInjector(
    Ensemble ensemble,
    ChaosWorkload clients,
    IReadOnlyList<Probe> probes,
    NetworkFaultInjector injector,
    ChaosStatistics statistics,
    ChaosOptions options,
    Action<string> report,
    CancellationToken cancelled
)
{
    /// <summary>The time limit for a failover, and for a member to recover from a fault.</summary>
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(60);

    private readonly long _began = Stopwatch.GetTimestamp();
    private Prng _prng = new(options.Seed ^ 0xA4D);

    /// <summary>Gets the number of kills and pauses. A fault that affects several members counts once.</summary>
    public int FaultCount { get; private set; }

    /// <summary>Gets the number of signals sent, one per affected member.</summary>
    public int SignalCount { get; private set; }

    /// <summary>Gets the reason that the full-disk fault was skipped, or null.</summary>
    public string? SkippedFaults { get; private set; }

    public void Run()
    {
        WaitUntilAllServe();
        for (int fullDisks = 0; FaultCount < options.Kills && Elapsed < options.Seconds && !cancelled.IsCancellationRequested; )
        {
            // One fault in 25 is a full disk. The first comes early, so that a short run includes one.
            if (ensemble.IsQuorate && fullDisks < 1 + (FaultCount / 25) && FaultCount >= 5 + (25 * fullDisks))
            {
                fullDisks++;
                FillDisk();
            }
            else
                Inject();
            if (statistics.Violations.Count > 0 && ensemble.IsQuorate)
                return;
            report(
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"{ensemble.Name}: {FaultCount} of {options.Kills} kills and pauses, "
                        + $"{statistics.Acknowledged:#,0} operations, {Elapsed:0} s"
                )
            );
        }
    }

    /// <summary>Waits until every member is available. Throws <see cref="BreachException"/> on a timeout.</summary>
    public void WaitUntilAllServe()
    {
        for (long start = Stopwatch.GetTimestamp(); ; Thread.Sleep(20))
        {
            int leaders = 0;
            int followers = 0;
            for (int i = 0; i < ensemble.Count; i++)
            {
                if (ensemble.ExitCodeOf(i) is { } code)
                    throw new BreachException(
                        "MemberLives",
                        $"member {i + 1} exited unexpectedly with code {code}:\n{ensemble.LogTailOf(i)}"
                    );
                string role = ensemble.RoleOf(i);
                if (role == "leader")
                    leaders++;
                else if (role.Length > 0)
                    followers++;
            }
            if (leaders == 1 && leaders + followers == ensemble.Count)
                return;
            if (Stopwatch.GetElapsedTime(start) > s_timeout)
                throw new BreachException(
                    "Progress",
                    $"some members are still not serving {s_timeout.TotalSeconds} s after the last process fault"
                );
            cancelled.ThrowIfCancellationRequested();
        }
    }

    private double Elapsed => Stopwatch.GetElapsedTime(_began).TotalSeconds;

    private void Inject()
    {
        int leader = Leader();
        int other = (leader + 1 + (int)_prng.Below(ensemble.Count - 1)) % ensemble.Count;
        int[] quorum = [.. Enumerable.Range(0, (ensemble.Count / 2) + 1).Select(i => (leader + i) % ensemble.Count)];
        switch (_prng.Below(20))
        {
            case < 8:
                InjectAtLeader(leader, kill: true);
                break;
            case < 12:
                InjectAtLeader(leader, kill: false);
                break;
            case < 14:
                Inject("kill -9 of a follower", [other], kill: true);
                break;
            case < 15:
                Inject("SIGSTOP of a follower", [other], kill: false);
                break;
            case < 17:
                Inject("SIGSTOP of the leader for less than the election timeout", [leader], kill: false, (int)_prng.Between(10, 200));
                break;
            case < 18:
                Inject("kill -9 of a quorum, including the leader", quorum, kill: true);
                break;
            case < 19:
                Inject("kill -9 of all members", [.. Enumerable.Range(0, ensemble.Count)], kill: true);
                break;
            default:
                Inject("SIGSTOP of a quorum, including the leader", quorum, kill: false, (int)_prng.Between(100, 1_500));
                break;
        }
        WaitUntilAllServe();
        Thread.Sleep((int)_prng.Between(50, 400));
    }

    private void InjectAtLeader(int leader, bool kill)
    {
        bool calm = _prng.Chance(0.6);
        var probe = probes[(leader + 1 + (int)_prng.Below(ensemble.Count - 1)) % ensemble.Count];
        if (calm)
        {
            injector.Calm();
            Thread.Sleep(300); // let all connections recover
            WaitUntilAllServe();
            leader = Leader();
            probe = probes[(leader + 1) % ensemble.Count];
        }
        WaitFor(() => clients.Invoke(() => probe.Ready), "the probe client is not connected");
        statistics.RecordFault(kill ? "kill -9 of the leader" : "SIGSTOP of the leader");
        FaultCount++;
        SignalCount++;
        long since = kill ? ensemble.Kill(leader) : ensemble.Stop(leader);
        try
        {
            var found = probe.FirstAcknowledgementAfter(since);
            if (!found.Wait(s_timeout))
                throw new BreachException(
                    "Progress",
                    $"no write was acknowledged within {s_timeout.TotalSeconds} s after the leader was killed or paused"
                );
            statistics.RecordFailover(new FailoverTime(kill ? "kill -9" : "SIGSTOP", calm, found.Result.Millis, found.Result.Reconnected));
            if (calm)
                injector.Resume();
            Thread.Sleep((int)_prng.Between(20, 800));
        }
        finally
        {
            if (calm)
                injector.Resume();
            if (!kill)
                ensemble.Continue(leader);
        }
        if (!kill)
            return;
        ensemble.WaitForExit(leader);
        ensemble.Start(leader);
    }

    private void Inject(string what, int[] members, bool kill, int millis = 0)
    {
        statistics.RecordFault(what);
        FaultCount++;
        SignalCount += members.Length;
        foreach (int member in members)
        {
            if (kill)
                ensemble.Kill(member);
            else
                ensemble.Stop(member);
        }
        Thread.Sleep(millis > 0 ? millis : (int)_prng.Between(0, 1_200));
        foreach (int member in members)
        {
            if (kill)
            {
                ensemble.WaitForExit(member);
                ensemble.Start(member);
                if (_prng.Chance(0.2))
                    KillDuringStartup(member);
            }
            else
                ensemble.Continue(member);
        }
    }

    private void KillDuringStartup(int member)
    {
        statistics.RecordFault("kill -9 of a member that is starting");
        FaultCount++;
        SignalCount++;
        Thread.Sleep((int)_prng.Between(50, 400));
        ensemble.Kill(member);
        ensemble.WaitForExit(member);
        ensemble.Start(member);
    }

    /// <summary>The space that a full disk gets back: enough for a few segments and a snapshot.</summary>
    private const int SpareMebibytes = 160;

    /// <summary>Moves a member's data to a small tmpfs, fills it, frees the space again, and checks that writes resume.</summary>
    private void FillDisk()
    {
        int member = _prng.Chance(0.5) ? Leader() : (int)_prng.Below(ensemble.Count);
        string own = ensemble.DataOf(member);
        using var disk = SmallDisk.Mount(Path.Combine(ensemble.DirectoryOf(member), "small"), SmallDisk.MebibytesOf(own) + SpareMebibytes);
        if (disk is null)
        {
            SkippedFaults = "a full disk: mounting a tmpfs needs root";
            return;
        }
        Move(member, own, disk.Path, (member, disk.Path));
        statistics.RecordFault("a full disk");
        var diskFiller = clients.Launch(() => new DiskFiller(clients, ensemble.ClientAddresses));
        try
        {
            disk.Fill(1 << 20);
            for (
                long start = Stopwatch.GetTimestamp();
                Stopwatch.GetElapsedTime(start).TotalSeconds < 20 && clients.Invoke(() => diskFiller.Refused) == 0;
                Thread.Sleep(50)
            )
                if (ensemble.ExitCodeOf(member) is { } code)
                    throw new BreachException(
                        "MemberLives",
                        $"member {member + 1} exited with code {code} on a full disk:\n{ensemble.LogTailOf(member)}"
                    );
            if (clients.Invoke(() => diskFiller.Refused) > 0)
                statistics.RecordFault("a full disk: writes refused");
            Thread.Sleep(500);
            disk.Empty();
            WaitFor(() => clients.Invoke(() => diskFiller.LastAccepted), "writes are still rejected after disk space was freed");
            clients.Post(diskFiller.Clear);
            WaitFor(() => clients.Invoke(() => diskFiller.Cleared), "the large nodes could not be deleted");
        }
        finally
        {
            clients.Invoke(() =>
            {
                diskFiller.Leave(orderly: true);
                return true;
            });
        }
        WaitUntilAllServe();
        Directory.Delete(own, recursive: true);
        Move(member, disk.Path, own, null);
    }

    private void Move(int member, string from, string to, (int, string)? moved)
    {
        ensemble.Kill(member);
        ensemble.WaitForExit(member);
        SmallDisk.Copy(from, to);
        ensemble.Moved = moved;
        ensemble.Start(member);
        WaitUntilAllServe();
    }

    private int Leader()
    {
        int leader = -1;
        int Find() => Enumerable.Range(0, ensemble.Count).FirstOrDefault(i => ensemble.RoleOf(i) == "leader", -1);
        WaitFor(() => (leader = Find()) >= 0, "no leader was elected");
        return leader;
    }

    private void WaitFor(Func<bool> condition, string otherwise)
    {
        for (long start = Stopwatch.GetTimestamp(); !condition(); Thread.Sleep(10))
        {
            cancelled.ThrowIfCancellationRequested();
            if (Stopwatch.GetElapsedTime(start) > s_timeout)
                throw new BreachException("Progress", $"{otherwise} after {s_timeout.TotalSeconds} s");
        }
    }
}
