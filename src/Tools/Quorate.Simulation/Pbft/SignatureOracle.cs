using Quorate.Protocols.Pbft;

namespace Quorate.Simulation.Pbft;

/// <summary>
/// Creates and verifies simulated signatures. An adversary can replay and recombine any signature that it has seen, but can sign only with
/// its own key.
/// </summary>
internal sealed class SignatureOracle(ulong secret)
{
    private readonly SortedDictionary<ulong, ReplicaId> _owners = [];

    /// <summary>The signature domain. In production it names the protocol, the incarnation and the partition.</summary>
    public static Digest Domain { get; } = Digest.Of("quorate-pbft-v1"u8);

    /// <summary>Registers a key: a member's directory id, or a client's number.</summary>
    public void Register(ulong key, ReplicaId owner = default) => _owners[key] = owner;

    public Func<Digest, ReadOnlyMemory<byte>> SignerOf(ulong key) => digest => BitConverter.GetBytes(Make(key, digest));

    public bool Holds(in SignatureClaim claim) =>
        _owners.TryGetValue(claim.By.Directory, out var owner)
        && (claim.By.Id.IsNone || claim.By.Id == owner)
        && claim.Signature.Length == 8
        && BitConverter.ToUInt64(claim.Signature.Span) == Make(claim.By.Directory, claim.Signed);

    /// <summary>Verifies all signatures in a message, as a host does before its core sees it.</summary>
    public bool Verifies(ProtocolMessage message)
    {
        var claims = new List<SignatureClaim>();
        return SignatureClaims.Collect(message, Domain, claims) && claims.TrueForAll(claim => Holds(claim));
    }

    private ulong Make(ulong key, Digest digest)
    {
        var print = default(Fingerprint);
        print.Add(secret);
        print.Add(key);
        digest.AddTo(ref print);
        return print.Value;
    }
}
