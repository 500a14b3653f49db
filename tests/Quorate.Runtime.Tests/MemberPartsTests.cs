using Quorate.Runtime.Health;
using Quorate.Runtime.Membership;
using Quorate.Runtime.Tests.Support;
using Quorate.Storage;
using Quorate.Transport;

namespace Quorate.Runtime.Tests;

/// <summary>Tests parts of member 1 without a <see cref="Member"/>. Its mesh is linked with two other voters.</summary>
public sealed class MemberPartsTests : IDisposable
{
    private readonly SessionCluster _cluster = new();
    private readonly MemberStore _store;
    private readonly PeerRuns _runs;
    private readonly PeerView _peers;
    private readonly QuorumMonitor _quorum;

    public MemberPartsTests()
    {
        _store = MemberStore.Open(new Simulation.SimDisk(1), new StorageOptions { DataDirectory = "/data", Self = Own.Id }, Own, Own);
        var known = _cluster.Configuration.With(Recorded(1) with { Directory = _store.Identity.Directory });
        _runs = new PeerRuns(Own.Mesh);
        foreach (var node in _cluster.Nodes.Skip(1))
            _runs.Set(node.Id, node.Directory, node.Run);
        _peers = new PeerView(Own.Mesh, _runs, new PeerFacts(Own.Mesh, new PeerFact(1, "", 0)), _store.Identity, () => known);
        _quorum = new QuorumMonitor(Own.Sessions, _peers, _store, joining: null, Own);
    }

    private SessionNode Own => _cluster[1];

    public void Dispose() => _store.Dispose();

    [Fact]
    public void A_link_implies_neither_an_announcement_nor_the_recorded_directory()
    {
        var peer = Recorded(2);
        Assert.Equal((true, true, false), (_peers.IsLinked(peer.Id), _peers.IsLinkedAsRecorded(peer), _peers.HasAnnounced(peer.Id)));
        LoseData(2);
        Assert.Equal((true, false), (_peers.IsLinked(peer.Id), _peers.IsLinkedAsRecorded(peer)));
        Kill(2);
        Assert.Equal((false, 0UL), (_peers.IsLinked(peer.Id), _peers.DirectoryOf(peer.Id)));
        Assert.False(_peers.IsLinkedAsRecorded(peer with { Directory = 0 }));
        Assert.True(_peers.IsLinkedBothWays(Own.Id) && _peers.HasAnnounced(Own.Id));
    }

    [Fact]
    public void The_quorum_counts_as_lost_five_seconds_after_most_voters_returned_empty()
    {
        LoseData(2);
        PollLeaderless(0, 10);
        Assert.Empty(_quorum.Loss);
        LoseData(3);
        PollLeaderless(11, 15);
        Assert.Empty(_quorum.Loss);
        PollLeaderless(16);
        Assert.Contains("members 2, 3 came back without current data", _quorum.Loss, StringComparison.Ordinal);
    }

    [Fact]
    public void Unreachable_voters_are_reported_after_a_minute_and_never_as_lost()
    {
        Kill(2);
        Kill(3);
        PollLeaderless(0, 59);
        Assert.Null(_quorum.Absence);
        PollLeaderless(60);
        Assert.NotNull(_quorum.Absence);
        Assert.Empty(_quorum.Loss);
        _quorum.Poll(At(61), isLeaderless: false);
        Assert.Null(_quorum.Absence);
    }

    [Fact]
    public void A_forwarded_request_completes_at_most_once_and_only_while_it_is_pending()
    {
        var requests = new ForwardedRequests<string>(Own.Mesh, FrameKind.Changes, At(1));
        List<(ulong, string)> results = [];
        bool Send(ulong number, byte leader) =>
            requests.TrySend(new(leader), number, static _ => { }, result => results.Add((number, result)));
        Assert.True(Send(1, leader: 2) && Send(2, leader: 3) && Send(3, leader: 3));
        Assert.False(Send(4, leader: 9));

        requests.Forget(3);
        requests.CompleteAllSentTo(new(2), "lost");
        for (ulong number = 1; number <= 4; number++)
            requests.Complete(number, "done");

        Assert.Equal([(1, "lost"), (2, "done")], results);
    }

    private static Instant At(int seconds) => new(seconds * 1_000_000L, seconds * 1_000L);

    private ConfiguredMember Recorded(int id) => _cluster.Configuration.Find(_cluster[id].Id)!;

    private void LoseData(int id) => _runs.Set(_cluster[id].Id, _cluster[id].Directory + 100, run: 1);

    private void Kill(int id)
    {
        _cluster[id].Endpoint.Kill();
        _cluster.Network.Until(() => !Own.Mesh.IsUp(_cluster[id].Id));
    }

    private void PollLeaderless(params int[] seconds)
    {
        foreach (int second in seconds)
            _quorum.Poll(At(second), isLeaderless: true);
    }
}
