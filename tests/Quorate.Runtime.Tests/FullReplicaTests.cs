using Quorate.Runtime.Memory;
using Quorate.Runtime.Tests.Support;
using Quorate.Wire;

namespace Quorate.Runtime.Tests;

/// <summary>Tests that the memory reports of Byzantine members alone cannot stop writes (sessions.md §4.5).</summary>
public sealed class FullReplicaTests
{
    [Theory, InlineData(4, 1), InlineData(7, 2)]
    public void More_members_must_report_full_memory_than_may_be_faulty(int members, int faulty)
    {
        var member = new PbftCluster(members: members)[1].Member;
        var sessions = member.Sessions;
        for (int i = 0; i < faulty; i++)
            member.Memory.OnReport(new ReplicaId((byte)(2 + i)), MemoryLevel.Exhausted, []);
        Assert.Null(sessions.RefuseForMemory(CapacityNeed.Data));

        var honest = new ReplicaId((byte)members);
        member.Memory.OnReport(honest, MemoryLevel.Full, []);
        Assert.NotNull(sessions.RefuseForMemory(CapacityNeed.Data));
        Assert.True(sessions.HasReserve);
        member.Memory.OnReport(honest, MemoryLevel.Exhausted, []);
        Assert.False(sessions.HasReserve);
    }
}
