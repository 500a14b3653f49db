using BenchmarkDotNet.Attributes;
using Quorate.Protocols.Pbft;
using Quorate.Runtime.Signatures.Cryptography;

namespace Quorate.Benchmarks;

/// <summary>Measures the time to create and to verify one signature (docs/internals/decisions/0054).</summary>
#pragma warning disable CA1001 // Remove does it
public class SignatureBenchmarks
#pragma warning restore CA1001
{
    private readonly string _directory = Path.Join(Path.GetTempPath(), "quorate-bench-" + Path.GetRandomFileName());
    private ThreadKeys _keys = null!;
    private SignatureClaim _claim;
    private ulong _number;

    [GlobalSetup]
    public void Make()
    {
        var self = new Signer(new ReplicaId(1), 11);
        var key = MemberKey.Create(_directory);
        var known = new KnownKeys();
        known.Add(self, key.Public);
        _keys = new ThreadKeys(key, self, known, new VerifiedClaims());
        _claim = new SignatureClaim(self, new Digest(1, 2, 3, 4), _keys.Sign(new Digest(1, 2, 3, 4)));
    }

    [GlobalCleanup]
    public void Remove()
    {
        _keys.Dispose();
        Directory.Delete(_directory, recursive: true);
    }

    [Benchmark]
    public ReadOnlyMemory<byte> Sign() => _keys.Sign(new Digest(++_number, 2, 3, 4));

    /// <summary>Never seen before: what does not hold is not remembered, and costs the same.</summary>
    [Benchmark]
    public bool Verify() => _keys.Verify(_claim with { Signed = new Digest(++_number, 9, 9, 9) });

    [Benchmark]
    public bool VerifyAgain() => _keys.Verify(_claim);
}
