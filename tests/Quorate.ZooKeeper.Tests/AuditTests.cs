using Quorate.Runtime.Frontends;
using Quorate.ZooKeeper.Tests.Support;

namespace Quorate.ZooKeeper.Tests;

public sealed class AuditTests : IAudit
{
    private readonly List<(string What, string Name, string Outcome)> _lines = [];

    void IAudit.Changed(in AuditedChange change) => _lines.Add((change.What, change.Name, change.Outcome));

    [Fact]
    public void Writes_that_the_member_refuses_are_audited_like_those_that_the_tree_decides()
    {
        const string full = "refused: the disks or the memory are full";
        var server = new TestServer(audit: this);
        var client = server.Connect();
        client.Create("/a");
        server.Sessions.HasDiskSpace = false;
        client.Post(OpCode.SetData, RawClient.Set("/a", "x"));
        client.Post(OpCode.Multi, w => w.MultiHeader(-1, true, -1));
        client.Post(OpCode.Delete, _ => { });
        client.Post(OpCode.Delete, RawClient.PathInt("/b", -1));
        client.Turn();
        server.Sessions.ApplyAll();
        Assert.Equal(("/a", "done"), (_lines[0].Name, _lines[0].Outcome));
        (string, string, string)[] expected =
        [
            ("setData", "/a", full),
            ("multi", "", full),
            ("delete", "", "refused: the request is malformed or too large"),
            ("delete", "/b", "error -101"),
        ];
        Assert.Equal(expected, _lines.Skip(1));
    }
}
