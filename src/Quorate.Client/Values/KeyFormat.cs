using System.Buffers.Binary;
using System.Numerics;
using System.Text;
using Quorate.Wire;

namespace Quorate.Client;

/// <summary>
/// Encodes keys as bytes that sort like their values, because members compare only bytes. This stored format must never change:
/// <list type="bullet">
/// <item>A string is its UTF-8.</item>
/// <item>An integer is a byte, 128 plus or minus the count of bytes that follow, then as few bytes as hold it, the highest first; of a
/// negative one those of its magnitude, inverted. So 5 is 81 05 as a byte and as a long: a key's type may grow.</item>
/// <item>An enum is its integer. A DateOnly is the integer of its days since 0001-01-01, and a DateTime or DateTimeOffset that of its UTC
/// ticks of 100 ns since then. A DateTime of unspecified kind counts as UTC.</item>
/// <item>A tuple is its elements, one after the other.</item>
/// <item>A Guid is its 16 bytes in the order in which it is written.</item>
/// <item>A string that other elements follow ends with 00 01, and a 00 within it is escaped as 00 FF.</item>
/// </list>
/// </summary>
internal abstract class KeyFormat
{
    public abstract KeyFamily Family { get; }

    /// <summary>Writes a key, or an element of one that others follow unless it is the last.</summary>
    public abstract void WriteBoxed(object key, ByteWriter into, bool isLast);

    /// <summary>Reads what <see cref="WriteBoxed"/> wrote, and advances past it.</summary>
    public abstract object ReadBoxed(ref ReadOnlySpan<byte> keys, bool isLast);
}

/// <inheritdoc cref="KeyFormat"/>
internal abstract class KeyFormat<T>(KeyFamily family) : KeyFormat
{
    protected KeyFormat(KeyPart part)
        : this(KeyFamily.Of([part])) { }

    public override KeyFamily Family => family;

    /// <summary>Gets a comparer under which keys are equal exactly if their bytes are.</summary>
    public virtual IComparer<T> Order => Comparer<T>.Default;

    public override void WriteBoxed(object key, ByteWriter into, bool isLast)
    {
        if (isLast)
            Write((T)key, into);
        else
            WriteFirst((T)key, into);
    }

    public override object ReadBoxed(ref ReadOnlySpan<byte> keys, bool isLast)
    {
        int length = keys.Length;
        var key = isLast ? Read(keys) : ReadFirst(keys, out length);
        keys = keys[length..];
        return key!;
    }

    public byte[] BytesOf(T key)
    {
        var bytes = new ByteWriter(32);
        Write(key, bytes);
        return bytes.Written.ToArray();
    }

    public abstract void Write(T key, ByteWriter into);

    /// <summary>Reads a key, or throws <see cref="FormatException"/> if the bytes are not a key of this type.</summary>
    public abstract T Read(ReadOnlySpan<byte> key);

    /// <summary>Writes a key that other elements follow, so that the order is preserved and its end can be found.</summary>
    public virtual void WriteFirst(T key, ByteWriter into) => Write(key, into);

    /// <param name="length">Where the rest begins.</param>
    public abstract T ReadFirst(ReadOnlySpan<byte> keys, out int length);
}

/// <summary>Provides the key format for each supported type.</summary>
internal static class KeyFormats
{
    private static readonly Dictionary<Type, KeyFormat> s_all = new()
    {
        [typeof(string)] = new StringKeys(),
        [typeof(byte)] = new IntegerKeys<byte>(),
        [typeof(sbyte)] = new IntegerKeys<sbyte>(),
        [typeof(short)] = new IntegerKeys<short>(),
        [typeof(ushort)] = new IntegerKeys<ushort>(),
        [typeof(int)] = new IntegerKeys<int>(),
        [typeof(uint)] = new IntegerKeys<uint>(),
        [typeof(long)] = new IntegerKeys<long>(),
        [typeof(ulong)] = new IntegerKeys<ulong>(),
        [typeof(Guid)] = new GuidKeys(),
        [typeof(DateOnly)] = new DateKeys(),
        [typeof(DateTimeOffset)] = new TimeKeys(),
    };

