using System.Globalization;

namespace Quorate.Client.Tests.Data;

/// <summary>Tests that encoded keys sort like their values, and that the encoding never changes.</summary>
public class KeyTests
{
    private static readonly int s_samples = (int)Amounts.Of(50, 300);

    private static byte[] Bytes<T>(T key)
    {
        var w = new ByteWriter();
        KeyFormats.Of<T>().Write(key, w);
        return w.Written.ToArray();
    }

    private static string Hex<T>(T key) => Convert.ToHexString(Bytes(key));

    /// <summary>Checks that each key survives a round trip, and that any two keys are ordered like their bytes.</summary>
    private static void Check<T>(IEnumerable<T> keys, Comparison<T>? order = null)
    {
        order ??= Comparer<T>.Default.Compare;
        var all = keys.Select(k => (Key: k, Bytes: Bytes(k))).ToArray();
        foreach (var (key, bytes) in all)
            Assert.Equal(key, KeyFormats.Of<T>().Read(bytes));
        var first = all.Select(a =>
            {
                var w = new ByteWriter();
                KeyFormats.Of<T>().WriteFirst(a.Key, w);
                int length = w.Length;
                w.Byte(255); // an arbitrary following byte
                Assert.Equal(a.Key, KeyFormats.Of<T>().ReadFirst(w.Written, out int end));
                Assert.Equal(length, end);
                return (a.Key, w.Written.ToArray());
            })
            .ToArray();
        CheckOrder(all, order);
        CheckOrder(first, order);
    }

    private static void CheckOrder<T>((T Key, byte[] Bytes)[] all, Comparison<T> order)
    {
        foreach (var a in all)
        foreach (var b in all)
            if (Math.Sign(order(a.Key, b.Key)) != Math.Sign(a.Bytes.AsSpan().SequenceCompareTo(b.Bytes)))
                Assert.Fail($"The keys {a.Key} and {b.Key} are not ordered like their bytes.");
    }

    private static IEnumerable<long> Longs()
    {
        var random = new Random(1);
        for (int shift = 0; shift < 64; shift++)
            foreach (long near in new[] { -1L, 0, 1 })
                yield return (1L << shift) + near;
        for (int i = 0; i < s_samples; i++)
            yield return random.NextInt64(long.MinValue, long.MaxValue) >> random.Next(64);
        yield return long.MinValue;
        yield return long.MaxValue;
    }

    [Fact]
    public void Bytes_are_in_the_order_of_values()
    {
        Check(Longs());
        Check(Longs().Select(l => (ulong)l));
        Check(Longs().Select(l => (int)l));
        Check(Longs().Select(l => (uint)l));
        Check(Longs().Select(l => (short)l));
        Check(Longs().Select(l => (ushort)l));
        Check(Enumerable.Range(0, 256).Select(i => (byte)i));
        Check(Enumerable.Range(0, 256).Select(i => (sbyte)i));
        var random = new Random(2);
        byte[] guid = new byte[16];
        Check(
            Enumerable
                .Range(0, s_samples)
                .Select(_ =>
                {
                    random.NextBytes(guid);
                    return new Guid(guid);
                })
                .Append(Guid.Empty)
                .Append(Guid.AllBitsSet)
        );
        Check(
            Enumerable
                .Range(0, s_samples)
                .Select(_ => DateOnly.FromDayNumber(random.Next(DateOnly.MaxValue.DayNumber)))
                .Append(DateOnly.MinValue)
                .Append(DateOnly.MaxValue)
        );
        Check(
            Enumerable
                .Range(0, s_samples)
                .Select(_ => new DateTimeOffset(random.NextInt64(DateTimeOffset.MaxValue.Ticks), TimeSpan.Zero))
                .Append(DateTimeOffset.MinValue)
                .Append(DateTimeOffset.MaxValue)
                .Append(DateTimeOffset.UnixEpoch)
        );
    }

    [Fact]
    public void Strings_are_in_the_order_of_their_code_points()
    {
        string[] pieces = ["", "a", "b", "\0", "/", "é", "\ud7ff", "\ue000", "\uffff", "😀", "\U0010ffff"];
        var keys = pieces.SelectMany(one => pieces.Select(two => one + two)).Distinct().ToArray();
        Check(keys, (a, b) => ComparePoints(a, b));

        static int ComparePoints(string a, string b)
        {
            int[] x = [.. a.EnumerateRunes().Select(r => r.Value)],
                y = [.. b.EnumerateRunes().Select(r => r.Value)];
            return x.AsSpan().SequenceCompareTo(y);
        }
    }

    [Fact]
    public void The_stored_encoding_does_not_change()
    {
        Assert.Equal("C3A9", Hex("é"));
        Assert.Equal(("80", "8105", "820100", "7FFE", "7EFEFF"), (Hex(0), Hex(5L), Hex((ushort)256), Hex(-1), Hex(-256)));
        Assert.Equal(Hex((byte)5), Hex(5UL)); // a key's type may be widened
        Assert.Equal("787FFFFFFFFFFFFFFF", Hex(long.MinValue));
        Assert.Equal("00112233445566778899AABBCCDDEEFF", Hex(Guid.Parse("00112233-4455-6677-8899-aabbccddeeff")));
        Assert.Equal("830B4A9F", Hex(DateOnly.FromDayNumber(0x0b4a9f)));
        var noon = DateTimeOffset.Parse("2026-01-01T13:00:00+01:00", CultureInfo.InvariantCulture);
        Assert.Equal("8808DE492D4A2CE000", Hex(noon));
        Assert.Equal(Hex(noon), Hex(noon.ToUniversalTime()));
    }

    [Fact]
    public void Bytes_of_another_type_are_refused()
    {
        Assert.Throws<FormatException>(() => KeyFormats.Of<byte>().Read(Bytes(256)));
        Assert.Throws<FormatException>(() => KeyFormats.Of<uint>().Read(Bytes(-1)));
        Assert.Throws<FormatException>(() => KeyFormats.Of<int>().Read(Bytes("text")));
        Assert.Throws<FormatException>(() => KeyFormats.Of<int>().Read([]));
        Assert.Throws<FormatException>(() => KeyFormats.Of<Guid>().Read(Bytes(1)));
        Assert.Throws<FormatException>(() => KeyFormats.Of<DateOnly>().Read(Bytes(-1)));
        Assert.Throws<FormatException>(() => KeyFormats.Of<DateTimeOffset>().Read(Bytes(ulong.MaxValue)));
        Assert.Throws<FormatException>(() => KeyFormats.Of<string>().Read([0xff]));
        Assert.ThrowsAny<ArgumentException>(() => Bytes("half \ud83d")); // two such keys would collide
        Assert.Contains("Keys are string", Assert.Throws<NotSupportedException>(() => Bytes(1.5)).Message, StringComparison.Ordinal);
    }
}
