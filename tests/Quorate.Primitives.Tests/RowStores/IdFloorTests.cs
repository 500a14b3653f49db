using Quorate.Wire;

namespace Quorate.Primitives.Tests.RowStores;

/// <summary>Checks that id generators continue above the ids of a lost history, and that nothing else does.</summary>
public sealed class IdFloorTests
{
    private const uint Recovered = 600_000;
    private const long Floor = (long)Recovered << 32;

    [Theory]
    [InlineData(0u, 0L)]
    [InlineData(2u, 0L)]
    [InlineData(GroupRow.MinEpochsAhead, 0L)]
    [InlineData(GroupRow.MinEpochsAhead + 1, 4_097L << 32)]
    public void Ids_begin_at_1_unless_the_partition_replaces_a_lost_one(uint firstEpoch, long floor)
    {
        var partition = new Partition();
        partition.Leader.SetFirstEpoch(firstEpoch);
        Assert.Equal(floor + 16, Add(partition, PrimitiveKind.IdGenerator, "ids"));
        Assert.Equal(floor + 32, Add(partition, PrimitiveKind.IdGenerator, "ids"));
    }

    [Fact]
    public void After_a_recovery_known_and_unknown_generators_jump_and_counters_do_not()
    {
        var partition = new Partition();
        Add(partition, PrimitiveKind.IdGenerator, "known");
        Add(partition, PrimitiveKind.Counter, "known");
        Recover(partition, Recovered);
        partition.Restore(slice: 64);
        partition.ChangeLeader(); // the new leader has only the snapshot
        Assert.Equal(Floor + 16, Add(partition, PrimitiveKind.IdGenerator, "known"));
        Assert.Equal(Floor + 16, Add(partition, PrimitiveKind.IdGenerator, "unknown"));
        Assert.Equal(32, Add(partition, PrimitiveKind.Counter, "known"));
        Assert.Equal(-5, Add(partition, PrimitiveKind.Counter, "negative", -5));
        Recover(partition, 2 * Recovered);
        Assert.Equal(2 * Floor + 16, Add(partition, PrimitiveKind.IdGenerator, "known"));
    }

    [Theory]
    [InlineData(false, false, Floor)]
    [InlineData(true, false, 0L)]
    [InlineData(true, true, Floor)]
    public void Without_a_leader_the_floor_waits_until_all_members_know_it(bool isLeaderless, bool isV1, long floor)
    {
        var partition = new Partition { IsLeaderless = isLeaderless, Level = isV1 ? Since.IdFloors : RulesLevel.Initial };
        Recover(partition, Recovered);
        Assert.Equal(floor + 16, Add(partition, PrimitiveKind.IdGenerator, "ids"));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void A_generator_that_is_ahead_of_its_partition_jumps_at_every_recovery(int recoveries)
    {
        var partition = new Partition();
        Add(partition, PrimitiveKind.IdGenerator, "loaded", 10 * Floor);
        for (uint i = 1; i <= recoveries; i++)
            Recover(partition, i * Recovered);
        Assert.Equal(10 * Floor + recoveries * (1L << 44) + 16, Add(partition, PrimitiveKind.IdGenerator, "loaded"));
    }

    private static void Recover(Partition partition, uint epoch)
    {
        partition.Leader.RecordRecovery(epoch);
        partition.Follower.RecordRecovery(epoch);
    }

    /// <summary>Reserves a block of ids as a client does, and returns the last one.</summary>
    private static long Add(Partition partition, PrimitiveKind kind, string name, long amount = 16)
    {
        long sum = 0;
        partition.Send(
            1,
            kind,
            name,
            (byte)DataOperation.Change,
            w =>
            {
                TestMark.Write(null, w);
                w.Int32(1);
                new DataChange { Action = DataAction.Add, Value = BitConverter.GetBytes(amount) }.Write(w);
            },
            answer => sum = answer.Fields.Int64()
        );
        partition.Settle();
        return sum;
    }
}
