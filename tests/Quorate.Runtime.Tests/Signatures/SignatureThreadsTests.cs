using Quorate.Protocols.Pbft;
using Quorate.Runtime.Signatures;
using Quorate.Runtime.Signatures.Cryptography;
using Quorate.Storage;

namespace Quorate.Runtime.Tests.Signatures;

/// <summary>The real door of signatures.</summary>
public sealed class SignatureThreadsTests : IDisposable
{
    private static readonly Signer s_one = new(new ReplicaId(1), 11),
        s_two = new(new ReplicaId(2), 12);
    private readonly string _directory = Path.Join(Path.GetTempPath(), "quorate-keys-" + Path.GetRandomFileName());
    private readonly SemaphoreSlim _rung = new(0);
    private readonly MemberKey _key,
        _other;
    private readonly SignatureThreads _endpoint;

    public SignatureThreadsTests()
    {
        _key = MemberKey.Create(Path.Join(_directory, "1"));
        _other = MemberKey.Create(Path.Join(_directory, "2"));
        _endpoint = new SignatureThreads(_key, s_one, () => _rung.Release(), threads: 3);
    }

    public void Dispose()
    {
        _endpoint.Dispose();
        _rung.Dispose();
        Directory.Delete(_directory, recursive: true);
    }

    private sealed class Work(Action<IKeys> run) : SignatureWork
    {
        public override void Run(IKeys keys) => run(keys);
    }

    /// <summary>Asks, and takes the answer when the bell has rung for it.</summary>
    private T Ask<T>(Func<IKeys, T> question, SignatureThreads? endpoint = null)
    {
        T answer = default!;
        (endpoint ?? _endpoint).Submit(new Work(keys => answer = question(keys)));
        Take(endpoint);
        return answer;
    }

    private SignatureWork Take(SignatureThreads? endpoint = null)
    {
        SignatureWork work;
        while (!(endpoint ?? _endpoint).TryComplete(out work))
            Assert.True(_rung.Wait(TimeSpan.FromSeconds(30)), "no bell");
        return work;
    }

    private static Digest Said(string what) => Digest.Of(System.Text.Encoding.UTF8.GetBytes(what));

    [Fact]
    public void Its_signature_holds_for_its_name_its_words_and_nothing_else()
    {
        var signature = Ask(keys => keys.Sign(Said("a")));
        Assert.Equal(64, signature.Length);
        Assert.True(Ask(keys => keys.Verify(new SignatureClaim(s_one, Said("a"), signature))));
        Assert.True(Ask(keys => keys.Verify(new SignatureClaim(new Signer(default, 11), Said("a"), signature)))); // an envelope names the directory alone
        foreach (var by in new[] { s_two, new Signer(s_two.Id, 11), new Signer(s_one.Id, 12) })
            Assert.False(Ask(keys => keys.Verify(new SignatureClaim(by, Said("a"), signature))));
        Assert.False(Ask(keys => keys.Verify(new SignatureClaim(s_one, Said("b"), signature))));
        byte[] bent = signature.ToArray();
        bent[40] ^= 1;
        Assert.False(Ask(keys => keys.Verify(new SignatureClaim(s_one, Said("a"), bent))));
        foreach (int length in new[] { 0, 1, 63 })
            Assert.False(Ask(keys => keys.Verify(new SignatureClaim(s_one, Said("a"), signature[..length]))));
        Assert.False(Ask(keys => keys.Verify(new SignatureClaim(s_one, Said("a"), new byte[72]))));
    }

    [Fact]
    public void Another_members_holds_once_it_is_known_and_a_number_keeps_its_first_key()
    {
        using var second = new SignatureThreads(_other, s_two, () => _rung.Release(), threads: 1);
        var claim = new SignatureClaim(s_two, Said("a"), Ask(keys => keys.Sign(Said("a")), second));
        Assert.False(Ask(keys => keys.Verify(claim)));
        Assert.True(Ask(keys => keys.Verify(claim, _other.Public))); // a client that brings its key
        _endpoint.AddKey(s_two, _other.Public);
        Assert.True(Ask(keys => keys.Verify(claim)));

        // Somebody claims a member's number as the number of its own key.
        _endpoint.AddKey(new Signer(default, s_two.Directory), _key.Public);
        Assert.False(Ask(keys => keys.Verify(new SignatureClaim(new Signer(default, s_two.Directory), Said("b"), keys.Sign(Said("b"))))));
        Assert.True(Ask(keys => keys.Verify(claim)));
    }

    [Fact]
    public void Work_comes_back_in_the_order_in_which_it_was_asked_for()
    {
        using var first = new ManualResetEventSlim();
        var works = new List<SignatureWork> { new Work(_ => first.Wait(TimeSpan.FromSeconds(30))) };
        for (int i = 0; i < 200; i++)
            works.Add(new Work(keys => keys.Sign(Said("x"))));
        works.Add(new Work(_ => first.Set())); // by another thread, while the first one still waits
        foreach (var w in works)
            _endpoint.Submit(w);
        foreach (var w in works)
            Assert.Same(w, Take());
        Assert.False(_endpoint.TryComplete(out _));
    }

    [Fact]
    public void Work_that_throws_is_thrown_again_where_it_is_taken()
    {
        _endpoint.Submit(new Work(_ => throw new InvariantException("Broken", "as planned")));
        Assert.Throws<InvariantException>(() => Take());
        Assert.Equal(s_one, Ask(keys => keys.Own));
    }

    [Fact]
    public void A_claim_that_held_is_remembered_with_all_that_it_says()
    {
        var verified = new VerifiedClaims();
        var claim = new SignatureClaim(s_one, Said("a"), new byte[64]);
        Assert.False(verified.Contains(_key.Public, claim));
        verified.Add(_key.Public, claim);
        Assert.True(verified.Contains(_key.Public, claim));
        Assert.False(verified.Contains(_other.Public, claim));
        byte[] bent = new byte[64];
        bent[63] = 1;
        Assert.False(verified.Contains(_key.Public, claim with { Signature = bent }));
        Assert.False(verified.Contains(_key.Public, claim with { Signed = Said("b") }));
    }

    [Fact]
    public void A_file_that_is_no_key_of_ours_is_refused()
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
