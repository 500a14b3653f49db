using Quorate.Wire;

namespace Quorate.Typed.Tests;

/// <summary>While the disks are full, whoever has something can give it back, and make room.</summary>
public class RoomTests
{
    private static bool NeedsRoom(PrimitiveKind kind, byte operation, params DataAction[] changes)
    {
        var arguments = new ByteWriter();
        default(FenceMark).Write(arguments);
        arguments.Int32(changes.Length);
        foreach (var action in changes)
            new DataChange { Action = action, Key = [1] }.Write(arguments);
        return CapacityRules.NeedsDiskSpace(new ClientRequest(RequestPath.Command, kind, "a"u8, operation, arguments.Written));
    }

    [Fact]
    public void What_gives_something_back_needs_no_room()
    {
        Assert.True(NeedsRoom(PrimitiveKind.Lock, (byte)WaitQueueOperation.Join));
        Assert.False(NeedsRoom(PrimitiveKind.Lock, (byte)WaitQueueOperation.Leave));
        Assert.True(NeedsRoom(PrimitiveKind.Queue, (byte)QueueOperation.Put));
        Assert.False(NeedsRoom(PrimitiveKind.Queue, (byte)QueueOperation.Leave));
        Assert.False(NeedsRoom(PrimitiveKind.WorkQueue, (byte)QueueOperation.Complete));
        Assert.False(NeedsRoom(PrimitiveKind.Barrier, (byte)BarrierOperation.Leave));
        Assert.False(NeedsRoom(PrimitiveKind.Map, (byte)DataOperation.Change, DataAction.Remove, DataAction.RemoveRange));
        Assert.True(NeedsRoom(PrimitiveKind.Map, (byte)DataOperation.Change, DataAction.Remove, DataAction.Set));
        Assert.True(NeedsRoom(PrimitiveKind.Groups, (byte)GroupOperation.Create));
        Assert.False(NeedsRoom(PrimitiveKind.Groups, (byte)GroupOperation.Delete));
        Assert.True(NeedsRoom(PrimitiveKind.Countdown, (byte)CountdownOperation.Signal));
    }
}
