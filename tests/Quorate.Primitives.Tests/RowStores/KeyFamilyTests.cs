using Quorate.Wire;

namespace Quorate.Primitives.Tests.RowStores;

/// <summary>Tests the records of key families (primitives.md §14).</summary>
public sealed class KeyFamilyTests
{
    private static readonly KeyFamily s_integer = KeyFamily.Of([KeyPart.Integer]);
    private readonly Partition _partition = new();
    private long _confirmed;

    [Fact]
    public void A_map_that_was_created_under_an_earlier_level_has_no_record()
    {
        _partition.Level = Since.KeyFamilies - 1;
        Assert.Equal([AnswerCode.Done, AnswerCode.Done], [Set("old", s_integer), Set("old", KeyFamily.String)]);
        _partition.Level = Since.KeyFamilies;
        Assert.Equal([AnswerCode.Done, AnswerCode.Done], [Set("old", s_integer), Set("old", KeyFamily.String)]);
        Assert.Equal([AnswerCode.Done, AnswerCode.Invalid], [Set("new", s_integer), Set("new", KeyFamily.String)]);
    }

    [Fact]
    public void A_record_survives_a_snapshot_and_the_writes_of_older_clients()
    {
        Set("a", s_integer);
        Assert.Equal(AnswerCode.Done, Set("a", default));
        _partition.Restore(slice: 1);
        _partition.ChangeLeader();
        Assert.Equal(AnswerCode.Invalid, Set("a", KeyFamily.String));
    }

    [Fact]
    public void The_records_of_maps_whose_entries_have_expired_do_not_accumulate()
    {
        for (int i = 0; i < 200; i++)
        {
            Set($"map {i}", s_integer, ttlMillis: 1);
            _partition.ClockMillis += 60_000;
            _partition.TimeMillis += 60_000;
            _partition.Settle();
        }
        Assert.InRange(_partition.Leader.RowCount, 1, 20);
    }

    private AnswerCode Set(string map, KeyFamily family, long ttlMillis = 0)
    {
        Answer? answer = null;
        _partition.Send(
            1,
            PrimitiveKind.Map,
            map,
            (byte)DataOperation.Change,
            w =>
            {
                TestMark.Write(null, w);
                w.Int32(1);
                new DataChange
                {
                    Action = DataAction.Set,
                    Version = family.Code,
                    Key = "k"u8,
                    TtlMillis = ttlMillis,
                }.Write(w);
            },
            given => answer = given,
            confirmed: _confirmed++
        );
        _partition.Settle();
        return answer!.Code;
    }
}
