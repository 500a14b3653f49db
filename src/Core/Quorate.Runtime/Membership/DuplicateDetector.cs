using Quorate.Protocols.Quorums;
using Quorate.Runtime.Health;
using Quorate.Transport;

namespace Quorate.Runtime.Membership;

/// <summary>
/// Detects that two processes use one member id (storage.md §6.6). The process that is not at the member's address must not take part,
/// because several such copies could be a quorum. The members that refuse it raise a warning.
/// </summary>
/// <param name="wasFormed">Whether the directory belonged to the cluster before this start.</param>
internal sealed class DuplicateDetector(Member member, bool wasFormed)
{
    /// <summary>How long refusals must continue to prove a second process. Before that, the first one may just have lost power.</summary>
    private const long ProofMicros = 2 * LinkLimits.DuplicateMicros;

    private readonly SortedList<byte, Refusals> _refusers = Recall(member.Store.History.Refusers);
    private readonly SortedList<byte, (Refusals Times, HandshakeMessage Hello)> _callers = [];

    /// <summary>The first and the last of a series of refusals.</summary>
    private readonly record struct Refusals(long First, long Last)
    {
        /// <summary>Gets the value for refusals from before this start. It is neither proven nor recent.</summary>
        public static Refusals Recalled => new(-ClusterAnswers.AnswerMicros, -ClusterAnswers.AnswerMicros);

        public bool IsProven => Last - First >= ProofMicros;

        public bool IsRecent(Instant now) => now.Micros - Last < ClusterAnswers.AnswerMicros;

        public static Refusals After(Refusals? earlier, Instant now) =>
            new(earlier is { } known && known.IsRecent(now) ? known.First : now.Micros, now.Micros);
    }

    /// <summary>Gets a value indicating whether a member of this cluster is linked to another process with this member's id.</summary>
    public bool IsDuplicate
    {
        get
        {
            bool isDuplicate = _refusers.Count > 0;
            Mutants.Swap(Mutant.DuplicateKeepsServing, ref isDuplicate, false);
            return isDuplicate;
        }
    }

    /// <summary>Records a refusal. Claims are not authenticated, so a keyed group ignores them.</summary>
    public void OnRefusedBy(ReplicaId peer, ClusterClaim claim)
    {
        bool mayBeCopied = wasFormed || member.Facts.Of(peer) is not null; // it may have been copied since that peer accepted it
        if (claim.Cluster != member.ClusterId || !mayBeCopied || member.Options.Group is not null)
            return;
        Refusals? earlier = _refusers.TryGetValue(peer.Value, out var known) ? known : null;
        bool wasProven = earlier is { IsProven: true };
        if (!claim.HasTwin && !wasProven)
            _refusers.Remove(peer.Value); // the peer has since found the other process to be gone or outdated
        if (!claim.HasTwin || member.Directories.Peers.IsOlder(peer))
            return;
        var refusals = _refusers[peer.Value] = wasProven ? known with { Last = member.Now.Micros } : Refusals.After(earlier, member.Now);
        if (refusals.IsProven && !wasProven)
            member.Notes.Log(LogEvent.OlderCopy, Severity.Error, DescribeSelf());
    }

    /// <summary>Records a second process with a peer's id.</summary>
    public void OnRefusing(in HandshakeMessage caller, RefusalReason reason)
    {
        if (reason != RefusalReason.DuplicateId || caller.Id == member.Options.Self)
            return;
        Refusals? earlier = _callers.TryGetValue(caller.Id.Value, out var known) ? known.Times : null;
        _callers[caller.Id.Value] = (Refusals.After(earlier, member.Now), caller);
    }

    /// <summary>
    /// Forgets the refusals whose author has dialed this process. An accepted dial is not enough, because a restarted peer accepts the
    /// process that calls first. The author of an earlier start's refusal may be gone for good, so a quorum can overrule it.
    /// </summary>
    public void Poll()
    {
        for (int i = _refusers.Count - 1; i >= 0; i--)
        {
            bool isOverruled = _refusers.Values[i] == Refusals.Recalled && HasQuorumOfOriginals();
            if (isOverruled || member.Mesh.IsUpBothWays(new ReplicaId(_refusers.Keys[i])))
                _refusers.RemoveAt(i);
        }
        if (!IsSaved(member.Store.History.Refusers))
            member.Store.History.SetRefusers([.. _refusers.Keys]);
        member.Facts.AnnounceDuplicate(IsDuplicate);
    }

    public IEnumerable<string> Warnings()
    {
        if (IsDuplicate)
            yield return DescribeSelf();
        foreach (var (_, caller) in _callers.Values.Where(c => c.Times.IsProven && c.Times.IsRecent(member.Now)))
            if (!HandshakeRules.AreDifferentClusters(member.ClusterId, caller.Cluster))
                yield return $"a second process runs as member {caller.Id.Value} (it advertises {AddressesOf(caller)}), and is refused: stop it";
    }

    private bool IsSaved(byte[] saved)
    {
        foreach (byte id in saved)
            if (!_refusers.ContainsKey(id))
                return false;
        return saved.Length == _refusers.Count;
    }

    /// <summary>With a keys file, both processes advertise the same peer address, so only the HTTP address tells them apart.</summary>
    private string AddressesOf(in HandshakeMessage caller) =>
        member.Options.Group is not null && caller.Http.Length > 0 ? $"the HTTP address {caller.Http}" : caller.Address;

    private static SortedList<byte, Refusals> Recall(byte[] refusers)
    {
        Mutants.Swap(Mutant.DuplicateForgottenAtRestart, ref refusers, []);
        return new(refusers.ToDictionary(static id => id, static _ => Refusals.Recalled));
    }

    /// <summary>Determines whether this process is a quorum with members that have dialed it, and that are no duplicates themselves.</summary>
    private bool HasQuorumOfOriginals() => Membership.HasQuorum(member.KnownConfiguration, new Originals(member.PeerView));

    private string DescribeSelf() =>
        $"another process already runs as member {member.Options.Self.Value}, according to "
        + $"{ListFormat.Members(_refusers.Keys.Select(static id => new ReplicaId(id)))}, so this process does not participate in the "
        + "cluster. Stop it, or restart it if the other process has been stopped. To use a copy of a data directory, run `quorate "
        + "recover` on the copy, and give it its own member list";

    private readonly struct Originals(PeerView peers) : IVoterValues
    {
        public long ValueOf(ConfiguredMember voter) =>
            voter.Id == peers.Self || (peers.IsLinkedBothWays(voter.Id) && peers.FactOf(voter.Id) is { IsDuplicate: false }) ? 1 : 0;
    }
}
