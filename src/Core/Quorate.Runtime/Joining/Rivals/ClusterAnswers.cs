using Quorate.Transport;

namespace Quorate.Runtime.Membership;

/// <summary>Remembers the members of other clusters that have recently refused a dial, or dialed this member (storage.md §6.6).</summary>
internal sealed class ClusterAnswers
{
    /// <summary>How long an answer counts. It spans a redial, and a dial at another address of the member that times out.</summary>
    public const long AnswerMicros = 2 * LinkLimits.DialMicros;

    private readonly List<Answer> _answers = [];

    private readonly record struct Answer(ReplicaId Dialed, string Address, ClusterClaim Claim, long Until)
    {
        public bool IsCall => Dialed.IsNone;
    }

    public bool IsEmpty => _answers.Count == 0;

    public long NextExpiry { get; private set; } = Instant.Never;

    /// <summary>Gets the claims and addresses, starting with those of the dialed members, which are more complete.</summary>
    public IEnumerable<(ClusterClaim Claim, string Address)> All =>
        _answers.OrderBy(static a => a.IsCall).Select(static a => (a.Claim, a.Address));

    public IEnumerable<ClusterClaim> Claims => _answers.Select(static a => a.Claim);

    /// <summary>Determines whether a cluster answers at a listed address.</summary>
    public bool IsListed(ulong cluster) => _answers.Exists(a => !a.IsCall && a.Claim.Cluster == cluster);

    /// <summary>Determines whether a cluster dials this member, and therefore lists its address.</summary>
    public bool Calls(ulong cluster) => _answers.Exists(a => a.IsCall && a.Claim.Cluster == cluster);

    /// <summary>Records the answer at the address of a listed member, or a call if no member was dialed.</summary>
    public void Add(ReplicaId dialed, string address, ClusterClaim claim, Instant now)
    {
        _answers.RemoveAll(a => a.Dialed == dialed && (!a.IsCall || a.Claim == claim));
        _answers.Add(new Answer(dialed, address, claim, now.Micros + AnswerMicros));
        NextExpiry = _answers[0].Until;
    }

    /// <summary>Forgets a member that has connected as a member of this cluster. Returns whether it had answered.</summary>
    public bool Forget(ReplicaId peer) => Remove(a => (a.IsCall ? a.Claim.Member : a.Dialed) == peer);

    /// <summary>Forgets old answers. Returns whether there were any.</summary>
    public bool Expire(Instant now) => now.Micros >= NextExpiry && RemoveUpTo(now.Micros);

    private bool RemoveUpTo(long micros) => Remove(a => a.Until <= micros);

    private bool Remove(Predicate<Answer> match)
    {
        bool hasRemoved = _answers.RemoveAll(match) > 0;
        NextExpiry = IsEmpty ? Instant.Never : _answers[0].Until;
        return hasRemoved;
    }
}
