using System.Buffers;

namespace Quorate.Client;

/// <summary>Converts values to bytes and back: byte[] as it is, and anything else through the client's serializer.</summary>
internal sealed class ValueFormat(QuorateClientOptions options)
{
    private readonly QuorateSerializer? _custom = options.Serializer;
    private readonly JsonValues? _json = options.Serializer is null ? new(options.Json, options.AllowLossyValues) : null;
    private readonly LossyReads _lossyReads = new();
    private readonly bool _isStrict = options.Strict >= QuorateStrictLevel.V0_5;

    public bool IsJson => _json is not null;

    /// <summary>Gets whether a value is stored only if it can be read back completely.</summary>
    public bool IsLossless { get; } = options.Serializer is null && !options.AllowLossyValues;

    /// <summary>Serializes a value. <paramref name="isItem"/> means that the bytes are its identity, as in a set.</summary>
    public void Write<T>(T value, ByteWriter into, bool isItem = false)
    {
        int start = into.Length;
        if (typeof(T) == typeof(byte[]))
            into.Bytes((byte[]?)(object?)value ?? throw new ArgumentNullException(nameof(value)));
        else if (_json is null)
            _custom!.Serialize(value, new ByteBuffer { Target = into });
        else if (isItem)
            _json.WriteItem(value, into);
        else
            _json.Write(value, into);
        if (_isStrict && IsLossless && typeof(T) != typeof(byte[]) && _json!.FindMissing<T>(into.Written[start..]) is { } missing)
            throw new QuorateStrictException($"Cannot store this {typeof(T)}, because a read would refuse it: it {missing}");
    }

    public byte[] BytesOf<T>(T value)
    {
        var bytes = new ByteWriter();
        Write(value, bytes);
        return bytes.Written.ToArray();
    }

    /// <summary>
    /// Deserializes a value. A failure is returned, and names the source and the key, if any. <paramref name="what"/> is the word for the
    /// key, such as "key" or "position".
    /// </summary>
    public Decoded<T> Read<T, TKey>(ReadOnlySpan<byte> bytes, DataRows source, string what, TKey key)
    {
        if (typeof(T) == typeof(byte[]))
            return new((T)(object)bytes.ToArray());
        try
        {
            return new(_json is not null ? ReadJson<T, TKey>(_json, bytes, source, what, key) : Deserialize<T>(bytes));
        }
        catch (QuorateStrictException refusal)
        {
            return Decoded<T>.Failed(refusal);
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            string message = $"Cannot read {PlaceOf(source, what, key)} as {typeof(T)}: {failure.Message}";
            return Decoded<T>.Failed(
                new QuorateUnreadableException(message, failure)
                {
                    Primitive = source.Name,
                    Key = HasKey(source, key) ? key : null,
                    Bytes = bytes.ToArray(),
                }
            );
        }
    }

    public Decoded<T> Read<T>(ReadOnlySpan<byte> bytes, DataRows source) => Read<T, object?>(bytes, source, "", null);

    /// <summary>Determines whether a write of this key must first call <see cref="CheckOverwriteAsync"/>.</summary>
    public bool MayDropProperties<T, TKey>(DataRows rows, TKey key) =>
        _lossyReads.MayContain<T, TKey>(rows, key) && rows.Client.Log.Mistakes.WouldReport(Mistake.DroppedProperty, rows);

    /// <summary>Reports a write that would replace a stored value with properties that its type does not have.</summary>
    /// <param name="read">Returns the values that the write would replace.</param>
    /// <exception cref="QuorateStrictException">The write must not be sent.</exception>
    public async Task CheckOverwriteAsync<T, TKey>(DataRows rows, string what, TKey key, Func<Task<IReadOnlyList<byte[]>>> read)
    {
        IReadOnlyList<byte[]> values;
        try
        {
            values = await read().ConfigureAwait(false);
        }
        catch (QuorateNotAllowedException)
        {
            values = []; // a user who may only write has not read this value either
        }
        foreach (byte[] stored in values)
            CheckOverwrite<T, TKey>(stored, rows, what, key);
        _lossyReads.Remove<T, TKey>(rows, key);
    }

    /// <inheritdoc cref="CheckOverwriteAsync"/>
    public void CheckOverwrite<T, TKey>(ReadOnlySpan<byte> stored, DataRows rows, string what, TKey key)
    {
        if (typeof(T) != typeof(byte[]) && FindDropped<T>(stored) is { } dropped)
            Report(Mistake.DroppedProperty, rows, $"Replacing {PlaceOf(rows, what, key)} drops {dropped}");
    }

    private static bool HasKey<TKey>(DataRows source, TKey key) => key is not null && source.Kind != Wire.PrimitiveKind.Variable;

    private static string PlaceOf<TKey>(DataRows source, string what, TKey key) =>
        HasKey(source, key)
            ? FormattableString.Invariant($"the value at {what} {(key is string ? $"\"{key}\"" : (object?)key)} of {source}")
            : $"a value of {source}";

    private static void Report(Mistake mistake, DataRows rows, string text) =>
        rows.Client.Log.Mistakes.WarnOrRefuse(mistake, rows, _ => text);

    private string? FindDropped<T>(ReadOnlySpan<byte> stored)
    {
        var difference = default(ShapeDifference);
        try
        {
            _json?.Read<T>(stored, out difference);
            return difference.Dropped;
        }
        catch (Exception unreadable) when (unreadable is not OutOfMemoryException)
        {
            return null; // the caller cannot have read this value, and may be repairing it
        }
    }

    private T ReadJson<T, TKey>(JsonValues json, ReadOnlySpan<byte> bytes, DataRows source, string what, TKey key)
    {
        var value = json.Read<T>(bytes, out var difference);
        if (difference.Missing is not null && source.Client.Log.Mistakes.WouldReport(Mistake.MissingProperty, source))
            Report(Mistake.MissingProperty, source, $"When it is read as {typeof(T)}, {PlaceOf(source, what, key)} {difference.Missing}");
        if (difference.Dropped is not null)
            _lossyReads.Add<T, TKey>(source, key);
        return value;
    }

    private T Deserialize<T>(ReadOnlySpan<byte> bytes)
    {
        byte[] copy = ArrayPool<byte>.Shared.Rent(bytes.Length);
        bytes.CopyTo(copy);
        var value = _custom!.Deserialize<T>(new ReadOnlySequence<byte>(copy, 0, bytes.Length));
        ArrayPool<byte>.Shared.Return(copy);
        return value;
    }
}
