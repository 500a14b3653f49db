using Quorate.Primitives.Tree;
using Quorate.Simulation.ZooKeeperClients;
using Quorate.ZooKeeper.Tests.Support;

namespace Quorate.ZooKeeper.Tests;

/// <summary>
/// Tests that creates in a multi are decoded as in ZooKeeper 3.9.5 (MultiOperationRecord, Op), where the flags decide the kind of node.
/// </summary>
public sealed class MultiCreateTests
{
    private const int NoList = -1;

    /// <summary>Sends a multi with one create, and describes the reply.</summary>
    private static string Answer(TestServer server, int op, int flags, long ttl = -1, int list = 1)
    {
        var reply = server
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
    public void The_operation_and_the_flags_decide_the_reply_to_a_create_in_a_multi(int op, int flags, string answer) =>
        Assert.Equal(answer, Answer(new TestServer(), op, flags, ttl: flags is 5 or 6 ? 1000 : -1));

    [Theory]
    [InlineData(OpCode.Create)]
    [InlineData(OpCode.Create2)]
    [InlineData(OpCode.CreateTtl)]
    public void The_container_flags_create_a_container_with_any_operation(int op)
    {
        var server = new TestServer();
        Assert.Equal("15 with Stat", Answer(server, op, 4));
        var client = server.Connect();
        client.Create("/n/child");
        client.Delete("/n/child");
        var due = new List<byte[]>();
        server.Tree.CollectSweep((_, _, _) => false, 10, due);
        Assert.Single(due);
    }

    [Fact]
    public void A_missing_access_list_makes_the_multi_undecodable_except_for_TTL_nodes()
    {
        Assert.Equal("header -5", Answer(new TestServer(), OpCode.Create, 0, list: NoList));
        Assert.Equal("header -5", Answer(new TestServer(), OpCode.CreateContainer, 4, list: NoList));
        Assert.Equal("entry -114", Answer(new TestServer(), OpCode.CreateTtl, 5, ttl: 1000, list: NoList));
    }

    [Fact]
    public void Where_TTLs_are_disabled_only_the_TTL_flags_are_unimplemented()
    {
        var off = new TreeOptions { ExtendedTypes = false };
        Assert.Equal("entry -6", Answer(new TestServer(tree: off), OpCode.CreateTtl, 5, ttl: 1000));
        Assert.Equal("1", Answer(new TestServer(tree: off), OpCode.CreateTtl, 0));
        Assert.Equal("entry -8", Answer(new TestServer(tree: off), OpCode.CreateTtl, 99));
        Assert.Equal(
            ErrorCode.BadArguments,
            new TestServer(tree: off).Connect().Create("/t", flags: 0, op: OpCode.CreateTtl, ttl: 5).Error
        );
    }
}
