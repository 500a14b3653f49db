using Quorate.Simulation.Checkers;
using Quorate.Simulation.ZooKeeperClients;
using Quorate.ZooKeeper;

namespace Quorate.Simulation.Tests.Checkers;

/// <summary>Each checker is seen to fail.</summary>
public class ClientCheckersTests
{
    private static void Breaks(string promise, Action act) => Assert.Equal(promise, Assert.Throws<BreachException>(act).Promise);

    [Fact]
    public void A_lock_has_one_owner()
    {
        var locks = new LockChecker(1);
        locks.AssumeHeld(0, client: 1, session: 11, token: 5);
        locks.AssumeHeld(0, client: 1, session: 11, token: 5);
        locks.StopAssumingHeld(0, client: 1);
        locks.AssumeHeld(0, client: 2, session: 22, token: 6);
        locks.StopAssumingHeld(0, client: 1);
        Breaks("LockExclusion", () => locks.AssumeHeld(0, client: 3, session: 33, token: 7));
    }

    [Fact]
    public void Fencing_tokens_grow()
    {
        var locks = new LockChecker(2);
        locks.AssumeHeld(0, client: 1, session: 11, token: 5);
        locks.StopAssumingHeld(0, client: 1);
        locks.AssumeHeld(1, client: 2, session: 22, token: 4);
        Breaks("FencingGrows", () => locks.AssumeHeld(0, client: 2, session: 22, token: 4));
        Breaks("FencingGrows", () => locks.AssumeHeld(0, client: 2, session: 22, token: 5));
        locks.AssumeHeld(0, client: 2, session: 22, token: 6);
        Assert.Equal(3, locks.Owned);
    }

    [Fact]
    public void An_ephemeral_node_lives_as_long_as_its_session()
    {
        var nodes = new EphemeralChecker();
        nodes.Made("/l", session: 7, order: 10);
        nodes.Proved(7, called: 30);
        nodes.SawNone("/l", client: 2, called: 5, returned: 12); // it may have looked before it was made
        nodes.SawNone("/l", client: 2, called: 28, returned: 31); // or after its session's end
        nodes.Check();
        nodes.SawNone("/l", client: 2, called: 11, returned: 29);
        Breaks("EphemeralLives", nodes.Check);
    }

    [Fact]
    public void An_ephemeral_node_may_go_when_its_deletion_was_asked_for()
    {
        var nodes = new EphemeralChecker();
        nodes.Made("/l", session: 7, order: 10);
        nodes.Leaving("/l", session: 7, order: 15);
        nodes.Proved(7, called: 30);
        nodes.SawNone("/l", client: 2, called: 14, returned: 16);
        nodes.Check();
        nodes.Made("/l", session: 7, order: 20);
        nodes.SawNone("/l", client: 2, called: 21, returned: 22);
        Breaks("EphemeralLives", nodes.Check);
    }

    [Fact]
    public void An_ephemeral_node_goes_with_its_session()
    {
        var nodes = new EphemeralChecker();
        nodes.Ended(7, order: 20);
        nodes.SawOwner("/l", client: 2, owner: 7, called: 19);
        nodes.SawOwner("/l", client: 2, owner: 8, called: 21);
        Breaks("EphemeralGone", () => nodes.SawOwner("/l", client: 2, owner: 7, called: 21));
    }

    [Fact]
    public void A_watch_is_neither_lost_nor_late_nor_doubled()
    {
        var watches = new WatchChecker(1);
        watches.Armed("/a", existed: true, zxid: 5);
        watches.Shown("/a", true, Changed(5));
        Breaks("EventBeforeReply", () => watches.Shown("/a", true, Changed(6)));
        Breaks("EventBeforeReply", () => watches.Shown("/a", false, default));
        watches.Fired(WatchEvent.DataChanged, "/a", 6);
        Breaks("EventOnce", () => watches.Fired(WatchEvent.DataChanged, "/a", 7));
        watches.ArmedChildren("/a", 8);
        Breaks("EventOnce", () => watches.Fired(WatchEvent.DataChanged, "/a", 9));
        Breaks("EventBeforeReply", () => watches.Shown("/a", true, default(WireStat) with { Mzxid = 9, Pzxid = 9 }));
        watches.Fired(WatchEvent.Deleted, "/a", 10);
        Breaks("EventOnce", () => watches.Fired(WatchEvent.ChildrenChanged, "/a", 11));
        watches.Armed("/b", existed: false, zxid: 11);
        watches.Shown("/b", false, default);
        watches.Forget();
        watches.Shown("/b", true, Changed(12));
    }

    [Fact]
    public void An_event_comes_neither_before_its_change_nor_behind_its_reply()
    {
        var watches = new WatchChecker(1);
        watches.Armed("/a", existed: true, zxid: 5);
        watches.Fired(WatchEvent.DataChanged, "/a", 7);
        Breaks("EventNotEarly", () => watches.Replied(6));
        Breaks("EventNotEarly", () => watches.Shown("/a", true, Changed(5)));
        watches.Replied(9);
        watches.Armed("/a", existed: true, zxid: 8);
        Breaks("EventInOrder", () => watches.Fired(WatchEvent.DataChanged, "/a", 9));
        var unnamed = new WatchChecker(1);
        unnamed.Armed("/a", existed: true, zxid: 5);
        unnamed.Fired(WatchEvent.DataChanged, "/a", -1); // missed while it was away: the server names no zxid
        Breaks("EventNotEarly", () => unnamed.Shown("/a", true, Changed(5)));
    }

