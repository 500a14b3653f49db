using Quorate.Primitives.Tree;
using Quorate.Simulation.ZooKeeperClients;
using Quorate.ZooKeeper.Tests.Ground;

namespace Quorate.ZooKeeper.Tests;

/// <summary>Creates inside a multi as ZooKeeper 3.9.5 decodes them (MultiOperationRecord, Op): the flags decide what is made.</summary>
public sealed class MultiCreateTests
{
    private const int NoList = -1;

    /// <summary>One create with these fields in a multi of its own; then a node, to see that nothing else happened.</summary>
    private static string Answer(FaceWorld world, int op, int flags, long ttl = -1, int list = 1)
    {
        var reply = world
            .Connect()
            .Ask(OpCode.Multi, w =>
            {
                w.MultiHeader(op, false, -1);
                w.JuteString("/n");
                w.JuteString("data");
                if (list == NoList)
                    w.JuteNull();
                else
                    RequestWriter.Acl(w, WireAcl.Open);
                w.JuteInt(flags);
                if (op == OpCode.CreateTtl)
                    w.JuteLong(ttl);
                MultiParts.MultiEnd(w);
            });
        if (reply.Error != 0)
            return "header " + reply.Error;
        var r = new JuteReader(reply.Body);
        int type = r.Int();
        r.Bool();
        int error = r.Int();
        if (error != 0)
            return "entry " + error;
        r.Buffer(out _);
        return type + (r.Remaining > 68 ? " with Stat" : "");
    }

    [Theory]
    [InlineData(OpCode.Create, 0, "1")]
    [InlineData(OpCode.Create, 3, "1")]
    [InlineData(OpCode.Create2, 0, "15 with Stat")]
    [InlineData(OpCode.Create2, 1, "15 with Stat")]
    [InlineData(OpCode.CreateContainer, 4, "15 with Stat")]
    [InlineData(OpCode.CreateTtl, 5, "15 with Stat")]
    [InlineData(OpCode.Create, 5, "header -5")]
    [InlineData(OpCode.Create2, 6, "header -5")]
    [InlineData(OpCode.Create, 7, "header -5")]
    [InlineData(OpCode.CreateTtl, 0, "1")]
    [InlineData(OpCode.CreateTtl, 2, "1")]
    [InlineData(OpCode.CreateTtl, 99, "entry -8")]
    public void What_a_create_in_a_multi_is_answered(int op, int flags, string answer) =>
        Assert.Equal(answer, Answer(new FaceWorld(), op, flags, ttl: flags is 5 or 6 ? 1000 : -1));

    [Theory]
    [InlineData(OpCode.Create)]
    [InlineData(OpCode.Create2)]
    [InlineData(OpCode.CreateTtl)]
    public void Flags_of_a_container_make_one_whatever_the_operation(int op)
    {
        var world = new FaceWorld();
        Assert.Equal("15 with Stat", Answer(world, op, 4));
        var client = world.Connect();
        client.Create("/n/child");
        client.Delete("/n/child");
        var due = new List<byte[]>();
        world.Tree.CollectSweep(0, 10, due);
        Assert.Single(due);
    }

    [Fact]
    public void A_missing_access_list_makes_the_multi_undecodable_but_for_TTL_nodes()
    {
        Assert.Equal("header -5", Answer(new FaceWorld(), OpCode.Create, 0, list: NoList));
        Assert.Equal("header -5", Answer(new FaceWorld(), OpCode.CreateContainer, 4, list: NoList));
        Assert.Equal("entry -114", Answer(new FaceWorld(), OpCode.CreateTtl, 5, ttl: 1000, list: NoList));
    }

    [Fact]
    public void Where_TTLs_are_off_only_their_own_flags_say_so()
    {
        var off = new TreeOptions { ExtendedTypes = false };
        Assert.Equal("entry -6", Answer(new FaceWorld(tree: off), OpCode.CreateTtl, 5, ttl: 1000));
        Assert.Equal("1", Answer(new FaceWorld(tree: off), OpCode.CreateTtl, 0));
        Assert.Equal("entry -8", Answer(new FaceWorld(tree: off), OpCode.CreateTtl, 99));
        Assert.Equal(ErrorCode.BadArguments, new FaceWorld(tree: off).Connect().Create("/t", flags: 0, op: OpCode.CreateTtl, ttl: 5).Error);
    }
}
