using System.Buffers;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Quorate.Client;

/// <summary>Writes and reads JSON under a given contract, without a writer or buffer per call.</summary>
internal sealed class JsonCodec(JsonSerializerOptions options)
{
    /// <summary>One writer per thread. It is null while in use, because a converter may serialize values itself.</summary>
    [ThreadStatic]
    private static Writer? t_writer;

    private readonly JsonWriterOptions _writing = new()
    {
        Encoder = options.Encoder,
        MaxDepth = options.MaxDepth,
        SkipValidation = true,
    };

    private readonly JsonReaderOptions _reading = new()
    {
        AllowTrailingCommas = options.AllowTrailingCommas,
        CommentHandling = options.ReadCommentHandling,
        MaxDepth = options.MaxDepth,
    };

    public void Write<T>(T value, JsonTypeInfo<T> type, ByteWriter into)
    {
        var writer = t_writer is { } kept && kept.Codec == this ? kept : new Writer(this);
        t_writer = null;
        writer.Buffer.Target = into;
        JsonSerializer.Serialize(writer.Json, value, type);
        writer.Json.Flush();
        writer.Json.Reset();
        writer.Buffer.Target = null;
        t_writer = writer;
    }

    public byte[] BytesOf<T>(T value, JsonTypeInfo<T> type)
    {
        var bytes = new ByteWriter();
        Write(value, type, bytes);
        return bytes.Written.ToArray();
    }

    public T Read<T>(ReadOnlySpan<byte> json, JsonTypeInfo<T> type)
    {
        var reader = new Utf8JsonReader(json, _reading);
        return JsonSerializer.Deserialize(ref reader, type)!;
    }

    private sealed class Writer
    {
        public Writer(JsonCodec codec)
        {
            Codec = codec;
            Json = new Utf8JsonWriter(Buffer, codec._writing);
        }

        public JsonCodec Codec { get; }
        public ByteBuffer Buffer { get; } = new();
        public Utf8JsonWriter Json { get; }
    }
}

/// <summary>Lets a serializer append to a <see cref="ByteWriter"/>.</summary>
internal sealed class ByteBuffer : IBufferWriter<byte>
{
    public ByteWriter? Target { get; set; }

    public void Advance(int count) => Target!.Length += count;

    public Memory<byte> GetMemory(int sizeHint = 0)
    {
        Target!.Ensure(Math.Max(sizeHint, 1));
        return Target.Array.AsMemory(Target.Length);
    }

    public Span<byte> GetSpan(int sizeHint = 0) => GetMemory(sizeHint).Span;
}
