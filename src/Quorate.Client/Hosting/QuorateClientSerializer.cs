using System.Buffers;
using System.Text.Json.Serialization.Metadata;
using Quorate.Client;

namespace Quorate;

/// <summary>Serializes values as a client does, for a library that stores the application's types and inspects them.</summary>
public sealed class QuorateClientSerializer : QuorateSerializer
{
    private readonly QuorateSerializer? _custom;
    private readonly JsonValues _json;
    private readonly JsonContracts _contracts;

    internal QuorateClientSerializer(QuorateClientOptions options)
    {
        (_custom, _json, _contracts) = (options.Serializer, new(options.Json, options.AllowLossyValues), new(options.Json));
        IsLossless = _custom is null && !options.AllowLossyValues;
    }

    /// <summary>Gets a value indicating whether the application has neither replaced the serializer nor allowed lossy values.</summary>
    public bool IsLossless { get; }

    /// <inheritdoc/>
    public override void Serialize<T>(T value, IBufferWriter<byte> target)
    {
        ArgumentNullException.ThrowIfNull(target);
        if (_custom is not null)
        {
            _custom.Serialize(value, target);
            return;
        }
        var bytes = new ByteWriter();
        _json.Write(value, bytes);
        target.Write(bytes.Written);
    }

    /// <inheritdoc/>
    public override T Deserialize<T>(in ReadOnlySequence<byte> source) =>
        _custom is not null ? _custom.Deserialize<T>(source) : _json.Read<T>(source.IsSingleSegment ? source.FirstSpan : source.ToArray());

    /// <summary>Gets the JSON contract under which a type is stored.</summary>
    /// <param name="type">The type.</param>
    /// <returns>The contract, or <see langword="null"/> if there is none, or if the application has replaced the serializer.</returns>
    public JsonTypeInfo? GetJsonContract(Type type)
    {
        if (_custom is not null)
            return null;
        try
        {
            return _contracts.Complete.TryGetTypeInfo(type, out var contract) ? contract : null;
        }
        catch (Exception fields) when (fields is InvalidOperationException or NotSupportedException)
        {
            return _contracts.WithoutFields.TryGetTypeInfo(type, out var contract) ? contract : null;
        }
    }
}
