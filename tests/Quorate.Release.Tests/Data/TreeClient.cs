using System.Net;
using System.Security.Cryptography;
using Quorate.TestKit.Jute;

namespace Quorate.Release.Tests.Data;

/// <summary>Reads the ZooKeeper tree of one member, without using any code of the product.</summary>
internal sealed class TreeClient(string address) : IDisposable
{
    public const int NoAuth = -102;
    private const int AuthXid = -4;
    private const int PersistentSequential = 2;

    private readonly RawSession _session = new(IPEndPoint.Parse(address).Port, timeOut: 30_000, seconds: Wait.Seconds);

    /// <summary>Gets the session ID without its highest byte, which identifies the member that issued it.</summary>
    public long SessionNumber => _session.Handshake.SessionId & 0xff_ffff_ffff_ffff;

    public void AddDigest(string identity)
    {
        _session.Connection.Send(RawConnection.Request(AuthXid, Op.Auth, Op.AuthBody("digest", identity)));
        var reply = _session.Read(AuthXid, Wait.Seconds);
        Assert.Equal((0L, 0), (Math.Min(reply.Zxid, 0), reply.Err));
    }

    /// <summary>Reads a znode, and returns the error code, which is 0 on success.</summary>
    public int TryRead(string path) => _session.Call(Op.GetData, Op.PathWatch(path, false), Wait.Seconds).Err;

    /// <summary>Creates a sequential znode, and returns its path and the zxid of its creation.</summary>
    public (string? Path, long Zxid) CreateSequential(string prefix)
    {
        var reply = _session.CallOrThrow(Op.Create, Op.CreateBody(prefix, [], Acl.Open, PersistentSequential), Wait.Seconds);
        return (new JuteReader(reply.Body).String(), reply.Zxid);
    }

    /// <summary>Returns all znodes by their path, except for those below /zookeeper.</summary>
    public Dictionary<string, Znode> ReadTree()
    {
        Call(Op.Sync, Op.JustPath("/"));
        var tree = new Dictionary<string, Znode>();
        var unread = new Stack<string>(["/"]);
        while (unread.TryPop(out string? path))
        {
            tree.Add(path, Read(path));
            var children = Call(Op.GetChildren2, Op.PathWatch(path, false)).Strings().Select(name => $"{path.TrimEnd('/')}/{name}");
            foreach (string child in children.Where(static child => child != "/zookeeper"))
                unread.Push(child);
        }
        return tree;
    }

    public void Dispose()
    {
        using (_session)
            Call(Op.CloseSession, []);
    }

    private Znode Read(string path)
    {
        var reply = Call(Op.GetData, Op.PathWatch(path, false));
        byte[] data = reply.Buffer() ?? [];
        var stat = reply.Stat();
        Assert.Equal(data.Length, stat.DataLength);
        return new Znode
        {
            DataHash = Convert.ToHexStringLower(SHA256.HashData(data))[..16],
            DataLength = stat.DataLength,
            AccessList =
            [
                .. Call(Op.GetAcl, Op.JustPath(path)).Acls().Select(static acl => new object[] { acl.Perms, acl.Scheme!, acl.Id! }),
            ],
            Czxid = stat.Czxid,
            Mzxid = stat.Mzxid,
            Pzxid = stat.Pzxid,
            Ctime = stat.Ctime,
            Mtime = stat.Mtime,
            Version = stat.Version,
            Cversion = stat.Cversion,
            Aversion = stat.Aversion,
            EphemeralOwner = stat.EphemeralOwner,
        };
    }

    private JuteReader Call(int operation, byte[] body) => new(_session.CallOrThrow(operation, body, Wait.Seconds).Body);
}
