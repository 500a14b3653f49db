using Quorate.Runtime.Groups;
using Quorate.Runtime.Membership;
using Quorate.Runtime.Sessions;
using Quorate.Storage;
using Quorate.Transport;

namespace Quorate.Runtime.Joining;

/// <summary>Decides at the leader whether a candidate may join, and under which id (joining.md §4).</summary>
internal sealed class Admissions(
    Instance instance,
    SessionHost root,
    Mesh mesh,
    MemberDrains drains,
    RemovalNotifier removals,
    IdentityFile identity,
    VoterTarget target
)
{
    /// <summary>How long a candidate's card counts as a request.</summary>
    private const long RequestMicros = 2_000_000;

    private long _openSince = Instant.Never;
    private int _memberCount;

    /// <summary>Gets a value indicating whether the cluster would admit a candidate.</summary>
    public bool HasPlace => _openSince != Instant.Never;

    private ClusterConfiguration Present => root.Configuration;

    /// <summary>Gets an id that a recovery or a restore has left without a directory. Its successor receives its replicas at once.</summary>
    private ConfiguredMember? Vacancy => Array.Find(Present.Members, static m => m is { Directory: 0, Returning: true });

    public void Reset() => _openSince = Instant.Never;

    /// <summary>Returns the candidates that have recently asked to join.</summary>
    public List<Contact> Requests(long now) =>
        [.. instance.View.Contacts.Where(c => now - c.HeardAt < RequestMicros && IsAdmissible(c.Answer))];

    /// <summary>Determines whether a candidate's card is older than the place it could take. It may have stopped or joined since.</summary>
    public bool NeedsConfirmation(Contact candidate)
    {
        bool isOlder = _openSince != Instant.Never && candidate.HeardAt <= _openSince;
        Mutants.Swap(Mutant.StaleRequestAdmitted, ref isOlder, false);
        return isOlder;
    }

    /// <summary>Returns the requests that may be granted. A full cluster admits only a candidate whose zone needs a voter.</summary>
    public List<Contact> Eligible(ObservedMember[] observed, List<Contact> requests) =>
        IsFull(observed) && Vacancy is null ? requests.FindAll(c => NeedsZone(observed, c.Card!.Zone)) : requests;

    /// <summary>Notes whether the cluster has a place for another member, and returns the state of the eligible requests for it.</summary>
    public Admission Update(ObservedMember[] observed, List<Contact> requests, long now)
    {
        bool hasPlace = (!IsFull(observed) || requests.Count > 0) && observed.Length < Math.Min(Limits.MaxMembers, identity.MaxSeen + 1);
        _openSince =
            !hasPlace && Vacancy is null ? Instant.Never
            : observed.Length < _memberCount ? now
            : Math.Min(_openSince, now);
        _memberCount = observed.Length;
        return _openSince == Instant.Never || requests.Count == 0 ? Admission.None
            : requests.TrueForAll(NeedsConfirmation) ? Admission.Expected
            : Admission.Confirmed;
    }

    /// <summary>Returns the first confirmed candidate as a learner, or <see langword="null"/> if no id is free.</summary>
    public ConfiguredMember? Next(List<Contact> requests)
    {
        var card = requests.Find(c => !NeedsConfirmation(c))!.Card!;
        var id = Vacancy?.Id ?? MemberIds.Next(Present, IsTaken, removals.RecentlyRemoved.Select(static removed => removed.Member.Id));
        return id.IsNone ? null : new ConfiguredMember(id, card.Directory, false, card.Address);
    }

    /// <summary>Determines whether voters share a zone, and no member could spread them. Only a healthy member's zone is known.</summary>
    private static bool NeedsZone(ObservedMember[] observed, string zone)
    {
        string[] voting = [.. observed.Where(static m => m is { Votes: true, Zone.Length: > 0 }).Select(static m => m.Zone)];
        return zone.Length > 0
            && !voting.Contains(zone)
            && voting.Distinct().Count() < voting.Length
            && Array.TrueForAll(observed, m =>
                m is { IsHealthy: true, IsStaying: true } && (m.Zone.Length == 0 || voting.Contains(m.Zone))
            );
    }

    private bool IsFull(ObservedMember[] observed) => observed.Count(static m => m.IsStaying) >= target.MaxMembers;

    private bool IsTaken(ReplicaId id) => mesh.AdvertisedBy(id) is not null || drains.IsNamed(id);

    /// <summary>Determines whether a candidate would take the seat that this member gives it.</summary>
    private bool IsAdmissible(InstanceCard? card) =>
        card is { Member: null }
        && instance.CouldAdmit(card)
        && instance.Clusters.Rival is null
        && instance.MayJoin(instance.Clusters.Sighting!, card.Sighting)
        && instance.Settings.DescribeLoopbackMix(card.Address) is null
        && !Array.Exists(Present.Members, m => m.Directory == card.Directory);
}
