using System.Buffers;
using System.Text.Json;

namespace Quorate.Client.StateMachines;

/// <summary>Converts the values of one declared type to JSON and back, without loss (state-machines.md §2).</summary>
internal abstract class Codec(Type type)
{
    public const string UsesReflection = "A state machine finds its commands and fields by reflection.";
    public const int MaxDepth = 1000;
    private const int MaxScratchBytes = 64 * 1024;

    /// <summary>The JSON writer requests 4 KiB even for a small command, so the buffer is reused.</summary>
    [ThreadStatic]
    private static ArrayBufferWriter<byte>? s_scratch;

    public Type Type { get; } = type;

    /// <summary>Gets whether nothing that a value refers to can change, so that it needs no copy.</summary>
    public bool IsImmutable { get; protected set; }

    /// <summary>Gets whether this is an immutable record. Correct copies can differ in which equal ones they share.</summary>
    public bool IsValue { get; protected set; }

    /// <summary>Gets whether a second reference to a value is written as the offset of the first.</summary>
    public bool HasIdentity { get; protected init; } = !type.IsValueType;

    /// <summary>Gets the fields and type tags that a value can have, and its named values, which have no codec.</summary>
    public virtual IEnumerable<(string Name, Codec? Codec)> Members => [];

    public static Utf8JsonReader Read(ReadOnlySpan<byte> bytes) => new(bytes, new JsonReaderOptions { MaxDepth = MaxDepth });

    /// <summary>Determines whether the current value can be dropped by a class that does not have its field.</summary>
    public static bool IsEmpty(in Utf8JsonReader json) =>
        json.TokenType is JsonTokenType.Null or JsonTokenType.False || json.ValueSpan.SequenceEqual("0"u8);

    public ReadOnlyMemory<byte> Encode(object? value, int expectedBytes = 256) => Encode(value, expectedBytes, repeatsValues: false, out _);

    /// <summary>Returns a hash that does not depend on which immutable records are shared.</summary>
    public string HashByValue(object? value, int expectedBytes) =>
        Checkpoint.HashOf(Encode(value, expectedBytes, repeatsValues: true, out _));

    public ReadOnlyMemory<byte> Encode(object? value, int expectedBytes, bool repeatsValues, out bool sharesValues)
    {
        (var bytes, s_scratch) = (s_scratch?.Capacity >= expectedBytes ? s_scratch : new(expectedBytes), null);
        bytes.ResetWrittenCount();
        using (var json = new Utf8JsonWriter(bytes, new() { SkipValidation = true, MaxDepth = MaxDepth }))
        {
            var graph = new GraphWriter(json, repeatsValues);
            graph.Write(this, value);
            sharesValues = graph.SharesValues;
        }
        if (bytes.Capacity > MaxScratchBytes)
            return bytes.WrittenMemory;
        s_scratch = bytes;
        return bytes.WrittenSpan.ToArray();
    }

    public object? Decode(ReadOnlySpan<byte> bytes)
    {
        var json = Read(bytes);
        var graph = new GraphReader();
        object? value = graph.ReadNext(this, ref json);
        graph.Complete();
        return value;
    }

    public object? Copy(object? value) => IsImmutable ? value : Decode(Encode(value).Span);

    public abstract void Write(GraphWriter graph, object value);

    /// <summary>Reads the value that begins with the current token, and stops at its last token.</summary>
    public abstract object? Read(GraphReader graph, ref Utf8JsonReader json);

    /// <summary>Moves to the name in <c>{"$name": value}</c> and returns it, or returns null for any other value.</summary>
    protected static string? TryReadTag(ref Utf8JsonReader json)
    {
        var ahead = json;
        if (json.TokenType != JsonTokenType.StartObject || !ahead.Read() || ahead.ValueSpan is not [(byte)'$', ..])
            return null;
        json = ahead;
        return json.GetString();
    }

    protected void Expect(JsonTokenType token, in Utf8JsonReader json)
    {
        if (json.TokenType != token)
            throw new JsonException($"The stored value is not a {Type}.");
    }
}

/// <summary>Writes one graph of objects.</summary>
internal sealed class GraphWriter(Utf8JsonWriter json, bool repeatsValues)
{
    /// <summary>Most commands are a single object, which needs no dictionary.</summary>
    private (object? Value, long Offset) _first;
    private Dictionary<object, long>? _offsets;

    public Utf8JsonWriter Json => json;

    /// <summary>Gets whether an immutable record was written as an offset.</summary>
    public bool SharesValues { get; private set; }

    public void Write(Codec codec, object? value)
    {
        if (value is null)
            json.WriteNullValue();
        else if (
            codec.HasIdentity
            && (value == _first.Value ? _first.Offset : _offsets?.GetValueOrDefault(value)) is > 0 and var offset
            && !(repeatsValues && codec.IsValue)
        )
        {
            json.WriteNumberValue(offset);
            SharesValues |= codec.IsValue;
        }
        else if (json.CurrentDepth < Codec.MaxDepth)
            codec.Write(this, value);
        else
            throw new NotSupportedException($"A {codec.Type} is nested more than {Codec.MaxDepth} levels deep. Refer to objects by key.");
    }

    /// <summary>Records an object whose first token was just written. Whether empty arrays are shared depends on the runtime.</summary>
    public void Remember(object value)
    {
        if (value is ValueType or Array { Length: 0 })
            return;
        long offset = json.BytesCommitted + json.BytesPending;
        if (_first.Value is null)
            _first = (value, offset);
        else
            (_offsets ??= new(ReferenceEqualityComparer.Instance))[value] = offset;
    }
}

/// <summary>Reads one graph of objects.</summary>
internal sealed class GraphReader
{
    private (object? Value, long Offset) _first;
    private Dictionary<long, object>? _objects;
    private List<Action>? _deferred;

    public object? ReadNext(Codec codec, ref Utf8JsonReader json)
    {
        json.Read();
        return Read(codec, ref json);
    }

    public object? Read(Codec codec, ref Utf8JsonReader json) =>
        json.TokenType switch
        {
            JsonTokenType.Null => null,
            JsonTokenType.Number when codec.HasIdentity => Find(json.GetInt64())
                ?? throw new JsonException($"The stored value is not a {codec.Type}, or is an array that its own items refer to."),
            _ => codec.Read(this, ref json),
        };

    public object Remember(long offset, object value)
    {
        if (value is ValueType)
            return value;
        if (_first.Value is null)
            _first = (value, offset);
        else
            (_objects ??= [])[offset] = value;
        return value;
    }

    /// <summary>Delays filling a collection until its keys are complete, because a key can be part of a cycle.</summary>
    public void Defer(Action fill) => (_deferred ??= []).Add(fill);

    public void Complete() => _deferred?.ForEach(static fill => fill());

    private object? Find(long offset) => offset == _first.Offset ? _first.Value : _objects?.GetValueOrDefault(offset);
}
