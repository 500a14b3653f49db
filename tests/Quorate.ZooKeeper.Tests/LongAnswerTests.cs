using System.Text;
using Quorate.Primitives.Tree;
using Quorate.Simulation.ZooKeeperClients;
using Quorate.ZooKeeper.Tests.Support;

namespace Quorate.ZooKeeper.Tests;

/// <summary>
/// Tests that long responses are written in slices over several turns, and show the state at one zxid (sessions.md §7.4).
/// </summary>
[Trait("Tier", "Slow")]
public sealed class LongAnswerTests
{
    private const int Many = 100_000;

    [Fact]
    public void A_hundred_thousand_children_are_sent_in_slices_and_other_clients_are_answered_between_them()
    {
        var server = Slices.ServerWith(Many);
        var client = server.Connect();
        var other = server.Connect("127.0.0.1:40001");
        long zxid = server.Sessions.LastZxid;
        client.Post(OpCode.GetChildren2, RawClient.PathFlag("/p"));
        client.Turn();
        int answered = 0;
        var (bytes, turns, largest) = server.Collect(client, () =>
        {
            int xid = other.Post(OpCode.Exists, RawClient.PathFlag("/"));
            other.Turn();
            Assert.Equal($"{xid}:0", other.TakeSummary());
            answered++;
        });
        var list = Assert.Single(Slices.SplitFrames(bytes));
        Assert.Equal(zxid, list.Zxid);
        Assert.Equal(Slices.Names(0, Many), list.Names);
        Assert.Equal(Many, list.Stat.NumChildren);
        Assert.InRange(largest, 1, Limits.TurnReplyBytes + 256);
        Assert.True(turns > 20 && answered == turns, $"{turns} turns, {answered} answers for the other client");
    }

    [Fact]
    public void Children_that_were_created_out_of_order_are_sorted_in_slices_too()
    {
        var server = Slices.ServerWith(20_000, backwards: true);
        var client = server.Connect();
        client.Post(OpCode.GetChildren, RawClient.PathFlag("/p"));
        client.Turn();
        var (bytes, turns, _) = server.Collect(client);
        Assert.Equal(Slices.Names(0, 20_000), Assert.Single(Slices.SplitFrames(bytes)).Names);
        Assert.True(turns > 5);
    }

    /// <summary>
    /// Children are created and deleted while the list is gathered, sorted and written. The list still shows the state at its first zxid,
    /// and no change makes a turn longer.
    /// </summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Changes_to_the_parent_during_a_list_are_not_seen_and_do_not_lengthen_a_turn(bool backwards)
    {
        const int children = 20_000;
        var server = Slices.ServerWith(children, backwards);
        var client = server.Connect();
        var other = server.Connect("127.0.0.1:40001");
        long zxid = server.Sessions.LastZxid;
        client.Post(OpCode.GetChildren2, RawClient.PathFlag("/p"));
        client.Turn();
        int changed = 0;
        var (bytes, _, largest) = server.Collect(client, () =>
        {
            // Delete from both ends and the middle. A new node reuses the row of a deleted one.
            foreach (int i in new[] { changed, children - 1 - changed, (children / 2) + changed })
                other.Post(OpCode.Delete, RawClient.PathInt("/p/" + Slices.NameOf(i), -1));
            other.PostCreate("/p/a-new-one-" + changed);
            other.PostCreate("/p/z-new-one-" + changed);
            other.Post(OpCode.Delete, RawClient.PathInt("/p/a-new-one-" + changed, -1));
            changed++;
            other.Turn();
            Assert.Equal(6, other.TakeFrames().Count(f => f.Error == 0));
        });
        var list = Assert.Single(Slices.SplitFrames(bytes));
        Assert.Equal(zxid, list.Zxid);
        Assert.Equal(Slices.Names(0, children), list.Names);
        Assert.Equal(children, list.Stat.NumChildren);
        Assert.InRange(largest, 1, Limits.TurnReplyBytes + 256);
        Assert.True(changed > 3);
        Assert.Equal(children - (2 * changed), client.Exists("/p").Stat.NumChildren);
    }

    /// <summary>
    /// This includes the event of the watch that the list itself sets. A client that received it before the reply would not know the watch.
    /// </summary>
    [Fact]
    public void Events_of_the_same_connection_follow_the_list()
    {
        var server = Slices.ServerWith(60_000);
        var client = server.Connect();
        var other = server.Connect("127.0.0.1:40001");
        client.Create("/v");
        client.GetData("/v", watch: true);
        int xid = client.Post(OpCode.GetChildren, RawClient.PathFlag("/p", watch: true));
        client.Turn();
        other.SetData("/v", "x");
        client.Turn();
        other.Create("/p/another");
        Assert.Equal(1, server.Frontend.Long.Count);
        var (bytes, _, _) = server.Collect(client);
        Assert.Equal($"{xid}:0 3(/v) 4(/p)", string.Join(' ', Slices.SplitFrames(bytes)));
    }