    [Fact]
    public void Members_show_the_same_tree()
    {
        static SortedDictionary<string, string> Tree(params string[] nodes) =>
            new(nodes.ToDictionary(n => n[..2], n => n), StringComparer.Ordinal);
        var trees = new TreeChecker();
        trees.Saw(1, Tree("/a 1", "/b 2"));
        trees.Saw(2, Tree("/a 1", "/b 2"));
        Breaks("ReplicasEqual", () => trees.Saw(3, Tree("/a 1", "/b 3")));
        Breaks("ReplicasEqual", () => trees.Saw(3, Tree("/a 1")));
        Breaks("ReplicasEqual", () => trees.Saw(3, Tree("/a 1", "/b 2", "/c 1")));
    }

    [Fact]
    public void A_write_asked_for_again_takes_effect_once_and_may_come_late()
    {
        var once = new OnceChecker();
        foreach (long number in (long[])[1, 2])
            once.Asked(number, client: 1);
        once.AskedAgain(1);
        once.Acknowledged(1, order: 3);
        once.Check([(1, 11), (2, 10)], asked: 9);
        Breaks("ExactlyOnce", () => once.Check([(1, 9), (1, 11), (2, 10)], asked: 9));
    }

    [Fact]
    public void A_node_is_made_where_there_is_none_and_deleted_where_there_is_one()
    {
        static Operation Op(int kind, long output, long at) =>
            new()
            {
                Client = 1,
                Key = 0,
                Kind = kind,
                Called = at,
                Returned = at + 1,
                Output = output,
            };
        Assert.Equal(
            LinearizabilityResult.Linearizable,
            Linearizability.Check(
                new PresenceModel(),
                [
                    Op(PresenceModel.Create, 1, 1),
                    Op(PresenceModel.Create, 0, 3),
                    Op(PresenceModel.Look, 1, 5),
                    Op(PresenceModel.Delete, 1, 7),
                    Op(PresenceModel.Look, 0, 9),
                ],
                out _
            )
        );
        Assert.Equal(
            LinearizabilityResult.Broken,
            Linearizability.Check(new PresenceModel(), [Op(PresenceModel.Create, 1, 1), Op(PresenceModel.Look, 0, 3)], out _)
        );
        Assert.Equal(LinearizabilityResult.Broken, Linearizability.Check(new PresenceModel(), [Op(PresenceModel.Delete, 1, 1)], out _));
        Assert.Equal(
            LinearizabilityResult.Broken,
            Linearizability.Check(new PresenceModel(), [Op(PresenceModel.Create, 1, 1), Op(PresenceModel.Create, 1, 3)], out _)
        );
    }

    private static WireStat Changed(long mzxid) => default(WireStat) with { Mzxid = mzxid };

    [Fact]
    public void A_write_takes_effect_once()
    {
        var once = new OnceChecker();
        foreach (long number in (long[])[1, 2, 3])
            once.Asked(number, client: 1);
        once.Acknowledged(1, order: 5);
        once.Refused(3);
        once.Check([(1, 10), (2, 11)], asked: 9);
        once.Check([(1, 10)], asked: 9);
        Breaks("ExactlyOnce", () => once.Check([(1, 10), (1, 11)], asked: 9));
        Breaks("ExactlyOnce", () => once.Check([(1, 10), (3, 11)], asked: 9));
        once.Check([(2, 10)], asked: 4);
        Breaks("NothingAcknowledgedLost", () => once.Check([(2, 10)], asked: 9));
        Breaks("ClientOrder", () => once.Check([(1, 11), (2, 10)], asked: 9));
    }

    [Fact]
    public void Zxids_and_versions_never_go_back()
    {
        var client = new SessionChecker(1, 1);
        client.Replied(5);
        client.Replied(0);
        client.Replied(5);
        Breaks("ZxidMonotone", () => client.Replied(4));
        client.Saw(0, 3, own: true);
        Breaks("ReadsAfterOwnWrites", () => client.Saw(0, 2, own: false));
        Breaks("VersionMonotone", () => client.Saw(0, 2, own: true));
    }

    [Fact]
    public void An_event_comes_once_and_before_what_shows_the_change()
    {
        var client = new SessionChecker(1, 1);
        client.Saw(0, 1, own: false);
        client.Armed(0, 1);
        Breaks("EventBeforeReply", () => client.Saw(0, 2, own: false));
        Breaks("EventNotLost", () => client.Check(0, 2));
        client.Check(0, 1);
        client.Fired(0);
        client.Saw(0, 2, own: false);
        Breaks("EventOnce", () => client.Fired(0));
        client.Armed(0, 2);
        client.Expired();
        client.Check(0, 9);
    }

    [Fact]
    public void Replicas_are_equal_at_equal_positions()
    {
        var digests = new DigestChecker();
        digests.At(7, 0xABC, 1);
        digests.At(8, 0xDEF, 1);
        digests.At(7, 0xABC, 2);
        Breaks("ReplicasEqual", () => digests.At(8, 0xABC, 2));
    }
}
