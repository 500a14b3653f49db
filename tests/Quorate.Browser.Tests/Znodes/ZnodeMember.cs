using System.Text;
using Quorate.TestKit.Jute;

namespace Quorate.Browser.Tests.Znodes;

/// <summary>A member that the tests of one class share, and a ZooKeeper session at it.</summary>
public sealed class ZnodeMember : IAsyncLifetime, IDisposable
{
    private const int SessionMillis = 1_800_000;

    internal TestCluster Cluster { get; } = new(1);

    internal RawSession Session { get; private set; } = null!;

    internal ZnodeClient Api => new(Cluster.Http, Cluster.Url());

    public async Task InitializeAsync()
    {
        await Cluster.StartAsync(
            $"maxSessionTimeout={SessionMillis}",
            "enforceQuota=true",
            "superDigest=" + ZnodeClient.DigestOf("root:r")
        );
        Session = new RawSession(Cluster.ClientPort(), SessionMillis);
    }

    public Task DisposeAsync() => Task.CompletedTask;

    public void Dispose()
    {
        Session?.Dispose();
        Cluster.Dispose();
    }

    internal void Create(string path, string data = "", Acl[]? acl = null, int flags = 0) =>
        Session.CallOrThrow(Op.Create, Op.CreateBody(path, Encoding.UTF8.GetBytes(data), acl ?? Acl.Open, flags));

    /// <summary>Creates a parent and children with six-digit names, which are not in order.</summary>
    internal void CreateMany(string parent, int count)
    {
        Create(parent);
        var creates = Enumerable
            .Range(0, count)
            .Select(i => (Op.Create, Op.CreateBody($"{parent}/{i * 7919L % count:d6}", [], Acl.Open, 0)));
        foreach (var batch in creates.Chunk(5_000))
            Session.CallOrThrow(Op.Multi, Op.MultiBody(batch));
    }

    internal void Set(string path, string data) => Session.CallOrThrow(Op.SetData, Op.SetDataBody(path, Encoding.UTF8.GetBytes(data), -1));

    internal void Delete(string path) => Session.CallOrThrow(Op.Delete, Op.PathVersion(path, -1));

    internal string? Read(string path) =>
        Session.Call(Op.GetData, Op.PathWatch(path, true)) is { Err: 0 } reply ? new JuteReader(reply.Body).String() : null;
}