    /// <summary>
    /// The list shows the state between the two writes, although the second is applied long before the list is written (sessions.md §7.2).
    /// </summary>
    [Fact]
    public void A_list_between_two_writes_shows_the_state_between_them()
    {
        var server = Slices.ServerWith(60_000);
        var client = server.Connect();
        server.Sessions.AppliesImmediately = false;
        client.PostCreate("/p/y-first");
        client.Post(OpCode.GetChildren, RawClient.PathFlag("/p"));
        client.PostCreate("/p/z-second");
        client.Post(OpCode.Delete, RawClient.PathInt("/p/" + Slices.NameOf(5), -1));
        client.Post(OpCode.GetChildren, RawClient.PathFlag("/p"));
        client.Post(OpCode.CloseSession, _ => { });
        client.Turn();
        server.Sessions.ApplyAll();
        Assert.Equal(2, server.Frontend.Long.Count);
        Assert.False(client.IsClosed);
        var (bytes, _, _) = server.Collect(client);
        var frames = Slices.SplitFrames(bytes);
        Assert.Equal("1:0 2:0 3:0 4:0 5:0 6:0", string.Join(' ', frames));
        Assert.Equal([.. Slices.Names(0, 60_000), "y-first"], frames[1].Names);
        Assert.Equal([.. Slices.Names(0, 5), .. Slices.Names(6, 59_994), "y-first", "z-second"], frames[4].Names);
        Assert.True(client.Connection.Closed);
    }

    [Fact]
    public void Deletions_cost_the_same_however_many_lists_are_in_progress()
    {
        Assert.Equal(WorkOfDeletions(lists: 1), WorkOfDeletions(lists: 8));

        static long WorkOfDeletions(int lists)
        {
            const int Children = 20_000;
            var server = Slices.ServerWith(Children);
            var clients = Enumerable.Range(0, lists).Select(_ => server.Connect()).ToList();
            clients.ForEach(static client => client.Post(OpCode.GetChildren, RawClient.PathFlag("/p")));
            server.Turn();
            long before = server.Frontend.Shares.Meter.Total;
            for (int i = 0; i < Children; i += 2)
            {
                var request = new ByteWriter();
                TreeRequests.Begin(request, Identities.OfAddress("127.0.0.1"));
                TreeRequests.Delete(request, Encoding.UTF8.GetBytes("/p/" + Slices.NameOf(i)), -1);
                server.Sessions.Apply(request.Written, 0);
            }
            long work = server.Frontend.Shares.Meter.Total - before;
            Assert.InRange(server.Frontend.Shares.Backlog.SharedBytes, Children / 2, 100 * Children);
            foreach (var other in clients.Skip(1))
                other.Connection.Owner!.OnClosed(other.Connection, CloseReason.Other("gone"));
            var (bytes, _, _) = server.Collect(clients[0]);
            Assert.Equal(Slices.Names(0, Children), Assert.Single(Slices.SplitFrames(bytes)).Names);
            Assert.Equal(0, server.Frontend.Shares.Backlog.SharedBytes);
            return work;
        }
    }

    [Fact]
    public void A_connection_that_closes_during_a_list_leaves_nothing_behind()
    {
        var server = Slices.ServerWith(60_000);
        var client = server.Connect();
        var other = server.Connect("127.0.0.1:40001");
        client.Post(OpCode.GetChildren, RawClient.PathFlag("/p"));
        client.Turn();
        client.Turn();
        client.Connection.Owner!.OnClosed(client.Connection, CloseReason.Other("gone"));
        int length = client.Connection.Output.Length;
        other.Create("/p/x");
        Assert.Equal(length, client.Connection.Output.Length);
        Assert.Equal(0, server.Frontend.Long.Count);
        other.Post(OpCode.GetChildren, RawClient.PathFlag("/p"));
        other.Turn();
        var (bytes, _, _) = server.Collect(other);
        Assert.Equal(60_001, Assert.Single(Slices.SplitFrames(bytes)).Names.Length);
    }

