using Quorate.Protocols.Pbft;
using Quorate.Runtime.Signatures;
using Quorate.Runtime.Signatures.Cryptography;
using Quorate.Transport;

namespace Quorate.Runtime.Tests.Signatures;

/// <summary>Tests the real implementation of link keys: two members derive a secret that no other member knows.</summary>
public sealed class LinkThreadTests : IDisposable
{
    private readonly string _directory = Path.Join(Path.GetTempPath(), "quorate-links-" + Path.GetRandomFileName());
    private readonly SemaphoreSlim _completed = new(0);
    private readonly List<IDisposable> _disposables = [];
    private readonly MemberKey[] _keys;
    private readonly KeyedGroup _group;

    public LinkThreadTests()
    {
        _keys = [.. Enumerable.Range(1, 4).Select(id => MemberKey.Create(Path.Join(_directory, $"{id}")))];
        _group = GroupOf("pbft");
    }

    public void Dispose()
    {
        foreach (var disposable in _disposables)
            disposable.Dispose();
        _completed.Dispose();
        Directory.Delete(_directory, recursive: true);
    }

    private KeyedGroup GroupOf(string protocol) =>
        new(
            protocol,
            _keys.Select((key, i) => new ConfiguredMember(new ReplicaId((byte)(i + 1)), (ulong)(i + 11), true, $"m{i}:1", Key: key.Public))
        );

    private LinkThread Open(int place, KeyedGroup group)
    {
        var self = new Signer(new ReplicaId((byte)(place + 1)), (ulong)(place + 11));
        var signatures = new SignatureThreads(_keys[place], self, () => { }, threads: 1);
        foreach (var m in group.Formed.Members)
            signatures.AddKey(new Signer(m.Id, m.Directory), m.Key);
        var links = new LinkThread(signatures, _keys[place], self, group, () => _completed.Release());
        _disposables.AddRange([links, signatures]);
        Assert.InRange(links.Card.Length, 1, LinkLimits.MaxCardBytes);
        return links;
    }

    private byte[]? Ask(LinkThread links, byte id, ulong directory, byte[] card)
    {
        links.BeginVerify(new CardQuery(new ReplicaId(id), directory, card));
        CardQuery answered;
        while (!links.TryComplete(out answered))
            Assert.True(_completed.Wait(TimeSpan.FromSeconds(30)), "the work did not complete");
        return answered.Secret;
    }

    [Fact]
    public void Two_members_share_a_secret_that_a_third_does_not_know()
    {
        LinkThread one = Open(0, _group),
            two = Open(1, _group),
            three = Open(2, _group);
        byte[] secret = Ask(one, 2, 12, two.Card.ToArray())!;
        Assert.Equal(32, secret.Length);
        Assert.Equal(secret, Ask(two, 1, 11, one.Card.ToArray()));
        Assert.NotEqual(secret, Ask(three, 1, 11, one.Card.ToArray()));
        Assert.NotEqual(secret, Ask(three, 2, 12, two.Card.ToArray()));
        Assert.NotEqual(one.Card.ToArray(), Open(0, _group).Card.ToArray()); // each run has its own card
    }

    [Fact]
    public void A_card_is_valid_only_for_its_owner_in_its_group()
    {
        LinkThread one = Open(0, _group),
            two = Open(1, _group),
            elsewhere = Open(1, GroupOf("other"));
        byte[] card = two.Card.ToArray();
        Assert.NotNull(Ask(one, 2, 12, card));
        Assert.Null(Ask(one, 3, 13, card));
        Assert.Null(Ask(one, 2, 13, card));
        Assert.Null(Ask(one, 9, 99, card));
        Assert.Null(Ask(one, 2, 12, elsewhere.Card.ToArray()));
        foreach (int length in new[] { 0, 10, 64, 65, 127 })
            Assert.Null(Ask(one, 2, 12, card[..length]));
        for (int at = 0; at < card.Length; at += 9)
        {
            byte[] corrupted = [.. card];
            corrupted[at] ^= 4;
            Assert.Null(Ask(one, 2, 12, corrupted));
        }
    }
}
