using Quorate.Protocols.Pbft;
using Quorate.Runtime.Signatures;
using Quorate.Runtime.Signatures.Cryptography;
using Quorate.Storage;

namespace Quorate.Runtime.Tests.Signatures;

/// <summary>Tests the real implementation of signatures.</summary>
public sealed class SignatureThreadsTests : IDisposable
{
    private static readonly Signer s_one = new(new ReplicaId(1), 11),
        s_two = new(new ReplicaId(2), 12);
    private readonly string _directory = Path.Join(Path.GetTempPath(), "quorate-keys-" + Path.GetRandomFileName());
    private readonly SemaphoreSlim _completed = new(0);
    private readonly MemberKey _key,
        _other;
    private readonly SignatureThreads _signatures;

    public SignatureThreadsTests()
    {
        _key = MemberKey.Create(Path.Join(_directory, "1"));
        _other = MemberKey.Create(Path.Join(_directory, "2"));
        _signatures = new SignatureThreads(_key, s_one, () => _completed.Release(), threads: 3);
    }

    public void Dispose()
    {
        _signatures.Dispose();
        _completed.Dispose();
        Directory.Delete(_directory, recursive: true);
    }

    private sealed class Work(Action<IKeys> run) : SignatureWork
    {
        public override void Run(IKeys keys) => run(keys);
    }

    /// <summary>Submits work and waits for its result.</summary>
    private T Ask<T>(Func<IKeys, T> question, SignatureThreads? signatures = null)
    {
        T answer = default!;
        (signatures ?? _signatures).Submit(new Work(keys => answer = question(keys)));
        Take(signatures);
        return answer;
    }

    private SignatureWork Take(SignatureThreads? signatures = null)
    {
        SignatureWork work;
        while (!(signatures ?? _signatures).TryComplete(out work))
            Assert.True(_completed.Wait(TimeSpan.FromSeconds(30)), "the work did not complete");
        return work;
    }

    private static Digest DigestOf(string what) => Digest.Of(System.Text.Encoding.UTF8.GetBytes(what));

    [Fact]
    public void A_signature_is_valid_only_for_its_signer_and_its_content()
    {
        var signature = Ask(keys => keys.Sign(DigestOf("a")));
        Assert.Equal(64, signature.Length);
        Assert.True(Ask(keys => keys.Verify(new SignatureClaim(s_one, DigestOf("a"), signature))));
        // An envelope names only the directory.
        Assert.True(Ask(keys => keys.Verify(new SignatureClaim(new Signer(default, 11), DigestOf("a"), signature))));
        foreach (var by in new[] { s_two, new Signer(s_two.Id, 11), new Signer(s_one.Id, 12) })
            Assert.False(Ask(keys => keys.Verify(new SignatureClaim(by, DigestOf("a"), signature))));
        Assert.False(Ask(keys => keys.Verify(new SignatureClaim(s_one, DigestOf("b"), signature))));
        byte[] corrupted = signature.ToArray();
        corrupted[40] ^= 1;
        Assert.False(Ask(keys => keys.Verify(new SignatureClaim(s_one, DigestOf("a"), corrupted))));
        foreach (int length in new[] { 0, 1, 63 })
            Assert.False(Ask(keys => keys.Verify(new SignatureClaim(s_one, DigestOf("a"), signature[..length]))));
        Assert.False(Ask(keys => keys.Verify(new SignatureClaim(s_one, DigestOf("a"), new byte[72]))));
    }

    [Fact]
    public void A_signature_of_another_member_is_valid_once_its_key_is_known_and_a_directory_keeps_its_first_key()
    {
        using var second = new SignatureThreads(_other, s_two, () => _completed.Release(), threads: 1);
        var claim = new SignatureClaim(s_two, DigestOf("a"), Ask(keys => keys.Sign(DigestOf("a")), second));
        Assert.False(Ask(keys => keys.Verify(claim)));
        Assert.True(Ask(keys => keys.Verify(claim, _other.Public))); // a client that supplies its key
        _signatures.AddKey(s_two, _other.Public);
        Assert.True(Ask(keys => keys.Verify(claim)));

        // An attacker registers another key under a member's directory number.
        _signatures.AddKey(new Signer(default, s_two.Directory), _key.Public);
        Assert.False(
            Ask(keys => keys.Verify(new SignatureClaim(new Signer(default, s_two.Directory), DigestOf("b"), keys.Sign(DigestOf("b")))))
        );
        Assert.True(Ask(keys => keys.Verify(claim)));
    }

    [Fact]
    public void Work_completes_in_the_order_of_its_submission()
    {
        using var first = new ManualResetEventSlim();
        var works = new List<SignatureWork> { new Work(_ => first.Wait(TimeSpan.FromSeconds(30))) };
        for (int i = 0; i < 200; i++)
            works.Add(new Work(keys => keys.Sign(DigestOf("x"))));
        works.Add(new Work(_ => first.Set())); // runs on another thread, while the first work still waits
        foreach (var w in works)
            _signatures.Submit(w);
        foreach (var w in works)
            Assert.Same(w, Take());
        Assert.False(_signatures.TryComplete(out _));
    }

    [Fact]
    public void An_exception_of_a_work_item_is_rethrown_when_it_is_completed()
    {
        _signatures.Submit(new Work(_ => throw new InvariantException("Broken", "as planned")));
        Assert.Throws<InvariantException>(() => Take());
        Assert.Equal(s_one, Ask(keys => keys.Own));
    }

    [Fact]
    public void A_verified_claim_is_cached_by_its_key_its_content_and_its_signature()
    {
        var verified = new VerifiedClaims();
        var claim = new SignatureClaim(s_one, DigestOf("a"), new byte[64]);
        Assert.False(verified.Contains(_key.Public, claim));
        verified.Add(_key.Public, claim);
        Assert.True(verified.Contains(_key.Public, claim));
        Assert.False(verified.Contains(_other.Public, claim));
        byte[] corrupted = new byte[64];
        corrupted[63] = 1;
        Assert.False(verified.Contains(_key.Public, claim with { Signature = corrupted }));
        Assert.False(verified.Contains(_key.Public, claim with { Signed = DigestOf("b") }));
    }

    [Fact]
    public void A_file_without_a_P256_private_key_is_refused()
    {
        string data = Path.Join(_directory, "3");
        Assert.Contains("quorate keys new", Assert.Throws<StorageRefusal>(() => MemberKey.Read(data)).Message, StringComparison.Ordinal);
        Directory.CreateDirectory(data);
        using var rsa = System.Security.Cryptography.RSA.Create(2048);
        using var curve = System.Security.Cryptography.ECDsa.Create(System.Security.Cryptography.ECCurve.NamedCurves.nistP384);
        foreach (
            string text in new[]
            {
                "",
                "nonsense",
                rsa.ExportPkcs8PrivateKeyPem(),
                curve.ExportPkcs8PrivateKeyPem(),
                curve.ExportSubjectPublicKeyInfoPem(),
            }
        )
        {
            File.WriteAllText(MemberKey.PathIn(data), text);
            Assert.Contains(
                "does not contain a P-256",
                Assert.Throws<StorageRefusal>(() => MemberKey.Read(data)).Message,
                StringComparison.Ordinal
            );
        }
    }
}
