using Quorate.Runtime.Joining;
using Quorate.Storage;

namespace Quorate.Runtime.Tests.Rivals;

/// <summary>How a cluster enters a meeting.</summary>
internal enum Past
{
    New,
    Dormant,
    Serving,
}

/// <summary>How the later cluster of a pair came about.</summary>
internal enum Birth
{
    Empty,
    Restored,
    RestoredFromThird,

    /// <summary>An operator has recovered the earlier one, and named it as gone.</summary>
    Recovered,

    /// <summary>An operator has named the earlier one as gone, and started empty.</summary>
    Ordered,
}

/// <summary>One of two clusters with the same name, reduced to one member that applies <see cref="RivalRules"/>.</summary>
internal sealed class Namesake(ClusterSighting sighting, Past past, bool hasQuorum, bool isOfEarlierRelease)
{
    public const long Second = 1_000_000;
    public const long LockMicros = 5 * Second;

    private CardFinding _finding = new(null, false, 0, IsAsking: past != Past.Serving);
    private RivalDecision _decision = new(RivalReason.None, ClusterWait.None, 0, IsAsking: false);
    private long _servedAt = past == Past.Serving ? 0 : CardEvidence.LongAgo;

    public ClusterSighting Sighting { get; private set; } =
        sighting with
        {
            Stage = past == Past.New ? ClusterStage.HasLog : ClusterStage.HasServed,
        };

    public Past Past => past;

    public bool HasQuorum => hasQuorum;

    public bool IsOfEarlierRelease => isOfEarlierRelease;

    public bool Serves { get; private set; } = past == Past.Serving;

    public bool Yields => _finding.Rival is not null;

    /// <summary>Gets its card. Release 0.3.0 states no age, order or quorum, and any log counts as having served.</summary>
    public RivalCard Card =>
        isOfEarlierRelease
            ? new(Sighting with { Stage = ClusterStage.HasServed, CreatedMillis = 0 }, true, Serves, false, false, true)
            : new(Sighting, true, Serves, hasQuorum, Yields, false);

    public bool Dismisses(RivalCard card, long now) => !isOfEarlierRelease && RivalRules.Dismisses(Sighting, _servedAt, card, now);

    /// <summary>Runs a poll. Whatever is not given is known to be absent.</summary>
    public void Poll(long now, RivalCard? card = null, ClusterSighting? notice = null, bool hasAskedAll = true, bool hasReadNotices = true)
    {
        var seen = new CardEvidence(isOfEarlierRelease ? Card.Sighting : Sighting, card is null ? [] : [card], _servedAt)
        {
            Successor = notice is not null && Sighting.MayBeReplacedBy(notice) ? notice : null,
            AsksUntil = RivalRules.CardMicros,
            HasAskedAll = hasAskedAll,
            HasReadNotices = hasReadNotices,
        };
        if (!isOfEarlierRelease)
        {
            _finding = RivalRules.FindRival(seen, _finding, now);
            _decision = RivalRules.Decide(new([], [], 1) { LockMicros = LockMicros }, _finding, _decision, now);
        }
        Serves = hasQuorum && _decision.Verdict == RivalVerdict.Serve;
        if (Serves)
            (_servedAt, Sighting) = (now, Sighting with { Stage = ClusterStage.HasServed });
    }

    public override string ToString() => $"{past}{(hasQuorum ? "" : " without quorum")}{(isOfEarlierRelease ? " of 0.3.0" : "")}";
}

/// <summary>Two clusters of one name that are about to meet.</summary>
/// <param name="IsClockBehind">Whether the later cluster records the earlier time of creation.</param>
internal sealed record NamesakePair(Namesake Earlier, Namesake Later, Birth Birth, bool IsClockBehind)
{
    private const ulong EarlierId = 1;

    /// <summary>Gets every pair. Only one cluster may be of release 0.3.0, which knows no orders and cannot read newer backups.</summary>
    public static IEnumerable<NamesakePair> All =>
        from birth in Enum.GetValues<Birth>()
        from isClockBehind in Both
        from first in States
        from second in States
        where !second.IsOld || (!first.IsOld && birth is Birth.Empty or Birth.RestoredFromThird)
        let later = LaterSighting(birth, isClockBehind)
        select new NamesakePair(
            new(SightingOf(EarlierId, 0) with { CreatedMillis = 2_000 }, first.Past, first.HasQuorum, first.IsOld),
            new(later, second.Past, second.HasQuorum, second.IsOld),
            birth,
            isClockBehind
        );

    public bool IsOrdered => Birth is Birth.Recovered or Birth.Ordered;

    private static bool[] Both => [false, true];

    private static IEnumerable<(Past Past, bool HasQuorum, bool IsOld)> States =>
        from past in Enum.GetValues<Past>()
        from hasQuorum in Both
        from isOld in Both
        where hasQuorum || past != Past.Serving
        select (past, hasQuorum, isOld);

    public override string ToString() => $"{Earlier}, {Later}, {Birth}{(IsClockBehind ? ", clock behind" : "")}";

    private static ClusterSighting SightingOf(ulong cluster, ulong origin) => new(cluster, origin, new(0, ClusterConfiguration.None));

    private static ClusterSighting LaterSighting(Birth birth, bool isClockBehind) =>
        SightingOf(
            2,
            birth switch
            {
                Birth.Restored or Birth.Recovered => EarlierId,
                Birth.RestoredFromThird => 3,
                _ => 0,
            }
        ) with
        {
            CreatedMillis = isClockBehind ? 1_000 : 3_000,
            IsConfirmed = birth is Birth.Recovered or Birth.Ordered,
            GivenUp = birth is Birth.Recovered or Birth.Ordered ? [EarlierId] : [],
        };
}
