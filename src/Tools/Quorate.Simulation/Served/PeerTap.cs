using Quorate.Transport;

namespace Quorate.Simulation.Served;

/// <summary>Sees a frame from another member before its receiver does.</summary>
/// <param name="from">The sender's address and port.</param>
/// <param name="kind">The kind of the frame.</param>
/// <param name="body">The body of the frame.</param>
/// <returns>The body to deliver instead, or <see langword="null"/> to deliver the frame as it is.</returns>
internal delegate byte[]? FrameFilter(string from, FrameKind kind, ReadOnlySpan<byte> body);

/// <summary>Passes each frame that a member receives from its peers through a filter. A changed frame gets a valid checksum.</summary>
internal sealed class PeerTap(INetwork network, FrameFilter filter) : INetwork
{
    public Connection Connect(string address, IConnectionOwner owner) => network.Connect(address, new Link(owner, filter));

    public string Listen(string address, Func<Connection, IConnectionOwner?> accept) =>
        network.Listen(address, connection => accept(connection) is { } owner ? new Link(owner, filter) : null);

    public void FlushPeers() => network.FlushPeers();

    /// <summary>A connection whose incoming frames are filtered.</summary>
    private sealed class Link(IConnectionOwner mesh, FrameFilter filter) : IConnectionOwner
    {
        public void OnConnected(Connection connection) => mesh.OnConnected(connection);

        public void OnClosed(Connection connection, CloseReason reason) => mesh.OnClosed(connection, reason);

        public int OnBytes(Connection connection, ReadOnlySpan<byte> bytes)
        {
            int used = 0;
            while (Frame.Read(bytes[used..], Limits.MaxFrameBytes, out var kind, out var body, out int size) == FrameReadResult.Complete)
            {
                byte[]? changed = filter(connection.RemoteAddress, kind, body);
                mesh.OnBytes(connection, changed is null ? bytes.Slice(used, size) : Encode(kind, changed));
                used += size;
            }
            return used;
        }

        private static ReadOnlySpan<byte> Encode(FrameKind kind, byte[] body)
        {
            var frame = new ByteWriter();
            int start = Frame.Begin(frame, kind);
            frame.Bytes(body);
            Frame.End(frame, start);
            return frame.Written;
        }
    }
}
