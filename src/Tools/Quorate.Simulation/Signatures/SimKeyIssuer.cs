using Quorate.Protocols.Pbft;

namespace Quorate.Simulation.Signatures;

/// <summary>
/// Issues simulated keys and keeps their secrets. An adversary can therefore sign only with the keys it was given, and can only replay
/// other signatures (pbft.md §5.2).
/// </summary>
internal sealed class SimKeyIssuer(ulong seed)
{
    /// <summary>The length of a real signature, so that messages have their true sizes.</summary>
    private const int SignatureBytes = 64;

    private readonly SortedDictionary<ulong, ulong> _secrets = [];
    private Prng _random = new(seed);

    public PublicKey New()
    {
        byte[] point = new byte[PublicKey.Bytes];
        for (int i = 0; i < point.Length; i += 8)
            BitConverter.TryWriteBytes(point.AsSpan(i), _random.Next());
        var key = PublicKey.Of(point);
        _secrets.Add(key.Number, _random.Next());
        return key;
    }

    public byte[] Sign(in PublicKey key, in Digest signed)
    {
        var print = default(Fingerprint);
        print.Add(_secrets[key.Number]);
        signed.AddTo(ref print);
        byte[] signature = new byte[SignatureBytes];
        BitConverter.TryWriteBytes(signature, print.Value);
        return signature;
    }

    public bool Holds(in PublicKey key, in SignatureClaim claim) =>
        !key.IsNone && _secrets.ContainsKey(key.Number) && claim.Signature.Span.SequenceEqual(Sign(key, claim.Signed));
}
