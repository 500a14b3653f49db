using Quorate.Wire;

namespace Quorate.Primitives.Tests.RowStores;

/// <summary>Tests the replicated rules of counter maps. Under Totem and PBFT, an older member executes the same entries.</summary>
public sealed class CounterMapTests
{
    private static readonly KeyFamily s_integer = KeyFamily.Of([KeyPart.Integer]);
    private readonly Partition _partition = new() { IsLeaderless = true };
    private long _confirmed;

    [Fact]
    public void Below_V4_commands_get_the_answers_of_an_older_member_and_reads_find_nothing()
    {
        _partition.Level = Since.CounterMaps - 1;
        Assert.Equal("the leader's release does not know this kind of primitive", Add(PrimitiveKind.CounterMap, "a", s_integer).Reason);
        Assert.Equal("21 \"a\": it cannot take part", AddInTransaction().Reason);
        var fenced = Send(PrimitiveKind.Map, "a", (byte)DataOperation.Mark, w => new FenceMark
            {
                Kind = PrimitiveKind.CounterMap,
                Name = "a"u8,
                Token = 1,
            }.Write(w));
        Assert.StartsWith("a 21 has no fence", fenced.Reason, StringComparison.Ordinal);
        Assert.Equal([(byte)AnswerCode.No], _partition.Query(PrimitiveKind.CounterMap, "a", (byte)DataOperation.Get, w =>
            {
                default(FenceMark).Write(w);
                w.Sized("k"u8);
            }));
        _partition.Level = Since.CounterMaps;
        Assert.Equal(AnswerCode.Done, AddInTransaction().Code);
        Assert.Equal(2, Add(PrimitiveKind.CounterMap, "a", s_integer).Fields.Int64());
    }

    [Fact]
    public void An_addition_records_a_key_family_only_in_a_counter_map_and_the_record_survives()
    {
        Assert.All([s_integer, KeyFamily.String], family => Assert.Equal(AnswerCode.Done, Add(PrimitiveKind.Map, "a", family).Code));
        string[] names = ["a", "b", "c", "d"];
        foreach (string name in names)
            Add(PrimitiveKind.CounterMap, name, s_integer); // each new record examines two others
        _partition.Restore(slice: 1);
        Assert.All(names, name => Assert.Equal(AnswerCode.Invalid, Add(PrimitiveKind.CounterMap, name, KeyFamily.String).Code));
    }

    private static void WriteAddition(ByteWriter into, KeyFamily family)
    {
        default(FenceMark).Write(into);
        new DataChange
        {
            Action = DataAction.Add,
            Version = family.Code,
            Key = "k"u8,
            Value = BitConverter.GetBytes(1L),
        }.WriteAsList(into);
    }

    private Answer Add(PrimitiveKind kind, string name, KeyFamily family) =>
        Send(kind, name, (byte)DataOperation.Change, w => WriteAddition(w, family));

    private Answer AddInTransaction() => Send(PrimitiveKind.Transaction, "a", (byte)TransactionOperation.Run, w =>
        {
            var arguments = new ByteWriter();
            WriteAddition(arguments, s_integer);
            w.Int32(1);
            new TransactionPart
            {
                Kind = PrimitiveKind.CounterMap,
                Name = "a"u8,
                Operation = (byte)DataOperation.Change,
                Arguments = arguments.Written,
            }.Write(w);
        });

    private Answer Send(PrimitiveKind kind, string name, byte operation, Action<ByteWriter> arguments)
    {
        Answer? answer = null;
        _partition.Send(1, kind, name, operation, arguments, applied => answer = applied, confirmed: _confirmed++);
        return answer!;
    }
}
