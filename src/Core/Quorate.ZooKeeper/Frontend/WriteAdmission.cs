using Quorate.Runtime.Frontends;
using Quorate.Wire;

namespace Quorate.ZooKeeper;

/// <summary>Classifies ZooKeeper writes by the capacity that they need (sessions.md §4.4, §4.5).</summary>
internal static class WriteAdmission
{
    /// <summary>The largest request for an ephemeral node that counts as a lock or an election rather than as data.</summary>
    private const int MaxLockBytes = 512;

    private const int Ephemeral = 1,
        EphemeralSequential = 3;

    /// <summary>Checks disk space and memory for a write, before it gets a number.</summary>
    public static bool Fits(int op, JuteReader body, ISessions sessions) =>
        op == OpCode.Delete || (sessions.HasDiskSpace && (sessions.HasMemory || sessions.RefuseForMemory(Of(op, body)) is null));

    /// <summary>Classifies a write. A body that cannot be decoded is rejected later, whatever this returns.</summary>
    private static CapacityNeed Of(int op, JuteReader body) =>
        op switch
        {
            OpCode.Multi when OnlyDeletes(ref body) => CapacityNeed.None,
            OpCode.Create or OpCode.Create2 when body.Remaining <= MaxLockBytes && IsEphemeral(ref body) => CapacityNeed.Reserve,
            _ => CapacityNeed.Data,
        };

    private static bool IsEphemeral(ref JuteReader create)
    {
        create.Buffer(out _); // the path
        create.Buffer(out _); // the data
        for (int left = create.Count(12, out _); left > 0; left--)
        {
            create.Int();
            create.Buffer(out _);
            create.Buffer(out _);
        }
        return create.Int() is Ephemeral or EphemeralSequential;
    }

    private static bool OnlyDeletes(ref JuteReader multi)
    {
        while (multi.Ok)
        {
            int type = multi.Int();
            if (multi.Bool())
                return true;
            multi.Int();
            if (type is not (OpCode.Delete or OpCode.Check))
                return false;
            multi.Buffer(out _);
            multi.Int();
        }
        return false;
    }
}