    [Fact]
    public void Many_concurrent_lists_are_complete_and_each_turn_stays_within_its_budget()
    {
        var server = Slices.ServerWith(20_000, turnWork: Limits.TurnWork);
        var clients = Enumerable.Range(0, 40).Select(i => server.Connect($"127.0.0.1:{41_000 + i}")).ToList();
        foreach (var c in clients)
            c.Post(OpCode.GetChildren, RawClient.PathFlag("/p"));
        var received = clients.ToDictionary(c => c, _ => new List<byte>());
        for (int turn = 0; turn < 1000 && received.Values.Any(b => b.Count < 360_000); turn++)
        {
            server.Turn();
            int all = 0;
            foreach (var c in clients)
            {
                byte[] bytes = c.TakeBytes();
                received[c].AddRange(bytes);
                all += bytes.Length;
            }
            Assert.InRange(all, 0, 2 * (server.Tree.Meter.Share + Limits.TurnReplyBytes));
            server.AddNode("/q" + turn);
        }
        foreach (var c in clients)
            Assert.Equal(Slices.Names(0, 20_000), Assert.Single(Slices.SplitFrames([.. received[c]])).Names);
        Assert.Equal(0, server.Frontend.Long.Count);
    }

    [Fact]
    public void A_session_is_renewed_while_its_ping_is_behind_a_list_that_waits_for_the_meter()
    {
        var server = Slices.ServerWith(20_000, turnWork: 100_000);
        var clients = Enumerable.Range(0, 20).Select(i => server.Connect($"127.0.0.1:{41_000 + i}")).ToList();
        foreach (var client in clients)
        {
            client.Post(OpCode.GetChildren, RawClient.PathFlag("/p"));
            client.Post(OpCode.Exists, RawClient.PathFlag("/p"));
        }
        for (int period = 0; period < 15; period++)
        {
            server.Sessions.Touched.Clear();
            for (int turn = 0; turn < 4; turn++)
            {
                server.Advance(100);
                server.Turn();
                clients.FindAll(static client => client.Connection.Flushed).ForEach(static client => client.TakeBytes());
            }
            Assert.Equal(clients.Count, server.Sessions.Touched.Distinct().Count());
        }
        Assert.Equal(clients.Count, server.Frontend.Long.Count);
    }

    private static Action<ByteWriter> Reads(params (int Op, string Path)[] parts) =>
        w =>
        {
            foreach (var (op, path) in parts)
            {
                w.MultiHeader(op, false, -1);
                w.JuteString(path);
                w.JuteBool(false);
            }
            w.MultiHeader(-1, true, -1);
        };

    /// <summary>Describes the data, the children or the error of each part of a multiRead.</summary>
    private static List<string> Parts(Frame frame)
    {
        var parts = new List<string>();
        var r = new JuteReader(frame.Body);
        while (true)
        {
            int type = r.Int();
            bool done = r.Bool();
            int error = r.Int();
            if (done)
                break;
            if (type == OpCode.GetData)
            {
                string data = Encoding.UTF8.GetString(r.Buffer(out _));
                var stat = WireStat.Read(r.Bytes(WireStat.Size));
                parts.Add($"{data.Length}{data[0]} v{stat.Version} c{stat.NumChildren}");
            }
            else if (type == OpCode.GetChildren)
            {
                var names = new List<string>();
                for (int left = r.Count(4, out _); left > 0; left--)
                    names.Add(Encoding.UTF8.GetString(r.Buffer(out _)));
                parts.Add($"{names.Count}:{names[0]}..{names[^1]}");
            }
            else
            {
                Assert.Equal(error, r.Int());
                parts.Add(error.ToString());
            }
        }
        Assert.True(r.Ok && r.Remaining == 0);
        return parts;
    }

