using Quorate.Wire;

namespace Quorate.Client.Tests.Connected;

/// <summary>Who is there, as users see it, at a real member.</summary>
public class MembersTests(OneMember member) : IClassFixture<OneMember>
{
    private static readonly TimeSpan s_long = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task Whoever_watches_hears_of_members_and_clients_and_of_what_they_say()
    {
        await using var one = Named("one");
        using var stop = new CancellationTokenSource(s_long);
        await using var watched = one.Members.WatchAsync(stop.Token).GetAsyncEnumerator(stop.Token);
        var self = await NextAsync(watched, p => p.IsMember);
        Assert.Equal(("1", 1, member.Address, QuorateVersion.Text), (self.Id, self.Member, self.Address, self.Version));

        var two = Named("two");
        await two.ConnectAsync(stop.Token);
        var came = await NextAsync(watched, p => p.Name == "two");
        Assert.Equal((1, QuoratePeerState.Here), (came.Member, came.State));
        var saying = NextAsync(watched, p => p.Load == 7);
        Assert.Equal(3, (await one.Members.ListAsync(stop.Token)).Count); // whoever waits for news goes on waiting
        two.Members.Describe("zone=a", load: 7);
        var said = await saying;
        Assert.Equal(("two", "zone=a", came.Id), (said.Name, said.Labels, said.Id));
        Assert.Equal(["", "one", "two"], (await one.Members.ListAsync(stop.Token)).Select(p => p.Name));
        await two.DisposeAsync();
        Assert.Equal(QuoratePeerState.Left, (await NextAsync(watched, p => !p.IsThere)).State);
    }

    [Fact]
    public async Task What_does_not_fit_is_refused_at_once()
    {
        await using var one = Named("one");
        Assert.Throws<ArgumentException>(() => one.Members.Describe("no label"));
        Assert.Throws<ArgumentOutOfRangeException>(() => one.Members.Describe("zone=a", 256));
        string labels = string.Join(',', Enumerable.Range(0, 30).Select(i => $"a-long-key-{i}=b"));
        Assert.Throws<ArgumentException>(() => one.Members.Describe(labels));
    }

    /// <summary>Its list is whole, and what it does not have any more is gone.</summary>
    [Fact]
    public void Another_member_tells_of_everybody_and_only_what_differs_is_told()
    {
        static PeerRecord Line(ulong id, byte state = PeerRecord.Alive, byte load = 0) => new(id, state, true, load, id, "", "", "", "");
        var known = new SortedDictionary<ulong, PeerRecord>();
        Assert.Equal([Line(1), Line(2)], ConnectedMembers.Differences(known, new PeerUpdate(7, 1, true, [Line(1), Line(2)])));
        Assert.Equal(
            [Line(1, PeerRecord.Dead), Line(2, load: 9), Line(3)],
            ConnectedMembers.Differences(known, new PeerUpdate(8, 1, true, [Line(2, load: 9), Line(3)]))
        );
        Assert.Equal(
            [Line(2, PeerRecord.Left)],
            ConnectedMembers.Differences(known, new PeerUpdate(8, 2, false, [Line(1, PeerRecord.Dead), Line(2, PeerRecord.Left), Line(3)]))
        );
        Assert.Equal([3UL], known.Keys);
    }

    private QuorateClient Named(string name) => QuorateClient.Create($"{member.Address};clientName={name}");

    private static async Task<QuoratePeer> NextAsync(IAsyncEnumerator<QuoratePeer> watched, Func<QuoratePeer, bool> wanted)
    {
        while (await watched.MoveNextAsync())
            if (wanted(watched.Current))
                return watched.Current;
        throw new InvalidOperationException("it ended");
    }
}
