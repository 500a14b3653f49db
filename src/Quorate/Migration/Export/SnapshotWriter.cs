using System.Buffers.Binary;
using System.Text;
using Quorate.Migration.Files;

namespace Quorate.Migration.Export;

/// <summary>Streams an uncompressed ZooKeeper snapshot. The caller writes each node after its parent, and owns the stream.</summary>
internal sealed class SnapshotWriter
{
    /// <summary>Stands for the ACL that grants all permissions to <c>world:anyone</c>, which needs no entry in the table.</summary>
    public const int OpenAcl = -1;

    private const int Magic = 0x5a4b534e;
    private const int FormatVersion = 2;
    private const int FlushBytes = 256 * 1024;
    private const long DatabaseId = -1;

    private readonly Stream _output;
    private readonly ByteWriter _buffer = new(2 * FlushBytes);
    private uint _checksum = Adler32.Initial;
    private long _digest;

    /// <param name="sessions">The timeout of each session in milliseconds.</param>
    /// <param name="acls">The distinct ACLs, to which nodes refer by index.</param>
    public SnapshotWriter(Stream output, IReadOnlyDictionary<long, int> sessions, IReadOnlyList<ZooKeeperAcl[]> acls)
    {
        _output = output;
        WriteInt32(Magic);
        WriteInt32(FormatVersion);
        WriteInt64(DatabaseId);
        WriteInt32(sessions.Count);
        foreach (var (id, timeout) in sessions)
        {
            WriteInt64(id);
            WriteInt32(timeout);
        }
        WriteInt32(acls.Count);
        for (int i = 0; i < acls.Count; i++)
        {
            WriteInt64(KeyOf(i));
            WriteInt32(acls[i].Length);
            foreach (var entry in acls[i])
            {
                WriteInt32(entry.Permissions);
                WriteBuffer(Encoding.UTF8.GetBytes(entry.Scheme));
                WriteBuffer(Encoding.UTF8.GetBytes(entry.Id));
            }
        }
    }

    public static string FileName(long zxid) => $"snapshot.{zxid:x}";

    /// <summary>Writes the root and the nodes of /zookeeper, all with the open ACL.</summary>
    public void WriteBuiltInNodes(int rootCversion = 0)
    {
        WriteNode([], [], default(PersistedStat) with { Cversion = rootCversion });
        WriteNode("/zookeeper"u8, [], default);
        WriteNode("/zookeeper/quota"u8, [], default);
        WriteNode("/zookeeper/config"u8, [], default);
    }

    /// <summary>Writes a node. The path of the root is empty or a slash.</summary>
    public void WriteNode(
        ReadOnlySpan<byte> path,
        ReadOnlySpan<byte> data,
        in PersistedStat stat,
        int acl = OpenAcl,
        bool dataIsNull = false
    )
    {
        if (path.SequenceEqual("/"u8))
            path = []; // in the file, a slash ends the list of nodes
        WriteBuffer(path);
        if (dataIsNull)
            WriteInt32(-1);
        else
            WriteBuffer(data);
        WriteInt64(KeyOf(acl));
        stat.WriteTo(Take(PersistedStat.Size));
        _digest += ZooKeeperDigest.Of(path, data, stat);
    }

    /// <summary>Ends the file.</summary>
    /// <param name="zxid">The zxid in the file's name.</param>
    /// <param name="withDigest">Whether to add the sections of ZooKeeper 3.6 (the digest) and 3.9 (the last zxid).</param>
    public void Complete(long zxid, bool withDigest = true)
    {
        WriteBuffer("/"u8);
        WriteSeal();
        if (withDigest)
        {
            WriteInt64(zxid);
            WriteInt32(ZooKeeperDigest.Version);
            WriteInt64(_digest);
            WriteSeal();
            WriteInt64(zxid);
            WriteSeal();
        }
        Flush();
    }

    private static long KeyOf(int acl) => acl == OpenAcl ? -1 : acl + 1;

    private void WriteSeal()
    {
        Flush();
        WriteInt64(_checksum);
        WriteBuffer("/"u8);
    }

    private void WriteInt32(int value) => BinaryPrimitives.WriteInt32BigEndian(Take(sizeof(int)), value);

    private void WriteInt64(long value) => BinaryPrimitives.WriteInt64BigEndian(Take(sizeof(long)), value);

    private void WriteBuffer(ReadOnlySpan<byte> bytes)
    {
        WriteInt32(bytes.Length);
        bytes.CopyTo(Take(bytes.Length));
    }

    private Span<byte> Take(int bytes)
    {
        if (_buffer.Length >= FlushBytes)
            Flush();
        return _buffer.Take(bytes);
    }

    private void Flush()
    {
        _checksum = Adler32.Update(_checksum, _buffer.Written);
        _output.Write(_buffer.Written);
        _buffer.Clear();
    }
}
