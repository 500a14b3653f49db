using System.Buffers.Binary;
using Quorate.Wire;

namespace Quorate.Primitives.Tests.RowStores;

/// <summary>Holds a <see cref="DataChange"/> on the heap.</summary>
internal sealed record TestChange(
    DataAction Action,
    byte[] Key,
    byte[] Value,
    DataCondition Condition = DataCondition.Always,
    long Version = 0,
    bool IsOwned = false,
    long TtlMillis = 0
)
{
    public void Write(ByteWriter into) =>
        new DataChange
        {
            Action = Action,
            Key = Key,
            Value = Value,
            Condition = Condition,
            Version = Version,
            IsOwned = IsOwned,
            TtlMillis = TtlMillis,
        }.Write(into);

    public static void Write(IReadOnlyCollection<TestChange> changes, ByteWriter into, TestMark? mark = null)
    {
        TestMark.Write(mark, into);
        into.Int32(changes.Count);
        foreach (var change in changes)
            change.Write(into);
    }
}

/// <summary>Holds a <see cref="FenceMark"/> on the heap.</summary>
internal sealed record TestMark(string Name, long Token, PrimitiveKind Kind = PrimitiveKind.Lock)
{
    public static void Write(TestMark? mark, ByteWriter into)
    {
        if (mark is null)
            new FenceMark().Write(into);
        else
            new FenceMark
            {
                Kind = mark.Kind,
                Name = System.Text.Encoding.UTF8.GetBytes(mark.Name),
                Token = mark.Token,
            }.Write(into);
    }
}

/// <summary>Models data primitives as a sorted dictionary that is copied before each command.</summary>
internal sealed class DataModel
{
    /// <param name="Value">The value.</param>
    /// <param name="Version">The version of the last change.</param>
    /// <param name="Owner">The session that owns the row, or 0.</param>
    /// <param name="TtlMillis">The time to live, or 0 for none.</param>
    /// <param name="SinceMillis">The monotonic time at which the time to live started.</param>
    public sealed record StoredValue(byte[] Value, long Version, long Owner, long TtlMillis, long SinceMillis);

    private sealed class KeyOrder : IComparer<byte[]>
    {
        public int Compare(byte[]? x, byte[]? y) => x.AsSpan().SequenceCompareTo(y);
    }

    public SortedDictionary<byte[], StoredValue> Rows { get; private set; } = new(new KeyOrder());

    /// <summary>Gets the largest token that was marked for each lock.</summary>
    public Dictionary<string, long> Marks { get; } = [];

    public bool IsFenced(TestMark? mark) => mark is not null && mark.Token < Marks.GetValueOrDefault(mark.Name);

    /// <summary>Gets the answer to a request whose token is not the marked one.</summary>
    public AnswerCode? Refusal(TestMark? mark) =>
        mark is null || mark.Token == Marks.GetValueOrDefault(mark.Name) ? null
        : IsFenced(mark) ? AnswerCode.Fenced
        : AnswerCode.Unconfirmed;

    /// <summary>Applies the changes and returns the expected answer. For an invalid change, it returns only the code.</summary>
    public byte[] Change(IReadOnlyList<TestChange> changes, long session, long zxid, long nowMillis)
    {
        var answer = new ByteWriter();
        for (int i = 0; i < changes.Count; i++)
        {
            var stored = Rows.GetValueOrDefault(changes[i].Key);
            if (Holds(changes[i], stored))
                continue;
            answer.Byte((byte)AnswerCode.No);
            answer.Int32(i);
            answer.Bool(stored is not null);
            answer.Int64(stored?.Version ?? 0);
            answer.Sized(stored?.Value ?? []);
            return answer.Written.ToArray();
        }
        var before = new SortedDictionary<byte[], StoredValue>(Rows, Rows.Comparer);
        answer.Byte((byte)AnswerCode.Done);
        foreach (var change in changes)
        {
            if (Do(change, session, zxid, nowMillis) is { } number)
            {
                answer.Int64(number);
                continue;
            }
            Rows = before;
            return [(byte)AnswerCode.Invalid];
        }
        return answer.Written.ToArray();
    }

    /// <summary>Removes rows that expired, and asserts that their time to live had passed.</summary>
    public void Expire(IEnumerable<byte[]> keys, long nowMillis)
    {
        foreach (byte[] key in keys)
        {
            Assert.True(Rows.Remove(key, out var stored), "a row expired that did not exist");
            Assert.True(stored.TtlMillis > 0, "a row without a time to live expired");
            Assert.True(
                nowMillis - stored.SinceMillis >= stored.TtlMillis,
                $"a row expired after {nowMillis - stored.SinceMillis} of {stored.TtlMillis} ms"
            );
        }
    }

    public void End(long session)
    {
        foreach (byte[] key in Rows.Where(r => r.Value.Owner == session).Select(r => r.Key).ToList())
            Rows.Remove(key);
    }

    public List<byte[]> Range(byte[] first, byte[] until) =>
        [.. Rows.Keys.Where(k => Rows.Comparer.Compare(k, first) >= 0 && (until.Length == 0 || Rows.Comparer.Compare(k, until) < 0))];

    private static bool Holds(TestChange change, StoredValue? stored) =>
        change.Condition switch
        {
            DataCondition.Always => true,
            DataCondition.IsAbsent => stored is null,
            DataCondition.Exists => stored is not null,
            DataCondition.HasTtl => (stored?.TtlMillis ?? 0) == change.TtlMillis,
            _ => stored?.Version == change.Version,
        };

    private long? Do(TestChange change, long session, long zxid, long nowMillis)
    {
        var before = Rows.GetValueOrDefault(change.Key);
        long owner = change.IsOwned ? session : 0,
            ttl = change.TtlMillis;
        if (ttl == DataChange.KeepTtl)
            ttl = before?.TtlMillis ?? 0;
        switch (change.Action)
        {
            case DataAction.Set:
                Rows[change.Key] = new StoredValue(change.Value, zxid, owner, ttl, nowMillis);
                return change.TtlMillis == DataChange.KeepTtl && ttl > 0 ? 1 : 0;
            case DataAction.Remove:
                Rows.Remove(change.Key);
                return 0;
            case DataAction.Expire:
                if (before is not null)
                    Rows[change.Key] = before with { TtlMillis = ttl, SinceMillis = nowMillis };
                return 0;
            case DataAction.RemoveRange:
                var gone = Range(change.Key, change.Value);
                foreach (byte[] key in gone)
                    Rows.Remove(key);
                return gone.Count;
            case DataAction.Add:
                byte[] value = before?.Value ?? new byte[8];
                if (value.Length != 8)
                    return null;
                var sum = (Int128)BinaryPrimitives.ReadInt64LittleEndian(value) + BinaryPrimitives.ReadInt64LittleEndian(change.Value);
                if (sum != (long)sum)
                    return null;
                Rows[change.Key] = new StoredValue(BitConverter.GetBytes((long)sum), zxid, owner, ttl, nowMillis);
                return (long)sum;
            default:
                throw new ArgumentOutOfRangeException(nameof(change));
        }
    }
}
