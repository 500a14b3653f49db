using System.Text;
using Quorate.Primitives.Tests.RowStores.Groups;
using Quorate.Typed.Tests.Ground;
using Quorate.Wire;

namespace Quorate.Typed.Tests;

/// <summary>The catalogue of groups as its member sees it, and what clients may change in it.</summary>
public class CatalogueTests
{
    [Fact]
    public void The_view_says_what_the_rows_say_and_reads_them_when_they_have_changed()
    {
        var ground = new CatalogueGround();
        var view = new CatalogView(ground.Root.Leader.Store);
        Assert.Equal((0L, 0, false), (view.Version, view.Groups.Count, view.IsGone(1)));
        ground.Begin("orders", 2);
        Assert.Equal(ground.Group("orders").Version, view.Groups.Single().Version);
        Assert.Same(view.Groups, view.Groups);
        long before = view.Version;
        ground.Create("orders"); // refused
        Assert.Equal(before, view.Version);
        ground.Delete("orders");
        Assert.Equal(GroupState.Leaving, view.Groups.Single().State);
        Assert.True(view.Version > before);
        for (int p = 1; p <= 2; p++)
        for (byte m = 1; m <= 2; m++)
            ground.Over(p, m, 5);
        Assert.False(view.IsGone(1));
        ground.Forget("orders");
        Assert.Equal((0, true, true, false), (view.Groups.Count, view.IsGone(1), view.IsGone(2), view.IsGone(3)));
    }

    /// <summary>A state that comes in slices lacks groups for a while: nobody may take them for deleted ones.</summary>
    [Fact]
    public void While_a_state_is_restored_the_view_says_what_it_knew()
    {
        var ground = new CatalogueGround();
        for (int i = 0; i < 20; i++)
            ground.Create("group" + i);
        var slices = new List<byte[]>();
        var w = new ByteWriter();
        ground.Root.Leader.BeginSnapshot(w);
        for (bool whole = false; !whole; )
        {
            slices.Add(w.Written.ToArray());
            w.Clear();
            whole = ground.Root.Leader.WriteSnapshotSlice(64, w);
        }
        slices.Add(w.Written.ToArray());
        Assert.True(slices.Count > 10);
        var follower = ground.Root.Follower;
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
    public void Clients_create_and_delete_groups_and_say_nothing_that_is_a_members_word()
    {
        var stage = new TypedStage();
        var client = stage.Connect();
        Say(client, 1, GroupOperation.Create, "orders");
        Assert.Equal(AnswerCode.Done, client.AwaitAnswer(1));
        var operations = new[] { GroupOperation.Offer, GroupOperation.Ready, GroupOperation.Over, GroupOperation.Forget };
        for (int i = 0; i < operations.Length; i++)
        {
            Say(client, 2 + i, operations[i], "orders");
            Assert.Contains("only members", Refusal(client, 2 + i), StringComparison.Ordinal);
        }
        Assert.Equal(GroupState.Wanted, new CatalogView(stage.Leader.Machine.Store).Groups.Single().State);
        Say(client, 9, GroupOperation.Delete, "orders");
        Assert.Equal(AnswerCode.Done, client.AwaitAnswer(9));
    }

    [Fact]
    public void Where_there_are_users_changing_a_group_needs_the_right_to_its_name()
    {
        var users = new TestUsers().With(IUsers.Anyone, Proof.None, ("ord", Right.Manage), ("groups", Right.Manage), ("shop", Right.Write));
        var stage = new TypedStage(gate: new AccessGate(users));
        var client = stage.Connect();
        Say(client, 1, GroupOperation.Create, "orders");
        Assert.Equal(AnswerCode.Done, client.AwaitAnswer(1));
        Say(client, 2, GroupOperation.Create, "shop");
        Assert.Equal("user anyone lacks the right to manage groups \"shop\"", Refusal(client, 2));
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

    private static void Say(RawClient client, long number, GroupOperation operation, string group) =>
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

    /// <summary>Why the member did not take a command.</summary>
    private static string Refusal(RawClient client, long number)
    {
        var (frame, id, code, reason) = client.AwaitRefused();
        Assert.Equal((ClientFrame.Command, number, AnswerCode.NotAllowed), (frame, id, code));
        return reason;
    }
}
