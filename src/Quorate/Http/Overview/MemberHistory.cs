using Quorate.Hosting;
using Quorate.Runtime;
using Quorate.Shell;
using Quorate.Transport.Sockets;

namespace Quorate.Http.Overview;

/// <summary>
/// Keeps a member's latest status, and its recent load and events. The event loop feeds it the status that it builds once per second for
/// the level metric. Readers never involve the event loop, and the member never reads the history.
/// </summary>
internal sealed class MemberHistory
{
    public const int MaxSamples = 900;
    public const int MaxEvents = 200;

    private readonly LoadSampler _sampler = new();
    private volatile StatusSnapshot? _latest;

    /// <summary>Gets a name for this run, because positions in the history start over after a restart.</summary>
    public string Run { get; } = Guid.NewGuid().ToString("N");

    public HistoryRing<LoadSample> Samples { get; } = new(MaxSamples);

    public HistoryRing<ClusterEvent> Events { get; } = new(MaxEvents);

    /// <summary>Gets the latest snapshot, or null before the first turn.</summary>
    public StatusSnapshot? Latest => _latest;

    /// <summary>Records a status. Runs on the event loop.</summary>
    public void Observe(Instant now, Member member, MemberStatus status, LoopMetrics metrics, TurnLatencies latencies)
    {
        var before = _latest;
        var details = status.Members.Select(view => MemberDetails.Of(status, view, before?.DetailsOf(view.Id), now));
        if (metrics is MemberMetrics)
        {
            details = details.Select(known => known.WithReports(member, before?.DetailsOf(known.Id)));
            if (member.Formed)
                status = MemberViews.WithQuorum(status, member.Sessions.Configuration);
        }
        var snapshot = new StatusSnapshot(now, status, [.. details])
        {
            BackupMillis = metrics is MemberMetrics ? member.Loads.Backup.Millis : 0,
        };
        foreach (var change in StatusChanges.Between(before, snapshot))
            Events.Add(change);
        if (_sampler.Take(now, RequestsOf(metrics), latencies, status) is { } sample)
            Samples.Add(sample);
        _latest = snapshot;
    }

    private static long RequestsOf(LoopMetrics metrics) =>
        metrics switch
        {
            RegisterMetrics registers => registers.Answered,
            RingMetrics ring => ring.Messages,
            _ => ((MemberMetrics)metrics).Received,
        };
}
