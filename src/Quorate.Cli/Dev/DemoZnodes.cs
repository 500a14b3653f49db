using System.Text;
using Quorate.Cli.Export;
using Quorate.ZooKeeper;

namespace Quorate.Cli.Dev;

/// <summary>The demo's ZooKeeper client, which writes some configuration once and keeps an ephemeral znode up to date.</summary>
internal static class DemoZnodes
{
    private static readonly Znode[] s_parents = [Node("/search", ""), Node("/search/instances", "")];
    private static readonly Znode[] s_configuration =
    [
        Node("/search/config", ""),
        Node("/search/config/index", """{"shards":4,"replicas":2,"languages":["en","de","ja"]}"""),
        Node("/search/config/synonyms", "sofa, couch\nsneakers, trainers\n"),
        new("/search/config/checksum", [0x9f, 0x86, 0xd0, 0x81, 0x00, 0x4c, 0x7d, 0xff], [ZnodeAcl.Open]),
    ];

    /// <summary>Starts the activity. The task completes after the first attempt to write the znodes.</summary>
    public static Task StartAsync(DemoClients clients)
    {
        var session = clients.ConnectZooKeeper();
        Znode[] persistent = [.. s_parents, .. s_configuration];
        bool isRegistered = false;
        long documents = 0;
        return clients.Repeat("search (znodes)", 2, async _ =>
        {
            var instance = Node("/search/instances/indexer-1", $$"""{"indexedDocuments":{{documents += Random.Shared.Next(1, 20)}}}""");
            if (isRegistered && await session.SendAsync(ZnodeRequest.SetData(instance)) is { Error: not ErrorCode.NoNode } update)
            {
                update.Checked();
                return;
            }
            var created = await session.SendAsync([.. persistent.Select(ZnodeRequest.Create), ZnodeRequest.CreateEphemeral(instance)]);
            foreach (var request in created.Where(static request => request.Error != ErrorCode.NodeExists))
                request.Checked();
            isRegistered = true;
            persistent = s_parents;
        });
    }

    private static Znode Node(string path, string text) => new(path, Encoding.UTF8.GetBytes(text), [ZnodeAcl.Open]);
}
