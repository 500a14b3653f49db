using System.Formats.Tar;
using System.IO.Compression;
using System.Text;
using Quorate.Migration.Export;
using Quorate.Migration.Files;

namespace Quorate.Tests.Migration;

/// <summary>A ZooKeeper data directory, from a fixture or with handwritten records.</summary>
internal sealed class ServerFiles : IDisposable
{
    private readonly TemporaryDirectory _directory = new();

    public ServerFiles(string? fixture = null)
    {
        Directory.CreateDirectory(PathOf(""));
        if (fixture is null)
            return;
        string archive = Path.Combine(AppContext.BaseDirectory, "Migration", "Fixtures", fixture + ".tgz");
        using var tar = new GZipStream(File.OpenRead(archive), CompressionMode.Decompress);
        TarFile.ExtractToDirectory(tar, Root, overwriteFiles: true);
    }

    public string Root => _directory.Path;

    public List<ZooKeeperFile> Snapshots => new ZooKeeperDirectory(Root, Root).Snapshots();

    public List<ZooKeeperFile> Logs => new ZooKeeperDirectory(Root, Root).Logs();

    /// <summary>Gets the state that ZooKeeper loaded from the fixture.</summary>
    public string[] Expected => [.. File.ReadLines(Path.Combine(Root, "expected.txt")).Order(StringComparer.Ordinal)];

    public static string[] Dump(ZooKeeperImage image)
    {
        List<string> lines = [$"zxid {image.Position.LastZxid}", .. image.Sessions.Select(s => $"session {s.Key} {s.Value}")];
        for (int i = 0; i < image.NodeCount; i++)
        {
            var node = image[i];
            var s = node.Stat;
            Assert.InRange(node.Parent, -1, i - 1);
            lines.Add(
                $"{image.PathOf(i)} {(node.DataIsNull ? "null" : Convert.ToHexStringLower(node.Data))} {s.Czxid} {s.Mzxid} {s.Ctime} "
                    + $"{s.Mtime} {s.Version} {s.Cversion} {s.Aversion} {s.EphemeralOwner} {s.Pzxid} {node.Children}"
                    + string.Concat(image.Acls[node.Acl].Select(entry => $" {entry.Permissions}:{entry.Scheme}:{entry.Id}"))
            );
        }
        return [.. lines.Order(StringComparer.Ordinal)];
    }

    public static byte[] Jute(params object[] values) =>
        [
            .. values.SelectMany(value =>
                value switch
                {
                    int number => Convert.FromHexString($"{number:x8}"),
                    long number => Convert.FromHexString($"{number:x16}"),
                    bool flag => [Convert.ToByte(flag)],
                    string text => Jute(Encoding.UTF8.GetByteCount(text), Encoding.UTF8.GetBytes(text)),
                    _ => (byte[])value,
                }
            ),
        ];

    public static byte[] Transaction(long zxid, int type, byte[] body, long session = 7) => Jute(session, 0, zxid, 1000L, type, body);

    public static byte[] Create(long zxid, string path, string data = "", int cversion = -1, long owner = 0, string acl = "world:anyone") =>
        Transaction(zxid, 1, Jute(path, data, 1, 31, acl.Split(':')[0], acl.Split(':', 2)[1], owner != 0, cversion), owner);

    public static byte[] OpenSession(long zxid, long session = 7, int timeout = 30_000) => Transaction(zxid, -10, Jute(timeout), session);

    public static byte[] Record(byte[] transaction) =>
        Jute((long)Adler32.Update(Adler32.Initial, transaction), transaction.Length, transaction, "B"u8.ToArray());

    public string PathOf(string name) => Path.Combine(Root, "version-2", name);

    public ZooKeeperImage Read() => ZooKeeperImage.Read(Root, Root);

    public ZooKeeperFileException Refused() => Assert.Throws<ZooKeeperFileException>(Read);

    public string WriteLog(params byte[][] transactions)
    {
        string path = PathOf($"log.{TransactionHeader.Read(transactions[0]).Zxid:x}");
        File.WriteAllBytes(path, Jute(["ZKLG"u8.ToArray(), 2, 0L, .. transactions.Select(Record)]));
        return path;
    }

    /// <summary>Writes a snapshot as ZooKeeper 3.4 does: without trailers and without /zookeeper/config.</summary>
    public string WriteSnapshot(long zxid, params (string Path, PersistedStat Stat, long Acl)[] nodes)
    {
        List<byte> content = [.. "ZKSN"u8, .. Jute(2, -1L, 0, 0)];
        nodes = [("", default, -1), ("/zookeeper", default, -1), ("/zookeeper/quota", default, -1), .. nodes];
        foreach (var (name, s, acl) in nodes)
        {
            content.AddRange(
                Jute(name, "", acl, s.Czxid, s.Mzxid, s.Ctime, s.Mtime, s.Version, s.Cversion, s.Aversion, s.EphemeralOwner, s.Pzxid)
            );
        }
        string path = PathOf(SnapshotWriter.FileName(zxid));
        File.WriteAllBytes(path, Seal([.. content, .. Jute("/")]));
        return path;
    }

    public static byte[] Seal(byte[] content) => [.. content, .. Jute((long)Adler32.Update(Adler32.Initial, content), "/")];

    public void Dispose() => _directory.Dispose();
}
