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
