using Quorate.Protocols.Pbft;
using Quorate.Runtime.Signatures;
using Quorate.Simulation.Time;

namespace Quorate.Simulation.Signatures;

/// <summary>
/// The signature interface for one incarnation of a simulated process. Each operation takes simulated time and wakes the machine when it
/// completes.
/// </summary>
internal sealed class SimSignatures : ISignatures, IKeys
{
    private readonly SimKeyIssuer _issuer;
    private readonly PublicKey _own;
    private readonly Schedule _schedule;
    private readonly Alarm _wakeup;
    private readonly SortedDictionary<ulong, (ReplicaId Id, PublicKey Key)> _known = [];
    private readonly Queue<(SignatureWork Work, long Due)> _works = [];
    private Prng _random;
    private long _lastDue;

    public SimSignatures(SimKeyIssuer issuer, PublicKey own, Signer self, Schedule schedule, Action wakeup, ulong seed)
    {
        (_issuer, _own, Own, _schedule) = (issuer, own, self, schedule);
        _wakeup = new Alarm(schedule, wakeup);
        _random = new Prng(seed);
        AddKey(self, own);
    }

    public Signer Own { get; }

    /// <summary>The minimum and maximum duration of an operation.</summary>
    public (long Least, long Most) WorkMicros { get; set; } = (20, 300);

    public void AddKey(Signer signer, PublicKey key) => _known.TryAdd(signer.Directory, (signer.Id, key));

    public void Submit(SignatureWork work)
    {
        _lastDue = Math.Max(_lastDue, _schedule.NowMicros + _random.Between(WorkMicros.Least, WorkMicros.Most + 1));
        _works.Enqueue((work, _lastDue));
        _wakeup.SetEarlier(_lastDue);
    }

    public bool TryComplete(out SignatureWork work)
    {
        work = null!;
        if (!_works.TryPeek(out var first))
            return false;
        if (first.Due > _schedule.NowMicros)
        {
            _wakeup.SetEarlier(first.Due);
            return false;
        }
        work = _works.Dequeue().Work;
        work.Run(this);
        return true;
    }

    ReadOnlyMemory<byte> IKeys.Sign(in Digest signed) => _issuer.Sign(_own, signed);

    bool IKeys.Verify(in SignatureClaim claim) =>
        _known.TryGetValue(claim.By.Directory, out var known)
        && (claim.By.Id.IsNone || claim.By.Id == known.Id)
        && _issuer.Holds(known.Key, claim);

    bool IKeys.Verify(in SignatureClaim claim, in PublicKey key) => _issuer.Holds(key, claim);
}