    /// <summary>
    /// The answer has 60 MB. Meanwhile, its large and small nodes are written, deleted and created again, and a list in it changes. The
    /// answer still shows the state at its first zxid.
    /// </summary>
    [Fact]
    public void A_multiRead_of_sixty_large_nodes_shows_one_state_and_takes_short_turns()
    {
        var server = Slices.ServerWith(5_000);
        byte[] large = Encoding.UTF8.GetBytes(new string('a', 1_000_000)),
            small = Encoding.UTF8.GetBytes(new string('b', 10_000));
        for (int i = 0; i < 60; i++)
            server.AddNode("/large" + i, large);
        for (int i = 0; i < 60; i++)
            server.AddNode("/small" + i, small);
        var client = server.Connect();
        var other = server.Connect("127.0.0.1:40001");
        long zxid = server.Sessions.LastZxid;
        var nodes = Enumerable.Range(0, 60).SelectMany(i => new[] { (OpCode.GetData, "/large" + i), (OpCode.GetData, "/small" + i) });
        (int, string)[] others = [(OpCode.GetChildren, "/p"), (OpCode.GetData, "/none"), (OpCode.GetData, "/small0")];
        client.Post(OpCode.MultiRead, Reads([.. nodes, .. others]));
        client.Turn();
        int changed = 0;
        var (bytes, turns, largest) = server.Collect(client, () =>
        {
            string large = "/large" + (59 - (changed % 60)),
                small = "/small" + (59 - (changed % 60));
            other.Post(OpCode.SetData, RawClient.Set(large, "new"));
            other.Post(OpCode.Delete, RawClient.PathInt(small, -1));
            other.PostCreate(small, "anew");
            other.PostCreate(small + "/below");
            other.Post(OpCode.Delete, RawClient.PathInt(small + "/below", -1));
            other.Post(OpCode.Delete, RawClient.PathInt("/p/" + Slices.NameOf(changed), -1));
            changed++;
            other.Turn();
            Assert.Equal(6, other.TakeFrames().Count(f => f.Error == 0));
        });
        var frame = Assert.Single(Slices.SplitFrames(bytes));
        Assert.Equal((zxid, 0), (frame.Zxid, frame.Error));
        var parts = Parts(frame);
        Assert.Equal(123, parts.Count);
        for (int i = 0; i < 120; i += 2)
            Assert.Equal(("1000000a v0 c0", "10000b v0 c0"), (parts[i], parts[i + 1]));
        Assert.Equal(["5000:child-0000000..child-0004999", "-101", "10000b v0 c0"], parts[120..]);
        Assert.InRange(largest, 1, Limits.TurnReplyBytes + 1024);
        Assert.True(turns > 200 && changed == turns);
    }

    [Fact]
    public void Large_data_shows_the_state_before_a_later_write_of_the_same_connection()
    {
        var server = new TestServer();
        server.AddNode("/big", Encoding.UTF8.GetBytes(new string('x', 900_000)));
        var client = server.Connect();
        server.Sessions.AppliesImmediately = false;
        client.PostCreate("/a");
        for (int i = 0; i < 20; i++)
            client.Post(OpCode.GetData, RawClient.PathFlag("/big"));
        client.Post(OpCode.SetData, RawClient.Set("/big", "new"));
        client.Post(OpCode.GetData, RawClient.PathFlag("/big"));
        client.Turn();
        server.Sessions.ApplyAll();
        Assert.InRange(client.Connection.Output.Length, 1, 2 * Limits.MaxAheadBytes); // not all twenty replies
        var (bytes, _, _) = server.Collect(client);
        var frames = Slices.SplitFrames(bytes);
        Assert.Equal(Enumerable.Range(1, 23), frames.Select(f => f.Xid));
        Assert.All(frames[1..21], f => Assert.Equal((900_000, 0), (f.Stat.DataLength, f.Stat.Version)));
        Assert.Equal("new", frames[22].Text);
    }

    [Fact]
    public void Ephemerals_of_one_session_are_sent_in_slices_and_show_one_state()
    {
        var server = new TestServer();
        var client = server.Connect();
        var other = server.Connect("127.0.0.1:40001");
        server.AddNode("/e");
        for (int i = 0; i < 20_000; i++)
            server.AddNode((i % 2 == 0 ? "/e/" : "/f-") + Slices.NameOf(i), session: client.Session);
        long zxid = server.Sessions.LastZxid;
        client.Post(OpCode.GetEphemerals, RawClient.Path("/e"));
        client.Turn();
        int changed = 0;
        var (bytes, turns, _) = server.Collect(client, () =>
        {
            foreach (int i in new[] { 2 * changed, 19_998 - (2 * changed), 10_000 + (2 * changed) })
                other.Post(OpCode.Delete, RawClient.PathInt("/e/" + Slices.NameOf(i), -1));
            changed++;
            other.Turn();
            Assert.Equal(3, other.TakeFrames().Count(f => f.Error == 0));
            server.AddNode("/e/later-" + changed, session: client.Session);
        });
        var list = Assert.Single(Slices.SplitFrames(bytes));
        Assert.Equal(zxid, list.Zxid);
        Assert.Equal([.. Enumerable.Range(0, 10_000).Select(i => "/e/" + Slices.NameOf(2 * i))], list.Names.Order(StringComparer.Ordinal));
        Assert.True(turns > 3);
        foreach (string prefix in new[] { "", " ", "/", " / ", "/e/ " })
        {
            client.Post(OpCode.GetEphemerals, RawClient.Path(prefix));
            client.Turn();
            int expected = prefix == "/e/ " ? 0 : 20_000 - (2 * changed);
            Assert.Equal(expected, Assert.Single(Slices.SplitFrames(server.Collect(client).Bytes)).Names.Length);
        }
    }

