using System.Text;
using Quorate.Primitives.Tests.RowStores.Groups;
using Quorate.Typed.Tests.Support;
using Quorate.Wire;

namespace Quorate.Typed.Tests;

/// <summary>Tests a member's view of the group catalog, and what clients may change in it.</summary>
public class CatalogViewTests
{
    [Fact]
    public void The_view_matches_the_rows_and_is_reloaded_only_when_they_change()
    {
        var catalog = new TestCatalog();
        var view = new CatalogView(catalog.Root.Leader.Store);
        Assert.Equal((0L, 0, false), (view.Version, view.Groups.Count, view.IsGone(1)));
        catalog.Begin("orders", 2);
        Assert.Equal(catalog.Group("orders").Version, view.Groups.Single().Version);
        Assert.Same(view.Groups, view.Groups);
        long before = view.Version;
        catalog.Create("orders"); // refused
        Assert.Equal(before, view.Version);
        catalog.Delete("orders");
        Assert.Equal(GroupState.Leaving, view.Groups.Single().State);
        Assert.True(view.Version > before);
        for (int p = 1; p <= 2; p++)
        for (byte m = 1; m <= 2; m++)
            catalog.Over(p, m, 5);
        Assert.False(view.IsGone(1));
        catalog.Forget("orders");
        Assert.Equal((0, true, true, false), (view.Groups.Count, view.IsGone(1), view.IsGone(2), view.IsGone(3)));
    }

    /// <summary>A state that is restored in slices lacks some groups for a while, and they must not appear deleted.</summary>
    [Fact]
    public void The_view_keeps_its_previous_content_while_a_state_is_restored()
    {
        var catalog = new TestCatalog();
        for (int i = 0; i < 20; i++)
            catalog.Create("group" + i);
        var slices = new List<byte[]>();
        var w = new ByteWriter();
        catalog.Root.Leader.BeginSnapshot(w);
        for (bool whole = false; !whole; )
        {
            slices.Add(w.Written.ToArray());
            w.Clear();
            whole = catalog.Root.Leader.WriteSnapshotSlice(64, w);
        }
        slices.Add(w.Written.ToArray());
        Assert.True(slices.Count > 10);
        var follower = catalog.Root.Follower;
        var view = new CatalogView(follower.Store);
        var (version, groups) = (view.Version, view.Groups);
        follower.BeginRestore();
        foreach (byte[] slice in slices)
        {
            Assert.Equal((version, 20), (view.Version, view.Groups.Count));
            Assert.True(follower.RestoreSlice(slice));
        }
        Assert.True(follower.EndRestore());
        Assert.Equal(groups.Select(g => g.Name), new CatalogView(follower.Store).Groups.Select(g => g.Name));
    }

    [Fact]
    public void Clients_create_and_delete_groups_but_cannot_send_the_operations_of_members()
    {
        var cluster = new TypedCluster();
        var client = cluster.Connect();
        Send(client, 1, GroupOperation.Create, "orders");
        Assert.Equal(AnswerCode.Done, client.AwaitAnswer(1));
        var operations = new[] { GroupOperation.Offer, GroupOperation.Ready, GroupOperation.Over, GroupOperation.Forget };
        for (int i = 0; i < operations.Length; i++)
        {
            Send(client, 2 + i, operations[i], "orders");
            Assert.Contains("only members", Refusal(client, 2 + i), StringComparison.Ordinal);
        }
        Assert.Equal(GroupState.Wanted, new CatalogView(cluster.Leader.Machine.Store).Groups.Single().State);
        Send(client, 9, GroupOperation.Delete, "orders");
        Assert.Equal(AnswerCode.Done, client.AwaitAnswer(9));
    }

    /// <summary>The members of these tests announce typed primitives, but not groups.</summary>
    [Fact]
    public void A_group_is_refused_while_a_member_runs_a_release_without_groups()
    {
        var cluster = new TypedCluster(3, gate: new AccessGate());
        var client = cluster.Connect();
        Send(client, 1, GroupOperation.Create, "orders");
        Assert.Matches(@"^member \d runs a release without partition groups: upgrade it$", Refusal(client, 1, AnswerCode.Invalid));
    }

    [Fact]
    public void With_users_changing_a_group_needs_the_permission_to_manage_its_name()
    {
        var users = new TestUsers().With(IUsers.Anyone, Proof.None, ("ord", Right.Manage), ("groups", Right.Manage), ("shop", Right.Write));
        var cluster = new TypedCluster(gate: new AccessGate(users));
        var client = cluster.Connect();
        Send(client, 1, GroupOperation.Create, "orders");
        Assert.Equal(AnswerCode.Done, client.AwaitAnswer(1));
        Send(client, 2, GroupOperation.Create, "shop");
        Assert.Equal("user anyone does not have permission to manage groups \"shop\"", Refusal(client, 2));
        client.Send(ClientFrame.Ask, w =>
        {
            w.Int64(7);
            w.Int64(0);
            w.Bool(true);
            w.Byte((byte)PrimitiveKind.Groups);
            w.Text(GroupRow.CatalogName);
            w.Byte((byte)GroupOperation.Read);
            w.Text("");
        });
        Assert.Equal((byte)AnswerCode.Done, client.Await(MemberFrame.Reply, 7).Fields[16]);
    }

    private static void Send(RawClient client, long number, GroupOperation operation, string group) =>
        client.Command(number, 0, PrimitiveKind.Groups, GroupRow.CatalogName, (byte)operation, w =>
        {
            w.Text(group);
            if (operation != GroupOperation.Create)
                return;
            w.Text("raft");
            w.Int32(1);
            w.Int32(1);
            w.Text(GroupRow.Disk);
            w.Bool(false);
        });

    /// <summary>Waits for the refusal of a command, and returns its reason.</summary>
    private static string Refusal(RawClient client, long number, AnswerCode expected = AnswerCode.NotAllowed)
    {
        var (frame, id, code, reason) = client.AwaitRefused();
        Assert.Equal((ClientFrame.Command, number, expected), (frame, id, code));
        return reason;
    }
}