    /// <summary>
    /// Finds the format of a set's items or a multimap's values. Items of all other types are serialized, including the key types that
    /// were added later, because stored items must keep their bytes.
    /// </summary>
    public static KeyFormat<T>? FindForItems<T>() => (KeyFormat<T>?)s_all.GetValueOrDefault(typeof(T));

    public static KeyFormat<T> Of<T>() =>
        Cached<T>.Format
        ?? throw new NotSupportedException(
            $"{typeof(T)} cannot be a key, because the members could not sort it. Keys are strings, integers of up to 64 bits, enums, Guid, "
                + "DateOnly, DateTime, DateTimeOffset, and tuples of up to seven of these."
        );

    /// <summary>Gets the format that reads every key with such a part.</summary>
    public static KeyFormat Of(KeyPart part) =>
        part switch
        {
            KeyPart.String => Of<string>(),
            KeyPart.Integer => new IntegerKeys<Int128>(),
            KeyPart.Guid => Of<Guid>(),
            KeyPart.Date => Of<DateOnly>(),
            KeyPart.Time => Of<DateTimeOffset>(),
            _ => throw new FormatException("The map's keys have a type that requires a newer release."),
        };

    private static KeyFormat? Find(Type type) =>
        s_all.GetValueOrDefault(type)
        ?? (
            type == typeof(DateTime) ? new DateTimeKeys()
            : type.IsEnum
                ? Find(Enum.GetUnderlyingType(type)) is { } numbers ? new EnumKeys(type, numbers)
                    : null
            : TupleKeys.TryCreate(type, Find)
        );

    private static FormatException Unreadable(string what) => new($"it is not a valid {what}");

    private static class Cached<T>
    {
        public static readonly KeyFormat<T>? Format = FindForItems<T>() ?? (Find(typeof(T)) is { } boxed ? new BoxedKeys<T>(boxed) : null);
    }

    private sealed class StringKeys() : KeyFormat<string>(KeyPart.String)
    {
        private const byte End = 1;
        private const byte Escape = 255;
        private static readonly UTF8Encoding s_strict = new(false, throwOnInvalidBytes: true);

        public override IComparer<string> Order => StringComparer.Ordinal;

        public override void Write(string key, ByteWriter into)
        {
            ArgumentNullException.ThrowIfNull(key);
            int count = s_strict.GetByteCount(key); // throws on half a character, or two keys would become one
            s_strict.GetBytes(key, into.Take(count));
        }

        public override void WriteFirst(string key, ByteWriter into)
        {
            int start = into.Length;
            Write(key, into);
            for (int i = into.Length - 1; i >= start; i--)
            {
                if (into.Array[i] != 0)
                    continue;
                into.Byte(0);
                var behind = into.WrittenMutable[(i + 1)..];
                behind[..^1].CopyTo(behind[1..]);
                behind[0] = Escape;
            }
            into.Bytes([0, End]);
        }

        public override string ReadFirst(ReadOnlySpan<byte> keys, out int length)
        {
            var bytes = new ByteWriter(keys.Length);
            for (length = 0; length + 1 < keys.Length; length++)
            {
                bytes.Byte(keys[length]);
                if (keys[length] != 0 || keys[++length] == Escape)
                    continue;
                length++;
                return Read(bytes.Written[..^1]);
            }
            throw Unreadable("string");
        }

        public override string Read(ReadOnlySpan<byte> key)
        {
            try
            {
                return s_strict.GetString(key);
            }
            catch (DecoderFallbackException)
            {
                throw Unreadable("string");
            }
        }
    }

    private sealed class IntegerKeys<T>() : KeyFormat<T>(KeyPart.Integer)
        where T : IBinaryInteger<T>
    {
        public override void Write(T key, ByteWriter into) => WriteInteger(Int128.CreateChecked(key), into);

        public override T Read(ReadOnlySpan<byte> key)
        {
            var value = ReadInteger(key);
            var read = T.CreateTruncating(value);
            return Int128.CreateChecked(read) == value ? read : throw Unreadable(typeof(T).Name);
        }

        public override T ReadFirst(ReadOnlySpan<byte> keys, out int length) => Read(FirstInteger(keys, out length));
    }

