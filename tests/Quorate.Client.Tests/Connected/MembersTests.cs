using Quorate.Wire;

namespace Quorate.Client.Tests.Connected;

/// <summary>Tests the list of members and clients against a real member.</summary>
public class MembersTests(MemberFixture member) : IClassFixture<MemberFixture>
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task A_watcher_sees_members_and_clients_and_their_descriptions()
    {
        await using var one = Named("one");
        using var stop = new CancellationTokenSource(s_timeout);
        await using var watched = one.Members.WatchAsync(stop.Token).GetAsyncEnumerator(stop.Token);
        var self = await NextAsync(watched, p => p.IsMember);
        Assert.Equal(("1", 1, member.Address, QuorateVersion.Text), (self.Id, self.Member, self.Address, self.Version));

        var two = Named("two");
        await two.ConnectAsync(stop.Token);
        var joined = await NextAsync(watched, p => p.Name == "two");
        Assert.Equal((1, QuoratePeerState.Here), (joined.Member, joined.State));
        var describing = NextAsync(watched, p => p.Load == 7);
        Assert.Equal(3, (await one.Members.ListAsync(stop.Token)).Count); // a listing does not end the pending watch
        two.Members.Describe("zone=a", load: 7);
        var described = await describing;
        Assert.Equal(("two", "zone=a", joined.Id), (described.Name, described.Labels, described.Id));
        Assert.Equal(["", "one", "two"], (await one.Members.ListAsync(stop.Token)).Select(p => p.Name));
        await two.DisposeAsync();
        Assert.Equal(QuoratePeerState.Left, (await NextAsync(watched, p => !p.IsThere)).State);
    }

    [Fact]
    public async Task An_invalid_description_is_refused_at_once()
    {
        await using var one = Named("one");
        Assert.Throws<ArgumentException>(() => one.Members.Describe("no label"));
        Assert.Throws<ArgumentOutOfRangeException>(() => one.Members.Describe("zone=a", 256));
        string labels = string.Join(',', Enumerable.Range(0, 30).Select(i => $"a-long-key-{i}=b"));
        Assert.Throws<ArgumentException>(() => one.Members.Describe(labels));
    }

    /// <summary>The other member sends a complete list, so a peer that is missing from it is gone.</summary>
    [Fact]
    public void After_a_change_of_member_only_the_differences_are_reported()
    {
        static PeerRecord Peer(ulong id, byte state = PeerRecord.Alive, byte load = 0) => new(id, state, true, load, id, "", "", "", "");
        var known = new SortedDictionary<ulong, PeerRecord>();
        Assert.Equal([Peer(1), Peer(2)], ConnectedMembers.Differences(known, new PeerUpdate(7, 1, true, [Peer(1), Peer(2)])));
        Assert.Equal(
            [Peer(1, PeerRecord.Dead), Peer(2, load: 9), Peer(3)],
            ConnectedMembers.Differences(known, new PeerUpdate(8, 1, true, [Peer(2, load: 9), Peer(3)]))
        );
        Assert.Equal(
            [Peer(2, PeerRecord.Left)],
            ConnectedMembers.Differences(known, new PeerUpdate(8, 2, false, [Peer(1, PeerRecord.Dead), Peer(2, PeerRecord.Left), Peer(3)]))
        );
        Assert.Equal([3UL], known.Keys);
    }

    private QuorateClient Named(string name) => QuorateClient.Create($"{member.Address};clientName={name}");

    private static async Task<QuoratePeer> NextAsync(IAsyncEnumerator<QuoratePeer> watched, Func<QuoratePeer, bool> wanted)
    {
        while (await watched.MoveNextAsync())
            if (wanted(watched.Current))
                return watched.Current;
        throw new InvalidOperationException("The watch ended.");
    }
}
