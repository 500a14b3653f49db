#if MUTANTS
using Quorate.Protocols.Pbft;

namespace Quorate.Runtime.Certified;

/// <summary>
/// Makes a member Byzantine for tests. Under its valid signature, it sends conflicting batches, votes for values that were never proposed,
/// and reports false states. It is not part of release builds.
/// </summary>
internal sealed class ByzantineSender
{
    private Prng _random = new(7);

    /// <summary>Returns the messages to send instead: the original, a corrupted one, or both.</summary>
    public ProtocolMessage[] Outgoing(ProtocolMessage message)
    {
        if (_random.Below(2) == 0)
            return [message];
        var lie = Corrupt(message);
        return ReferenceEquals(lie, message) || _random.Below(2) == 0 ? [lie] : [lie, message];
    }

    private ProtocolMessage Corrupt(ProtocolMessage message)
    {
        return message switch
        {
            Assignment { Order: var o, Batch: { IsNull: false } b }
                when !o.Seal.IsSealed && new Batch(b.StampMillis + 1 + _random.Below(3), b.Envelopes) is var other => new Assignment(
                new Signed<PrePrepare>(new PrePrepare(o.Statement.View, o.Statement.Slot, other.Digest), o.Seal),
                other
            ),
            Signed<Prepare> { Statement: var p } m when !m.Seal.IsSealed => new Signed<Prepare>(new Prepare(p.View, p.Slot, Any()), m.Seal),
            Signed<Commit> { Statement: var c } m when !m.Seal.IsSealed => new Signed<Commit>(new Commit(c.View, c.Slot, Any()), m.Seal),
            Signed<Checkpoint> { Statement.State: var s } m when !m.Seal.IsSealed => new Signed<Checkpoint>(
                new Checkpoint(s with { State = Any() }),
                m.Seal
            ),
            _ => message,
        };
    }

    public static byte[] Corrupt(byte[] result) => result.Length == 0 ? result : [.. result[..^1], (byte)~result[^1]];

    private Digest Any() => Digest.Of([(byte)_random.Below(3)]);
}
#endif
