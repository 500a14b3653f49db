using Quorate.Wire;

namespace Quorate.Primitives.Tests.RowStores;

/// <summary>Checks that malformed requests are refused, and that a malformed log entry stops a member with a named invariant.</summary>
public sealed class MalformedInputTests
{
    private static ByteWriter Request(ref Prng prng, long number = 1, bool isData = false)
    {
        var w = new ByteWriter();
        w.Int32(PrimitiveRequest.Marker);
        w.Int64(number);
        w.Int64(prng.Below(100));
        if (isData)
            return Data(ref prng, w);
        w.Byte((byte)(1 + prng.Below(4)));
        w.Text("orders");
        byte operation = (byte)(1 + prng.Below(4));
        w.Byte(operation);
        if (operation != (byte)WaitQueueOperation.Join)
            w.Int64(number - 1 - prng.Below(20));
        else
            WaitQueueArguments.Join(w, waits: prng.Below(2) == 0);
        return w;
    }

    private static ByteWriter Data(ref Prng prng, ByteWriter w)
    {
        w.Byte((byte)(5 + prng.Below(8)));
        w.Text("orders");
        var operation = (DataOperation)(1 + prng.Below(5));
        w.Byte((byte)operation);
        TestMark.Write(operation == DataOperation.Mark || prng.Below(5) == 0 ? new TestMark("L", 1 + prng.Below(50)) : null, w);
        if (operation == DataOperation.Mark)
            return w;
        if (operation == DataOperation.Change)
            w.Int32(2);
        for (int i = 0; i < 2; i++)
        {
            byte[] key = [(byte)prng.Below(5)];
            if (operation == DataOperation.Change)
                new TestChange((DataAction)(1 + prng.Below(5)), key, new byte[8], IsOwned: true, TtlMillis: prng.Below(3) - 1).Write(w);
            else if (i == 0 || operation != DataOperation.Get)
                w.Sized(key);
        }
        if (operation != DataOperation.Read)
            return w;
        w.Bool(prng.Below(2) == 0);
        w.Bool(true);
        w.Int32(10);
        return w;
    }

    private static byte[] Corrupt(ReadOnlySpan<byte> whole, ref Prng prng, int from)
    {
        byte[] bytes = whole.ToArray();
        if (prng.Below(4) == 0)
            bytes = bytes[..(int)prng.Between(from, bytes.Length + 1)];
        if (prng.Below(8) == 0)
            bytes = [.. bytes, .. new byte[prng.Below(9)]];
        for (long n = prng.Below(5); n > 0 && bytes.Length > from; n--)
            bytes[prng.Between(from, bytes.Length)] = (byte)(prng.Below(3) == 0 ? 0xff : prng.Next());
        return bytes;
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void No_malformed_request_throws_or_is_partly_applied(bool isData)
    {
        var prng = new Prng(17);
        var partition = new Partition();
        long[] sessions = [1, 2, 3, 4, 5];
        int done = 0,
            refused = 0;
        for (int i = 0; i < 30_000; i++)
        {
            byte[] request = Request(ref prng, i + 1, isData).Written.ToArray();
            if (prng.Below(2) == 0)
                request = Corrupt(request, ref prng, sizeof(int) + sizeof(long)); // keep the request number, which must grow
            ref long session = ref sessions[prng.Below(sessions.Length)];
            partition.Prepare(
                prng.Below(20) == 0 ? 0 : session,
                request,
                a =>
                {
                    if (a.Entry.Session == 0)
                        return;
                    if (a.Code == AnswerCode.Done)
                        done++;
                    if (a.Code == AnswerCode.Invalid)
                        refused++;
                },
                maxBytes: prng.Below(20) == 0 ? 100 : 1 << 20
            );
            if (prng.Below(3) == 0)
                partition.Apply(5);
            if (prng.Below(200) == 0)
            {
                partition.End(session);
                session = 100 + i;
            }
            if (prng.Below(50) == 0)
                partition.RunDue();
        }
        partition.Settle();
        partition.Restore(10_000);
        foreach (long session in sessions)
            partition.End(session);
        partition.Settle();
        if (!isData)
            Assert.Equal(1, partition.Leader.Store.Count); // the "was used" row
        Assert.True(done > 500 && refused > 5000, $"{done} done, {refused} refused");
    }

    [Fact]
    public void No_malformed_query_throws()
    {
        var prng = new Prng(18);
        var partition = new Partition();
        partition.Send(1, PrimitiveKind.Lock, "orders", (byte)WaitQueueOperation.Join, w => WaitQueueArguments.Join(w));
        partition.Send(1, PrimitiveKind.Map, "orders", (byte)DataOperation.Change, w =>
            TestChange.Write([new(DataAction.Set, [1], [2]), new(DataAction.Set, [3], [4])], w)
        );
        partition.Settle();
        var answer = new ByteWriter();
        for (int i = 0; i < 20_000; i++)
        {
            answer.Clear();
            partition.Leader.Store.Query(Corrupt(Request(ref prng, isData: i % 2 == 0).Written[20..], ref prng, 0), answer);
            Assert.True((AnswerCode)answer.Written[0] is <= AnswerCode.Invalid or AnswerCode.Unconfirmed, $"{answer.Written[0]}");
        }
    }

    [Fact]
    public void A_corrupt_transaction_violates_a_named_invariant()
    {
        var prng = new Prng(19);
        int stopped = 0;
        for (int i = 0; i < 2_000; i++)
        {
            var machine = new RowStore();
            ByteWriter transaction = new(),
                result = new();
            machine.Prepare(new PrepareContext(1, 1, 0, 1 << 20, Zxid: 1), Request(ref prng, isData: i % 2 == 0).Written, transaction);
            try
            {
                machine.ApplySome(new ApplyContext(1, 1, 0, 1, true), Corrupt(transaction.Written, ref prng, 1), 0, long.MaxValue, result);
            }
            catch (InvariantException e)
            {
                Assert.Equal("Space.Transaction", e.Name);
                stopped++;
            }
        }
        Assert.True(stopped > 200, $"{stopped}");
    }
}
