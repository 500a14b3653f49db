using Quorate.Wire;

namespace Quorate.Primitives.Tests.RowStores;

/// <summary>Tests that the answers about times to live change only with their rules level (primitives.md §20).</summary>
public sealed class KeptTtlTests
{
    private static readonly TestChange s_hold = new(DataAction.Set, [1], [], TtlMillis: 60_000);
    private static readonly TestChange s_keep = s_hold with { TtlMillis = DataChange.KeepTtl };
    private static readonly TestChange s_check = s_hold with { Action = DataAction.Check, Condition = DataCondition.HasTtl };
    private readonly Partition _partition = new();

    [Fact]
    public void An_earlier_level_neither_reports_nor_checks_a_time_to_live()
    {
        _partition.Level = Since.KeptTtlReports - 1;
        Assert.Equal([(byte)AnswerCode.Done], Run(s_hold, s_keep));
        Assert.Equal(AnswerCode.Invalid, (AnswerCode)Run(s_check)[0]);
        _partition.Level = Since.KeptTtlReports;
        Assert.Equal([(byte)AnswerCode.Done, 1, 0, 0, 0], Run(s_check, s_keep));
    }

    [Fact]
    public void A_failed_transaction_reports_only_its_failed_part() =>
        Assert.Equal([(byte)AnswerCode.No, 2, 0, 0, 0, (byte)AnswerCode.No], Run(s_hold, s_keep, s_check with { TtlMillis = 0 }));

    [Fact]
    public void The_result_of_an_addition_is_no_report() =>
        Assert.Equal([(byte)AnswerCode.Done], Run(new TestChange(DataAction.Add, [1], BitConverter.GetBytes(1L))));

    private byte[] Run(params TestChange[] parts)
    {
        byte[] result = [];
        _partition.Send(1, PrimitiveKind.Transaction, "m", (byte)TransactionOperation.Run, Write, answer => result = answer.Bytes[8..]);
        _partition.Settle();
        return result;

        void Write(ByteWriter into)
        {
            into.Int32(parts.Length);
            foreach (var change in parts)
            {
                var arguments = new ByteWriter();
                TestChange.Write([change], arguments);
                new TransactionPart
                {
                    Kind = PrimitiveKind.Map,
                    Name = "m"u8,
                    Operation = (byte)DataOperation.Change,
                    Arguments = arguments.Written,
                }.Write(into);
            }
        }
    }
}
