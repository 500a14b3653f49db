using Quorate.Primitives.Tree;
using Quorate.Typed.Tests.Support;
using Quorate.Wire;

namespace Quorate.Typed.Tests;

/// <summary>Checks that a client can still release or delete what it has while the disks are full.</summary>
public class DiskSpaceTests
{
    private static bool NeedsDiskSpace(PrimitiveKind kind, byte operation, params DataAction[] changes)
    {
        var arguments = new ByteWriter();
        default(FenceMark).Write(arguments);
        arguments.Int32(changes.Length);
        foreach (var action in changes)
            new DataChange { Action = action, Key = [1] }.Write(arguments);
        return CapacityRules.NeedsDiskSpace(new ClientRequest(RequestPath.Command, kind, "a"u8, operation, arguments.Written));
    }

    private static void FillDisks(TypedCluster cluster) =>
        cluster.Members.ForEach(static m => m.Member.Store.Journal.Ring.ReserveShort = true);

    [Fact]
    public void The_leader_refuses_a_large_write_that_was_numbered_before_its_member_learned_of_full_disks()
    {
        var cluster = new TypedCluster(members: 5);
        var client = cluster.Connect(cluster.Follower);
        var log = cluster.Leader.Member.Store.Journal.Partition(0);
        long before = log.LiveBytes;
        client.Change(1, "M", ("large", new string('x', 100_000)));
        client.Change(2, "M", ("small", "x"));
        client.Change(3, "M", [.. Enumerable.Range(0, 50).Select(static i => (new string('k', 100 + i), (string?)null))]);
        FillDisks(cluster);

        Assert.Equal(AnswerCode.NoRoom, client.AwaitAnswer(1));
        Assert.Equal(AnswerCode.Done, client.AwaitAnswer(2));
        Assert.Equal(AnswerCode.Done, client.AwaitAnswer(3));
        Assert.InRange(log.LiveBytes - before, 1, 20_000);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void The_leader_classifies_the_decision_of_a_reader_by_its_parts(bool deletes)
    {
        var cluster = new TypedCluster();
        FillDisks(cluster);
        cluster.Network.Until(() => !cluster.Leader.Member.Sessions.HasDiskSpace);
        var (change, decision) = (new ByteWriter(), new ByteWriter());
        default(FenceMark).Write(change);
        change.Int32(1);
        new DataChange { Action = deletes ? DataAction.Remove : DataAction.Set, Key = [1] }.Write(change);
        new TransactionId(1, 1).Write(decision);
        decision.Bool(false);
        decision.Int32(0); // other partitions
        decision.Int32(1); // parts
        new TransactionPart
        {
            Kind = PrimitiveKind.Map,
            Name = "M"u8,
            Operation = (byte)DataOperation.Change,
            Arguments = change.Written,
        }.Write(decision);
        var command = new PrimitiveRequest
        {
            Kind = PrimitiveKind.Transaction,
            Operation = (byte)TransactionOperation.Decide | TransactionLog.ByReader,
            Arguments = decision.Written,
        };

        Assert.Equal(deletes, CapacityRules.CheckNumbered(command, cluster.Leader.Member.Sessions) is null);
    }

    [Theory]
    [InlineData(5_000, true, TreeError.SystemError)]
    [InlineData(100, true, TreeError.NoNode)]
    [InlineData(5_000, false, TreeError.NoNode)]
    public void Only_a_leader_refuses_a_large_numbered_ZooKeeper_write(int bytes, bool hasLeader, int error)
    {
        var cluster = new TypedCluster();
        FillDisks(cluster);
        cluster.Network.Until(() => !cluster.Leader.Member.Sessions.HasDiskSpace);
        var (request, prepared, expected) = (new ByteWriter(), new ByteWriter(), new ByteWriter());
        TreeRequests.Begin(request, []);
        TreeRequests.SetData(request, "/missing"u8, new byte[bytes], dataIsNull: false, version: -1);

        cluster.Leader.Machine.Prepare(new(1, 1, 0, 100_000, ClockMillis: hasLeader ? 1 : 0), request.Written, prepared);

        TreeTransactions.Error(expected, TreeOp.SetData, error);
        Assert.Equal(expected.Written.ToArray(), prepared.Written.ToArray());
    }

    [Fact]
    public void Releases_and_deletions_need_no_disk_space()
    {
        Assert.True(NeedsDiskSpace(PrimitiveKind.Lock, (byte)WaitQueueOperation.Join));
        Assert.False(NeedsDiskSpace(PrimitiveKind.Lock, (byte)WaitQueueOperation.Leave));
        Assert.True(NeedsDiskSpace(PrimitiveKind.Queue, (byte)QueueOperation.Put));
        Assert.False(NeedsDiskSpace(PrimitiveKind.Queue, (byte)QueueOperation.Leave));
        Assert.False(NeedsDiskSpace(PrimitiveKind.WorkQueue, (byte)QueueOperation.Complete));
        Assert.False(NeedsDiskSpace(PrimitiveKind.Barrier, (byte)BarrierOperation.Leave));
        Assert.False(NeedsDiskSpace(PrimitiveKind.Map, (byte)DataOperation.Change, DataAction.Remove, DataAction.RemoveRange));
        Assert.True(NeedsDiskSpace(PrimitiveKind.Map, (byte)DataOperation.Change, DataAction.Remove, DataAction.Set));
        Assert.True(NeedsDiskSpace(PrimitiveKind.Groups, (byte)GroupOperation.Create));
        Assert.False(NeedsDiskSpace(PrimitiveKind.Groups, (byte)GroupOperation.Delete));
        Assert.True(NeedsDiskSpace(PrimitiveKind.Countdown, (byte)CountdownOperation.Signal));
    }
}
