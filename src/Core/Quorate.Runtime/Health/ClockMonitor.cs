using System.Globalization;
using Quorate.Runtime.Membership;
using Quorate.Runtime.Sessions;

namespace Quorate.Runtime.Health;

/// <summary>Reports wall clocks that differ from each other or from the log, in the status, the log and the metrics (time.md §3).</summary>
internal sealed class ClockMonitor(SessionHost root, IReadOnlyList<Partition> partitions, PeerLoads loads, IEventLog eventLog)
{
    /// <summary>How long the status reports that log time is ahead. That can last for years, and an operator cannot change it.</summary>
    private const long LogAheadMicros = 600_000_000;

    private ReplicaId[] _skewed = [];
    private long? _logAheadSince;

    /// <summary>Gets the largest difference between the clock of a reachable member and the cluster's time.</summary>
    public long SkewMillis { get; private set; }

    /// <summary>Gets how far the highest timestamp in this member's partitions is ahead of the cluster's time.</summary>
    public long LogAheadMillis { get; private set; }

    public IReadOnlyList<string> Warnings { get; private set; } = [];

    private ClusterClock Clock => root.Time.Clock;

    /// <summary>Compares the clocks. It runs about once per second.</summary>
    public void Check(Instant now)
    {
        Clock.Compare(root.Self, root.Configuration);
        CheckMembers();
        CheckLog(now);
        var warnings = _skewed.Select(DescribeSkew);
        Warnings = [.. now.Micros - _logAheadSince < LogAheadMicros ? warnings.Append(DescribeLog()) : warnings];
    }

    private void CheckMembers()
    {
        ReplicaId[] reachable = [.. root.Configuration.Members.Select(static m => m.Id).Where(id => loads.Of(id) is not null)];
        ReplicaId[] skewed = [.. reachable.Where(id => ClusterClock.IsSkewed(SkewOf(id)))];
        SkewMillis = reachable.Select(id => Math.Abs(SkewOf(id))).DefaultIfEmpty().Max();
        foreach (var id in skewed.Except(_skewed))
            eventLog.Log(LogEvent.ClockSkew, Severity.Warning, DescribeSkew(id) + ": synchronize the clocks, for example with NTP");
        foreach (var id in _skewed.Except(skewed).Intersect(reachable))
            eventLog.Log(LogEvent.ClockSkew, Severity.Info, $"the clock of member {id.Value} agrees with the others again");
        _skewed = skewed;
    }

    private void CheckLog(Instant now)
    {
        long newest = partitions.Select(static p => p.Sessions).Append(root).Max(static s => s.Table.LogTimeMillis);
        LogAheadMillis = Math.Max(0, newest - Clock.StampMillis);
        if (!ClusterClock.IsSkewed(LogAheadMillis))
            _logAheadSince = null;
        else if (_logAheadSince is null)
        {
            _logAheadSince = now.Micros;
            eventLog.Log(LogEvent.ClockSkew, Severity.Warning, DescribeLog() + ". No action is needed if the clocks are right now");
        }
    }

    private long SkewOf(ReplicaId id) => Clock.SkewOf(id, id == root.Self);

    private string DescribeSkew(ReplicaId id) =>
        $"the clock of member {id.Value} is {Text(Math.Abs(SkewOf(id)))} {(SkewOf(id) > 0 ? "ahead of" : "behind")} "
        + (Clock.HasMajority ? "the majority's" : $"that of member {root.Self.Value}");

    private string DescribeLog() => $"the log has a timestamp that is {Text(LogAheadMillis)} in the future, so a clock is or was wrong";

    private static string Text(long millis)
    {
        var (unit, name) = millis switch
        {
            < 120_000 => (1_000, "seconds"),
            < 7_200_000 => (60_000, "minutes"),
            < 172_800_000 => (3_600_000, "hours"),
            _ => (86_400_000, "days"),
        };
        return string.Create(CultureInfo.InvariantCulture, $"{(millis + unit / 2) / unit:N0} {name}");
    }
}
