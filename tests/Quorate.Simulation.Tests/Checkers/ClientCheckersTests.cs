using Quorate.Simulation.Checkers;
using Quorate.Simulation.ZooKeeperClients;
using Quorate.ZooKeeper;

namespace Quorate.Simulation.Tests.Checkers;

/// <summary>Verifies that each client-side checker detects a violation.</summary>
public class ClientCheckersTests
{
    private static void AssertViolates(string invariant, Action act) =>
        Assert.Equal(invariant, Assert.Throws<BreachException>(act).Promise);

    [Fact]
    public void A_lock_has_one_owner()
    {
        var locks = new LockChecker(1);
        locks.AssumeHeld(0, client: 1, session: 11, token: 5);
        locks.AssumeHeld(0, client: 1, session: 11, token: 5);
        locks.StopAssumingHeld(0, client: 1);
        locks.AssumeHeld(0, client: 2, session: 22, token: 6);
        locks.StopAssumingHeld(0, client: 1);
        AssertViolates("LockExclusion", () => locks.AssumeHeld(0, client: 3, session: 33, token: 7));
    }

    [Fact]
    public void Fencing_tokens_grow()
    {
        var locks = new LockChecker(2);
        locks.AssumeHeld(0, client: 1, session: 11, token: 5);
        locks.StopAssumingHeld(0, client: 1);
        locks.AssumeHeld(1, client: 2, session: 22, token: 4);
        AssertViolates("FencingGrows", () => locks.AssumeHeld(0, client: 2, session: 22, token: 4));
        AssertViolates("FencingGrows", () => locks.AssumeHeld(0, client: 2, session: 22, token: 5));
        locks.AssumeHeld(0, client: 2, session: 22, token: 6);
        Assert.Equal(3, locks.Owned);
    }

    [Fact]
    public void An_ephemeral_node_lives_as_long_as_its_session()
    {
        var nodes = new EphemeralChecker();
        nodes.Made("/l", session: 7, order: 10);
        nodes.Proved(7, called: 30);
        nodes.SawNone("/l", client: 2, called: 5, returned: 12); // the read may have happened before the node was created
        nodes.SawNone("/l", client: 2, called: 28, returned: 31); // or after the session ended
        nodes.Check();
        nodes.SawNone("/l", client: 2, called: 11, returned: 29);
        AssertViolates("EphemeralLives", nodes.Check);
    }

    [Fact]
    public void An_ephemeral_node_may_disappear_once_its_deletion_was_requested()
    {
        var nodes = new EphemeralChecker();
        nodes.Made("/l", session: 7, order: 10);
        nodes.Leaving("/l", session: 7, order: 15);
        nodes.Proved(7, called: 30);
        nodes.SawNone("/l", client: 2, called: 14, returned: 16);
        nodes.Check();
        nodes.Made("/l", session: 7, order: 20);
        nodes.SawNone("/l", client: 2, called: 21, returned: 22);
        AssertViolates("EphemeralLives", nodes.Check);
    }

    [Fact]
    public void An_ephemeral_node_is_deleted_with_its_session()
    {
        var nodes = new EphemeralChecker();
        nodes.Ended(7, order: 20);
        nodes.SawOwner("/l", client: 2, owner: 7, called: 19);
        nodes.SawOwner("/l", client: 2, owner: 8, called: 21);
        AssertViolates("EphemeralGone", () => nodes.SawOwner("/l", client: 2, owner: 7, called: 21));
    }

    [Fact]
    public void A_watch_event_is_neither_lost_nor_late_nor_duplicated()
    {
        var watches = new WatchChecker(1);
        watches.Armed("/a", existed: true, zxid: 5);
        watches.Shown("/a", true, Changed(5));
        AssertViolates("EventBeforeReply", () => watches.Shown("/a", true, Changed(6)));
        AssertViolates("EventBeforeReply", () => watches.Shown("/a", false, default));
        watches.Fired(WatchEvent.DataChanged, "/a", 6);
        AssertViolates("EventOnce", () => watches.Fired(WatchEvent.DataChanged, "/a", 7));
        watches.ArmedChildren("/a", 8);
        AssertViolates("EventOnce", () => watches.Fired(WatchEvent.DataChanged, "/a", 9));
        AssertViolates("EventBeforeReply", () => watches.Shown("/a", true, default(WireStat) with { Mzxid = 9, Pzxid = 9 }));
        watches.Fired(WatchEvent.Deleted, "/a", 10);
        AssertViolates("EventOnce", () => watches.Fired(WatchEvent.ChildrenChanged, "/a", 11));
        watches.Armed("/b", existed: false, zxid: 11);
        watches.Shown("/b", false, default);
        watches.Forget();
        watches.Shown("/b", true, Changed(12));
    }

