using System.Buffers.Binary;
using Quorate.Wire;

namespace Quorate.Primitives.Tests.RowStores;

/// <summary>A <see cref="DataChange"/> that outlives a turn.</summary>
internal sealed record PlainChange(
    DataAction Action,
    byte[] Key,
    byte[] Value,
    DataCondition Condition = DataCondition.Always,
    long Version = 0,
    bool IsOwned = false,
    long LifeMillis = 0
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
            TtlMillis = LifeMillis,
        }.Write(into);

    public static void Write(IReadOnlyCollection<PlainChange> changes, ByteWriter into, PlainMark? mark = null)
    {
        PlainMark.Write(mark, into);
        into.Int32(changes.Count);
        foreach (var change in changes)
            change.Write(into);
    }
}

/// <summary>A <see cref="FenceMark"/> that outlives a turn.</summary>
internal sealed record PlainMark(string Name, long Token, PrimitiveKind Kind = PrimitiveKind.Lock)
{
    public static void Write(PlainMark? mark, ByteWriter into)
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

/// <summary>Data as one would write it down without thinking of speed: a sorted dictionary, copied before each command.</summary>
internal sealed class PlainData
{
    /// <param name="Value">Its value.</param>
    /// <param name="Version">The version that changed it last.</param>
    /// <param name="Owner">The session that it goes with.</param>
    /// <param name="LifeMillis">How long it lives at least; 0: for ever.</param>
    /// <param name="SinceMillis">When that began, by a clock that only grows.</param>
    public sealed record Kept(byte[] Value, long Version, long Owner, long LifeMillis, long SinceMillis);

    private sealed class KeyOrder : IComparer<byte[]>
    {
        public int Compare(byte[]? x, byte[]? y) => x.AsSpan().SequenceCompareTo(y);
    }

    public SortedDictionary<byte[], Kept> Rows { get; private set; } = new(new KeyOrder());

    /// <summary>The largest token that was marked for each line.</summary>
    public Dictionary<string, long> Marks { get; } = [];

    public bool IsFenced(PlainMark? mark) => mark is not null && mark.Token < Marks.GetValueOrDefault(mark.Name);

    /// <summary>Gets the answer to a request whose token is not the marked one.</summary>
    public AnswerCode? Refusal(PlainMark? mark) =>
        mark is null || mark.Token == Marks.GetValueOrDefault(mark.Name) ? null
        : IsFenced(mark) ? AnswerCode.Fenced
        : AnswerCode.Unconfirmed;

    /// <summary>The answer, with its code; just the code when it is refused.</summary>
    public byte[] Change(IReadOnlyList<PlainChange> changes, long session, long zxid, long nowMillis)
    {
        var answer = new ByteWriter();
        for (int i = 0; i < changes.Count; i++)
        {
            var kept = Rows.GetValueOrDefault(changes[i].Key);
            if (Holds(changes[i], kept))
                continue;
            answer.Byte((byte)AnswerCode.No);
            answer.Int32(i);
            answer.Bool(kept is not null);
            answer.Int64(kept?.Version ?? 0);
            answer.Sized(kept?.Value ?? []);
            return answer.Written.ToArray();
        }
        var before = new SortedDictionary<byte[], Kept>(Rows, Rows.Comparer);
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

    /// <summary>These are gone, since their time was over. That must be true.</summary>
    public void Expire(IEnumerable<byte[]> keys, long nowMillis)
    {
        foreach (byte[] key in keys)
        {
            Assert.True(Rows.Remove(key, out var kept), "a row ended that was not there");
            Assert.True(kept.LifeMillis > 0, "a row ended that had no end");
            Assert.True(
                nowMillis - kept.SinceMillis >= kept.LifeMillis,
                $"a row ended after {nowMillis - kept.SinceMillis} of {kept.LifeMillis} ms"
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

    private static bool Holds(PlainChange change, Kept? kept) =>
        change.Condition switch
        {
            DataCondition.Always => true,
            DataCondition.IsAbsent => kept is null,
            DataCondition.Exists => kept is not null,
            _ => kept?.Version == change.Version,
        };

    private long? Do(PlainChange change, long session, long zxid, long nowMillis)
    {
        var before = Rows.GetValueOrDefault(change.Key);
        long owner = change.IsOwned ? session : 0,
            life = change.LifeMillis;
        if (life == DataChange.KeepTtl)
            life = before?.LifeMillis ?? 0;
        switch (change.Action)
        {
            case DataAction.Set:
                Rows[change.Key] = new Kept(change.Value, zxid, owner, life, nowMillis);
                return 0;
            case DataAction.Remove:
                Rows.Remove(change.Key);
                return 0;
            case DataAction.Expire:
                if (before is not null)
                    Rows[change.Key] = before with { LifeMillis = life, SinceMillis = nowMillis };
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
                Rows[change.Key] = new Kept(BitConverter.GetBytes((long)sum), zxid, owner, life, nowMillis);
                return (long)sum;
            default:
                throw new ArgumentOutOfRangeException(nameof(change));
        }
    }
}
