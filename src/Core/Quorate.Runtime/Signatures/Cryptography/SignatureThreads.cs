using System.Security.Cryptography;
using Quorate.Protocols.Pbft;

namespace Quorate.Runtime.Signatures.Cryptography;

/// <summary>Signs and verifies on worker threads. Each has its own key handles, and all share a cache of verified signatures.</summary>
internal sealed class SignatureThreads : ISignatures, IDisposable
{
    private readonly OrderedWorkerPool<SignatureWork, ThreadKeys> _works;

    /// <summary>Starts the threads.</summary>
    /// <param name="wakeup">Wakes the event loop when a result is ready.</param>
    /// <param name="threads">The number of threads, or 0 for one per processor, up to four.</param>
    public SignatureThreads(MemberKey own, Signer self, Action wakeup, int threads = 0)
    {
        var verified = new VerifiedClaims();
        Known.Add(self, own.Public);
        _works = new OrderedWorkerPool<SignatureWork, ThreadKeys>(
            "quorate-signatures",
            threads > 0 ? threads : Math.Clamp(Environment.ProcessorCount, 1, 4),
            () => new ThreadKeys(own, self, Known, verified),
            static (work, keys) => work.Run(keys),
            wakeup
        );
    }

    internal KnownKeys Known { get; } = new();

    public void AddKey(Signer signer, PublicKey key) => Known.Add(signer, key);

    /// <summary>Gets or sets how many small work items may still run on the event loop. It is set in turns with little input.</summary>
    public int InlineBudget { get; set; }

    public void Submit(SignatureWork work)
    {
        if (InlineBudget > 0 && work.IsSmall && _works.TryRunInline(work))
            InlineBudget--;
        else
            _works.Submit(work);
    }

    public bool TryComplete(out SignatureWork work) => _works.TryComplete(out work);

    public void Dispose() => _works.Dispose();
}

/// <summary>The key handles of one thread.</summary>
internal sealed class ThreadKeys(MemberKey own, Signer self, KnownKeys known, VerifiedClaims verified) : IKeys, IDisposable
{
    /// <summary>The size of a signature in the only accepted format: r and s, 32 bytes each (pbft.md §10).</summary>
    private const int SignatureBytes = 64;

    private readonly ECDsa _own = own.Open();
    private readonly Dictionary<PublicKey, ECDsa?> _open = [];

    public Signer Own => self;

    public ReadOnlyMemory<byte> Sign(in Digest signed)
    {
        Span<byte> hash = stackalloc byte[Digest.Bytes];
        signed.CopyTo(hash);
        byte[] signature = _own.SignHash(hash, DSASignatureFormat.IeeeP1363FixedFieldConcatenation);
        verified.Add(own.Public, new SignatureClaim(self, signed, signature)); // it comes back in batches and certificates
        return signature;
    }

    public bool Verify(in SignatureClaim claim) => known.Of(claim.By) is { IsNone: false } key && Verify(claim, key);

    public bool Verify(in SignatureClaim claim, in PublicKey key)
    {
        if (claim.Signature.Length != SignatureBytes)
            return false;
        if (verified.Contains(key, claim))
            return true;
        Span<byte> hash = stackalloc byte[Digest.Bytes];
        claim.Signed.CopyTo(hash);
        if (Opened(key)?.VerifyHash(hash, claim.Signature.Span, DSASignatureFormat.IeeeP1363FixedFieldConcatenation) != true)
            return false;
        verified.Add(key, claim);
        return true;
    }

    public void Dispose()
    {
        _own.Dispose();
        CloseAll();
    }

    private ECDsa? Opened(in PublicKey key)
    {
        if (_open.TryGetValue(key, out var opened))
            return opened;
        if (_open.Count >= Limits.OpenKeys)
            CloseAll();
        return _open[key] = MemberKey.Open(key);
    }

    private void CloseAll()
    {
        foreach (var opened in _open.Values)
            opened?.Dispose();
        _open.Clear();
    }
}