    [Fact]
    public void An_event_arrives_neither_before_its_change_nor_after_a_reply_that_shows_it()
    {
        var watches = new WatchChecker(1);
        watches.Armed("/a", existed: true, zxid: 5);
        watches.Fired(WatchEvent.DataChanged, "/a", 7);
        AssertViolates("EventNotEarly", () => watches.Replied(6));
        AssertViolates("EventNotEarly", () => watches.Shown("/a", true, Changed(5)));
        watches.Replied(9);
        watches.Armed("/a", existed: true, zxid: 8);
        AssertViolates("EventInOrder", () => watches.Fired(WatchEvent.DataChanged, "/a", 9));
        var unnamed = new WatchChecker(1);
        unnamed.Armed("/a", existed: true, zxid: 5);
        unnamed.Fired(WatchEvent.DataChanged, "/a", -1); // for an event missed while disconnected, the server sends no zxid
        AssertViolates("EventNotEarly", () => unnamed.Shown("/a", true, Changed(5)));
    }

    [Fact]
    public void Members_show_the_same_tree()
    {
        static SortedDictionary<string, string> Tree(params string[] nodes) =>
            new(nodes.ToDictionary(n => n[..2], n => n), StringComparer.Ordinal);
        var trees = new TreeChecker();
        trees.Saw(1, Tree("/a 1", "/b 2"));
        trees.Saw(2, Tree("/a 1", "/b 2"));
        AssertViolates("ReplicasEqual", () => trees.Saw(3, Tree("/a 1", "/b 3")));
        AssertViolates("ReplicasEqual", () => trees.Saw(3, Tree("/a 1")));
        AssertViolates("ReplicasEqual", () => trees.Saw(3, Tree("/a 1", "/b 2", "/c 1")));
    }

    [Fact]
    public void A_retried_write_takes_effect_once_and_may_be_applied_late()
    {
        var once = new OnceChecker();
        foreach (long number in (long[])[1, 2])
            once.Asked(number, client: 1);
        once.AskedAgain(1);
        once.Acknowledged(1, order: 3);
        once.Check([(1, 11), (2, 10)], asked: 9);
        AssertViolates("ExactlyOnce", () => once.Check([(1, 9), (1, 11), (2, 10)], asked: 9));
    }

    [Fact]
    public void A_create_needs_an_absent_node_and_a_delete_needs_an_existing_one()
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
        AssertViolates("ExactlyOnce", () => once.Check([(1, 10), (1, 11)], asked: 9));
        AssertViolates("ExactlyOnce", () => once.Check([(1, 10), (3, 11)], asked: 9));
        once.Check([(2, 10)], asked: 4);
        AssertViolates("NothingAcknowledgedLost", () => once.Check([(2, 10)], asked: 9));
        AssertViolates("ClientOrder", () => once.Check([(1, 11), (2, 10)], asked: 9));
    }

    [Fact]
    public void Zxids_and_versions_never_decrease()
    {
        var client = new SessionChecker(1, 1);
        client.Replied(5);
        client.Replied(0);
        client.Replied(5);
        AssertViolates("ZxidMonotone", () => client.Replied(4));
        client.Saw(0, 3, own: true);
        AssertViolates("ReadsAfterOwnWrites", () => client.Saw(0, 2, own: false));
        AssertViolates("VersionMonotone", () => client.Saw(0, 2, own: true));
    }

    [Fact]
    public void An_event_arrives_once_and_before_any_read_that_shows_the_change()
    {
        var client = new SessionChecker(1, 1);
        client.Saw(0, 1, own: false);
        client.Armed(0, 1);
        AssertViolates("EventBeforeReply", () => client.Saw(0, 2, own: false));
        AssertViolates("EventNotLost", () => client.Check(0, 2));
        client.Check(0, 1);
        client.Fired(0);
        client.Saw(0, 2, own: false);
        AssertViolates("EventOnce", () => client.Fired(0));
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
        AssertViolates("ReplicasEqual", () => digests.At(8, 0xABC, 2));
    }
}
