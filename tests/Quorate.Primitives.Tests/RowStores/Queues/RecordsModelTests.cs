using System.Buffers.Binary;
using Quorate.Wire;

namespace Quorate.Primitives.Tests.RowStores.Queues;

/// <summary>Compares random appends to a log and a topic, and trimming, with a list, while sessions end and leaders change.</summary>
public sealed class RecordsModelTests
{
    [Theory, Trait("Tier", "Slow")]
    [InlineData(false)]
    [InlineData(true)]
    public void Positions_have_no_gaps_and_records_stay_until_they_are_trimmed(bool isLeaderless)
    {
        for (ulong seed = 1; seed <= 20; seed++)
        {
            var prng = new Prng(seed);
            var log = new List<byte>();
            int published = 0,
                trimmed = 0;
            var partition = new Partition { IsLeaderless = isLeaderless };
            for (int i = 0; i < 400; i++)
            {
                long session = 1 + prng.Below(3) + (i / 100 * 10);
                byte value = (byte)prng.Below(256);
                switch (prng.Below(20))
                {
                    case < 9:
                        Append(PrimitiveKind.Log, session, value, () => log.Add(value), () => log.Count);
                        break;
                    case < 12:
                        Append(PrimitiveKind.Topic, session, value, () => published++, () => published);
                        break;
                    case < 13:
                        int before = log.Count / 2;
                        partition.Send(
                            session,
                            PrimitiveKind.Log,
                            "log",
                            (byte)DataOperation.Change,
                            w => TestChange.Write([new(DataAction.RemoveRange, KeyOf(0), KeyOf(before))], w),
                            _ => trimmed = Math.Max(trimmed, before - 1)
                        );
                        break;
                    case < 14:
                        partition.ChangeLeader((int)prng.Below(3));
                        break;
                    default:
                        partition.Apply(1 + (int)prng.Below(5));
                        break;
                }
                if (i % 100 == 99)
                    partition.End(session);
            }
            partition.Settle();
            var rows = DataTests.ReadAll(partition, PrimitiveKind.Log, "log", KeyOf(0), [2], false);
            var positions = rows.Select(r => (int)BinaryPrimitives.ReadInt64BigEndian(r.Key.AsSpan(1)));
            Assert.Equal(Enumerable.Range(trimmed + 1, log.Count - trimmed), positions);
            Assert.Equal(log.Skip(trimmed), rows.Select(r => r.Value[^1]));
            Assert.True(log.Count > 50 && published > 10 && trimmed > 5, $"{log.Count} appended, {published} published, {trimmed} trimmed");

            void Append(PrimitiveKind kind, long sender, byte value, Action add, Func<int> count) =>
                partition.Send(
                    sender,
                    kind,
                    "log",
                    (byte)RecordOperation.Append,
                    w =>
                    {
                        default(FenceMark).Write(w);
                        w.Sized([value]);
                    },
                    answer =>
                    {
                        add();
                        Assert.Equal((AnswerCode.Done, count()), (answer.Code, answer.Fields.Int64()));
                    }
                );
        }
    }

    private static byte[] KeyOf(long position)
    {
        byte[] key = new byte[9];
        key[0] = 1;
        BinaryPrimitives.WriteInt64BigEndian(key.AsSpan(1), position);
        return key;
    }
}
