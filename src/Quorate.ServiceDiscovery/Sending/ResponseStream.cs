namespace Quorate.ServiceDiscovery;

/// <summary>A read-only stream that takes the place of a response's body.</summary>
internal abstract class ResponseStream : Stream
{
    private static readonly string[] s_streamingTypes = ["event-stream", "grpc", "ndjson", "jsonl", "json-seq", "x-mixed-replace"];

    public override bool CanSeek => false;

    public override bool CanWrite => false;

    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public abstract override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default);

    public override void Flush() { }

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    /// <summary>Determines whether the media type is one whose body need not end.</summary>
    protected static bool IsStreaming(HttpContent content) =>
        content.Headers.ContentType?.MediaType is { } type
        && s_streamingTypes.Any(part => type.Contains(part, StringComparison.OrdinalIgnoreCase));

    protected void ReplaceBodyOf(HttpResponseMessage response)
    {
        var headers = response.Content.Headers;
        response.Content = new StreamContent(this);
        foreach (var (name, values) in headers.NonValidated)
            response.Content.Headers.TryAddWithoutValidation(name, values);
    }
}
