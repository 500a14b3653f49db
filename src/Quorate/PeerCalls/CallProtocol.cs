using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Quorate.Transport;

namespace Quorate.PeerCalls;

/// <summary>Describes a kind of call to a peer port. Each call has a connection of its own, on which each side sends one frame of JSON.</summary>
/// <param name="maxBytes">The largest frame that is read.</param>
internal sealed class CallProtocol<TRequest, TReply>(
    FrameKind kind,
    int maxBytes,
    JsonTypeInfo<TRequest> request,
    JsonTypeInfo<TReply> reply
)
    where TRequest : class
    where TReply : class
{
    public CallFrame<TRequest> Request { get; } = new(kind, maxBytes, request);

    public CallFrame<TReply> Reply { get; } = new(kind, maxBytes, reply);
}

/// <summary>Reads and writes the request or the reply of a call.</summary>
internal sealed class CallFrame<T>(FrameKind kind, int maxBytes, JsonTypeInfo<T> type)
    where T : class
{
    public void Send(Connection connection, T message)
    {
        int start = Frame.Begin(connection.Output, kind);
        connection.Output.Sized(JsonSerializer.SerializeToUtf8Bytes(message, type));
        Frame.End(connection.Output, start);
        connection.Flush();
    }

    /// <summary>Returns false while the frame is incomplete. The message is null if the frame is malformed.</summary>
    public bool TryRead(ReadOnlySpan<byte> bytes, out T? message)
    {
        var result = Frame.Read(bytes, maxBytes, out var found, out var body, out _);
        try
        {
            bool isValid = result == FrameReadResult.Complete && found == kind;
            message = isValid ? JsonSerializer.Deserialize(new ByteReader(body).Sized(), type) : null;
        }
        catch (JsonException)
        {
            message = null;
        }
        return result != FrameReadResult.Incomplete;
    }
}