    private sealed class GuidKeys() : KeyFormat<Guid>(KeyPart.Guid)
    {
        public override void Write(Guid key, ByteWriter into) => key.TryWriteBytes(into.Take(16), bigEndian: true, out _);

        public override Guid Read(ReadOnlySpan<byte> key) => key.Length == 16 ? new Guid(key, bigEndian: true) : throw Unreadable("Guid");

        public override Guid ReadFirst(ReadOnlySpan<byte> keys, out int length) => Read(keys[..(length = Math.Min(keys.Length, 16))]);
    }

    private sealed class DateKeys() : KeyFormat<DateOnly>(KeyPart.Date)
    {
        public override void Write(DateOnly key, ByteWriter into) => WriteInteger(key.DayNumber, into);

        public override DateOnly Read(ReadOnlySpan<byte> key)
        {
            var days = ReadInteger(key);
            return days >= 0 && days <= DateOnly.MaxValue.DayNumber ? DateOnly.FromDayNumber((int)days) : throw Unreadable("date");
        }

        public override DateOnly ReadFirst(ReadOnlySpan<byte> keys, out int length) => Read(FirstInteger(keys, out length));
    }

    private sealed class TimeKeys() : KeyFormat<DateTimeOffset>(KeyPart.Time)
    {
        public override void Write(DateTimeOffset key, ByteWriter into) => WriteInteger(key.UtcTicks, into);

        public override DateTimeOffset Read(ReadOnlySpan<byte> key)
        {
            var ticks = ReadInteger(key);
            return ticks >= 0 && ticks <= DateTimeOffset.MaxValue.Ticks
                ? new DateTimeOffset((long)ticks, TimeSpan.Zero)
                : throw Unreadable("point in time");
        }

        public override DateTimeOffset ReadFirst(ReadOnlySpan<byte> keys, out int length) => Read(FirstInteger(keys, out length));
    }

    private sealed class DateTimeKeys() : KeyFormat<DateTime>(KeyPart.Time)
    {
        private readonly TimeKeys _times = new();

        public override void Write(DateTime key, ByteWriter into) =>
            WriteInteger((key.Kind == DateTimeKind.Local ? key.ToUniversalTime() : key).Ticks, into);

        public override DateTime Read(ReadOnlySpan<byte> key) => _times.Read(key).UtcDateTime;

        public override DateTime ReadFirst(ReadOnlySpan<byte> keys, out int length) => _times.ReadFirst(keys, out length).UtcDateTime;
    }

    private static void WriteInteger(Int128 value, ByteWriter into)
    {
        ulong magnitude = (ulong)Int128.Abs(value);
        int count = (64 - BitOperations.LeadingZeroCount(magnitude) + 7) / 8;
        into.Byte((byte)(value < 0 ? 128 - count : 128 + count));
        Span<byte> whole = stackalloc byte[8];
        BinaryPrimitives.WriteUInt64BigEndian(whole, value < 0 ? ~magnitude : magnitude);
        into.Bytes(whole[(8 - count)..]);
    }

    private static ReadOnlySpan<byte> FirstInteger(ReadOnlySpan<byte> keys, out int length)
    {
        length = keys.IsEmpty ? 0 : Math.Min(keys.Length, 1 + Math.Abs(keys[0] - 128));
        return keys[..length];
    }

    private static Int128 ReadInteger(ReadOnlySpan<byte> key)
    {
        int count = key.Length - 1;
        if (count is < 0 or > 8 || Math.Abs(key[0] - 128) != count)
            throw Unreadable("integer");
        bool isNegative = key[0] < 128;
        ulong magnitude = 0;
        foreach (byte part in key[1..])
            magnitude = (magnitude << 8) | (isNegative ? (byte)~part : part);
        return isNegative ? -(Int128)magnitude : magnitude;
    }
}
