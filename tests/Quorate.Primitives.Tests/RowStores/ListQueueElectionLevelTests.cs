using Quorate.Wire;

namespace Quorate.Primitives.Tests.RowStores;

/// <summary>
/// Checks that below level V4, commands get the same answers as from an older member, which executes the same entry under Totem and PBFT.
/// </summary>
public sealed class ListQueueElectionLevelTests
{
    private readonly Partition _partition = new() { Level = Since.Lists - 1, IsLeaderless = true };

    [Theory]
    [InlineData(PrimitiveKind.Election, (byte)WaitQueueOperation.Transfer, "a line has no such command")]
    [InlineData(PrimitiveKind.Election, (byte)WaitQueueOperation.Evict, "a line has no such command")]
    [InlineData(PrimitiveKind.WorkQueue, (byte)QueueOperation.AddMany, "a work queue has no such command")]
    [InlineData(PrimitiveKind.WorkQueue, (byte)QueueOperation.Report, "a work queue has no such command")]
    [InlineData(PrimitiveKind.WorkQueue, (byte)QueueOperation.Remove, "a work queue has no such command")]
    [InlineData(PrimitiveKind.WorkQueue, (byte)QueueOperation.Requeue, "a work queue has no such command")]
    [InlineData(PrimitiveKind.List, (byte)ListOperation.Add, "the leader's release does not know this kind of primitive")]
    public void A_new_command_is_refused(object kind, byte operation, string reason) =>
        Assert.Equal(reason, Send((PrimitiveKind)kind, operation, w => w.Bytes(new byte[5])).Reason);

    [Fact]
    public void A_transaction_adds_two_items_to_a_queue_only_from_V4_on()
    {
        Assert.Contains("a queue takes one item a transaction", AddTwo().Reason, StringComparison.Ordinal);
        _partition.Level = Since.QueueBatches;
        Assert.Equal(AnswerCode.Done, AddTwo().Code);
        Assert.Equal(2, RowsOf("03"));

        Answer AddTwo() => Send(PrimitiveKind.Transaction, (byte)TransactionOperation.Run, w =>
            {
                var part = new TransactionPart
                {
                    Kind = PrimitiveKind.WorkQueue,
                    Name = "a"u8,
                    Operation = (byte)QueueOperation.Add,
                    Arguments = new byte[1 + 1 + 8 + 4],
                };
                w.Int32(2);
                part.Write(w);
                part.Write(w);
            });
    }

    [Theory]
    [InlineData(Since.QueueManagement - 1, 0)]
    [InlineData(Since.QueueManagement, 1)]
    public void The_end_of_a_worker_is_recorded_as_an_error_only_from_V4_on(object level, int errors)
    {
        _partition.Level = (RulesLevel)level;
        Send(PrimitiveKind.WorkQueue, (byte)QueueOperation.Add, w => w.Bytes(new byte[1 + 1 + 8 + 4]));
        Send(PrimitiveKind.WorkQueue, (byte)QueueOperation.Take, w =>
        {
            default(FenceMark).Write(w);
            new TakeTerms(QueuePart.Items, 0, 1, 0).Write(w);
        });
        _partition.End(1);
        _partition.Settle();
        Assert.Equal(errors, RowsOf("08"));
    }

    private int RowsOf(string tag) => _partition.Watched.Keys.Count(key => key.StartsWith("WorkQueue a " + tag, StringComparison.Ordinal));

    private Answer Send(PrimitiveKind kind, byte operation, Action<ByteWriter> arguments)
    {
        Answer? answer = null;
        _partition.Send(1, kind, "a", operation, arguments, applied => answer = applied);
        return answer!;
    }
}
