using System.Runtime.InteropServices;
using System.Text.Json;

namespace Quorate.Client.StateMachines;

/// <summary>Writes one graph of objects.</summary>
internal sealed class GraphWriter(Utf8JsonWriter json, bool repeatsValues, int maxDepth)
{
    private readonly List<Frame> _open = [];

    /// <summary>Most commands are a single object, which needs no dictionary.</summary>
    private (object? Value, long Offset) _first;
    private Dictionary<object, long>? _offsets;

    public Utf8JsonWriter Json => json;

    /// <summary>Gets whether an immutable record was written as an offset.</summary>
    public bool SharesValues { get; private set; }

    public void WriteAll(Codec codec, object? value)
    {
        Write(codec, value);
        while (_open.Count > 0)
        {
            ref var frame = ref CollectionsMarshal.AsSpan(_open)[^1];
            if (frame.Codec.WriteNext(json, ref frame) is var (partCodec, part))
                Write(partCodec, part);
            else
                _open.RemoveAt(_open.Count - 1);
        }
    }

    /// <summary>Writes a value, apart from the parts of a frame that its codec opens.</summary>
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
        else if (json.CurrentDepth < maxDepth)
            codec.Write(this, value);
        else
            throw new NotSupportedException($"A {codec.Type} is nested more than {maxDepth} levels deep. Refer to objects by key.");
    }

    public void Open(Frame frame) => _open.Add(frame);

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
