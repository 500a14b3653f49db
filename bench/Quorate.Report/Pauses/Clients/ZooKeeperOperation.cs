using System.Text;
using Quorate.ZooKeeper;

namespace Quorate.Report.Pauses;

/// <summary>A request in ZooKeeper's protocol, which can be sent alone or as a part of a multi.</summary>
internal sealed record ZooKeeperOperation(int Code, Action<ByteWriter> Body)
{
    public static ZooKeeperOperation Create(string path, IReadOnlyList<WireAcl>? acl = null, byte[]? data = null) =>
        new(OpCode.Create, w => RequestWriter.Create(w, Utf8(path), data ?? [], acl ?? WireAcl.Open, flags: 0));

    public static ZooKeeperOperation CreateEphemeral(string path) =>
        new(OpCode.Create, w => RequestWriter.Create(w, Utf8(path), [], WireAcl.Open, flags: 1));

    public static ZooKeeperOperation Set(string path) => new(OpCode.SetData, w => RequestWriter.SetData(w, Utf8(path), "value"u8));

    public static ZooKeeperOperation Get(string path) => new(OpCode.GetData, w => RequestWriter.Read(w, Utf8(path)));

    public static ZooKeeperOperation Delete(string path) => new(OpCode.Delete, w => RequestWriter.Delete(w, Utf8(path)));

    /// <summary>Checks that a znode exists. The body is the same as that of a delete.</summary>
    public static ZooKeeperOperation Check(string path) => new(OpCode.Check, w => RequestWriter.Delete(w, Utf8(path)));

    private static byte[] Utf8(string path) => Encoding.UTF8.GetBytes(path);
}
