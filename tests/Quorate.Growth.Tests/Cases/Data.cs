using static Quorate.Growth.Tests.Harness.Trial;

namespace Quorate.Growth.Tests.Cases;

/// <summary>Builds the typed requests that several cases use.</summary>
internal static class Data
{
    public const byte NoFence = 0;

    /// <summary>Gets a value that every kind of data accepts.</summary>
    public static byte[] Value { get; } = BitConverter.GetBytes(1L);

    public static object[] Change(DataAction action, string key, byte[] value, long ttlMillis = 0, bool isOwned = false) =>
        [action, DataCondition.Always, 0L, key, value, ttlMillis, isOwned];

    public static object[] Set(string key) => Change(DataAction.Set, key, Value);

    public static Call Write(Trial t, params List<object[]> changes) => t.Command(DataOperation.Change, NoFence, changes);

    /// <summary>Writes N rows in one batch.</summary>
    public static Call Fill(Trial t) => Write(t, t.Each(static i => Set(Key(i))));

    public static long Count(Trial t) => t.Ask(DataOperation.Count, NoFence, "", "").Reader.Int64();

    public static Call Join(TypedClient client, PrimitiveKind kind, string name, string description = "", bool waits = true) =>
        client.Command(kind, name, WaitQueueOperation.Join, 1, 1, false, waits, description);

    public static long TokenOf(Call grant) => grant.Reader.Int64();

    /// <summary>Gets the key of the row that a waiter watches.</summary>
    public static byte[] RowOf(Call wait) => new ByteReader(wait.Body.AsSpan(sizeof(long))).Sized().ToArray();

    /// <summary>Measures the first use of N fences.</summary>
    public static void MarkFences(Trial t)
    {
        var grants = t.Prepare(i => Join(t.Client, PrimitiveKind.Lock, Key(i)));
        t.MeasureEach(i => t.Command(DataOperation.Mark, PrimitiveKind.Lock, Key(i), TokenOf(grants[i])));
    }

    /// <summary>Measures a command that is repeated until it removes nothing, and checks that it has removed N rows.</summary>
    public static void MeasureRemoval(Trial t, Func<Call> remove)
    {
        long total = 0;
        t.Measure(t.N, () =>
        {
            while (remove().Reader.Int64() is > 0 and var removed)
                total += removed;
        });
        Assert.Equal(t.N, total);
    }

    /// <summary>Measures one read whose answer begins with its number of rows, which must be N.</summary>
    public static void MeasurePage(Trial t, Func<Call> read) => t.Measure(t.N, () => Assert.Equal(t.N, read().Reader.Int32()));
}
