using Quorate.Protocols.Pbft;

namespace Quorate.Simulation.Pbft;

/// <summary>
/// Creates and verifies simulated signatures. An adversary can replay and recombine any signature that it has seen, but can sign only with
/// its own key.
/// </summary>
internal sealed class SignatureOracle(ulong secret)
{
    private readonly SortedDictionary<ulong, ReplicaId> _owners = [];

    /// <summary>Protocol, incarnation, partition.</summary>
    public static Digest Domain { get; } = Digest.Of("quorate-pbft-v1"u8);

    /// <summary>A member's key goes with its directory; a client's with its number.</summary>
    public void Register(ulong key, ReplicaId owner = default) => _owners[key] = owner;

    public Func<Digest, ReadOnlyMemory<byte>> SignerOf(ulong key) => digest => BitConverter.GetBytes(Make(key, digest));

    public bool Holds(in SignatureClaim claim) =>
        _owners.TryGetValue(claim.By.Directory, out var owner) && (claim.By.Id.IsNone || claim.By.Id == owner)
        && claim.Signature.Length == 8 && BitConverter.ToUInt64(claim.Signature.Span) == Make(claim.By.Directory, claim.Signed);

    /// <summary>What a host does with a message before its core sees it.</summary>
    public bool Verifies(ProtocolMessage message)
    {
        var claims = new List<SignatureClaim>();
        if (!SignatureClaims.Collect(message, Domain, claims)) return false;
        foreach (var c in claims)
            if (!Holds(c)) return false;
        return true;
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