    [Fact]
    public void Descendants_are_counted_at_once()
    {
        var server = Slices.ServerWith(30_000);
        for (int i = 0; i < 3_000; i++)
            server.AddNode($"/p/{Slices.NameOf(i)}/x");
        var client = server.Connect();
        client.Create("/p/new0");
        client.Create("/p/new0/below");
        Assert.Equal(ErrorCode.Ok, client.Ask(OpCode.Delete, RawClient.PathInt($"/p/{Slices.NameOf(0)}/x", -1)).Error);

        Assert.Equal(33_001, Count("/p"));
        int all = server.Tree.NodeCount - 1;
        int Count(string path) => new JuteReader(client.Ask(OpCode.GetAllChildrenNumber, RawClient.Path(path)).Body).Int();
        Assert.Equal((all, all + 1, 1, 0), (Count("/"), Count(""), Count("/p/new0"), Count("/p/new0/below")));
    }

    /// <summary>
    /// A reconnecting client restores more watches than fit into a turn. Events for changes in that time follow the reply. The reply
    /// carries its first zxid, or another reconnect would lose those changes.
    /// </summary>
    [Fact]
    public void Very_many_watches_are_restored_in_slices()
    {
        const int children = 10_000;
        var server = Slices.ServerWith(children);
        var client = server.Connect();
        var other = server.Connect("127.0.0.1:40001");
        long seen = server.Sessions.LastZxid;
        other.SetData("/p/" + Slices.NameOf(3), "missed");
        other.SetData("/p/" + Slices.NameOf(children - 1), "missed");
        long zxid = server.Sessions.LastZxid;
        client.Connection.Arrive(
            RawClient.RequestFrame(
                -8,
                OpCode.SetWatches,
                RawClient.Body(w =>
                {
                    w.JuteLong(seen);
                    w.JuteInt(children);
                    for (int i = 0; i < children; i++)
                        w.JuteString("/p/" + Slices.NameOf(i));
                    w.JuteInt(0);
                    w.JuteInt(1);
                    w.JuteString("/p");
                })
            )
        );
        client.Turn();
        Assert.Equal(1, server.Frontend.Long.Count);
        other.SetData("/p/" + Slices.NameOf(0), "now"); // its watch is already restored
        other.SetData("/p/" + Slices.NameOf(children - 2), "now"); // its watch is not restored yet
        var (bytes, turns, _) = server.Collect(client);
        var frames = Slices.SplitFrames(bytes);
        static string Changed(int child) => $"3(/p/{Slices.NameOf(child)})";
        string expected = $"{Changed(3)} {Changed(children - 2)} {Changed(children - 1)} -8:0 {Changed(0)}";
        Assert.Equal(expected, string.Join(' ', frames));
        Assert.Equal((zxid, zxid + 1), (frames[3].Zxid, frames[4].Zxid));
        Assert.Equal(children - 4 + 1, server.Frontend.WatchCount);
        Assert.True(turns > 3);
    }

    [Fact]
    public void Four_letter_words_list_very_many_watches_in_slices()
    {
        const int children = 50_000;
        var server = Slices.ServerWith(0);
        var client = server.Connect();
        int slot = ((ZooKeeperConnection)client.Connection.Owner!).Slot;
        for (int i = 0; i < children; i++)
            server.Frontend.Watches.Add(slot, Encoding.UTF8.GetBytes("/p/" + Slices.NameOf(i)), WatchModes.Data);
        int fired = 0;
        foreach (string word in new[] { "wchc", "wchp" })
        {
            var asker = server.Accept();
            asker.Send(Encoding.ASCII.GetBytes(word));
            var (bytes, turns, largest) = server.Collect(asker, () =>
            {
                server.AddNode("/p/" + Slices.NameOf(fired++)); // its watch fires while the text is written
                server.Turn();
            });
            string text = Encoding.UTF8.GetString(bytes);
            var paths = text.Split('\n').Select(l => l.Trim()).Where(l => l.StartsWith('/')).ToList();
            Assert.Equal(paths.Count, paths.Distinct().Count());
            Assert.Empty(Enumerable.Range(fired, children - fired).Select(i => "/p/" + Slices.NameOf(i)).Except(paths));
            Assert.EndsWith("\n\n", text, StringComparison.Ordinal);
            Assert.InRange(largest, 1, Limits.TurnReplyBytes + 256);
            Assert.True(turns > 5 && asker.Connection.Closed);
        }
    }
}
