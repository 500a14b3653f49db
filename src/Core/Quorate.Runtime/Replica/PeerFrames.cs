using Quorate.Transport;

namespace Quorate.Runtime.Replica;

/// <summary>
/// Sends the frames of one partition over the mesh. The root uses the format of release 0.1.0. Other partitions prefix their number, and
/// the incarnation of a replica that its member took back (partitions.md §4.3).
/// </summary>
internal sealed class PeerFrames(Mesh mesh, int partition = 0, uint incarnation = 0)
{
    /// <summary>Precedes the partition number in a snapshot header. No protocol message begins with this byte.</summary>
    private const byte BulkMark = 0xFF;

    private const int BulkHeadBytes = 1 + 4;

    /// <summary>Precedes an incarnation other than 0. No <see cref="FrameKind"/> has this value.</summary>
    private const byte IncarnationMark = 0xFF;

    public int Partition => partition;

    /// <summary>Gets the reporter whose frame precedes protocol messages, or <see langword="null"/> if nothing is stored.</summary>
    public Membership.JournalProgress? Progress { get; init; }

    public ByteWriter? Begin(ReplicaId to, FrameKind kind)
    {
        if (kind == FrameKind.Protocol)
            Progress?.SendIfAdvanced(to);
        if (partition == 0)
            return mesh.Begin(to, kind);
        var w = mesh.Begin(to, FrameKind.Partition);
        w?.Int32(partition);
        if (incarnation > 0)
        {
            w?.Byte(IncarnationMark);
            w?.UInt32(incarnation);
        }
        w?.Byte((byte)kind);
        return w;
    }

    /// <summary>Reads what <see cref="Begin"/> writes after the partition's number.</summary>
    public static FrameKind ReadKind(ref ByteReader r, out uint incarnation)
    {
        byte first = r.Byte();
        incarnation = first == IncarnationMark ? r.UInt32() : 0;
        return (FrameKind)(first == IncarnationMark ? r.Byte() : first);
    }

    public void End(ReplicaId to) => mesh.End(to);

    public long EndPaced(ReplicaId to) => mesh.EndPaced(to);

    public bool IsHolding(ReplicaId peer, long position) => mesh.IsHolding(peer, position);

    public bool AcceptsSmall(ReplicaId peer) => mesh.AcceptsSmall(peer);

    public void Cancel(ReplicaId to) => mesh.Cancel(to);

    public bool IsUp(ReplicaId peer) => mesh.IsUp(peer);

    public bool IsBusy(ReplicaId peer) => mesh.IsBusy(peer);

    public void QueueBulk(ReplicaId to, IBulkSource source) => mesh.QueueBulk(to, source);

    /// <summary>Begins a snapshot header. The caller appends the message.</summary>
    public ByteWriter BeginHeader()
    {
        var header = new ByteWriter(256);
        if (partition == 0)
            return header;
        header.Byte(BulkMark);
        header.Int32(partition);
        return header;
    }

    /// <summary>Reads the partition number from a snapshot header, and leaves the message in <paramref name="header"/>.</summary>
    public static int PartitionOf(ref ReadOnlySpan<byte> header)
    {
        if (header.Length < BulkHeadBytes || header[0] != BulkMark)
            return 0;
        int partition = System.Buffers.Binary.BinaryPrimitives.ReadInt32LittleEndian(header[1..]);
        header = header[BulkHeadBytes..];
        return partition;
    }
}
