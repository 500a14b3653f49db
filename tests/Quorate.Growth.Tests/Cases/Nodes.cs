using Quorate.ZooKeeper;

namespace Quorate.Growth.Tests.Cases;

/// <summary>Builds the ZooKeeper requests that several cases use.</summary>
internal static class Nodes
{
    public const string Parent = "/p";
    public const int AnyVersion = -1;

    // The flags of a create.
    public const int Persistent = 0;
    public const int Ephemeral = 1;
    public const int Container = 4;
    public const int WithTtl = 5;

    // The modes of addWatch.
    public const int PersistentWatch = 0;
    public const int RecursiveWatch = 1;

    private const int AllPermissions = 31;
    private const int PartsPerMulti = 100;

    public static List<object[]> OpenAcl { get; } = [Entry("world", "anyone")];

    public static object[] Entry(string scheme, string id) => [AllPermissions, scheme, id];

    public static string Child(int i) => $"{Parent}/{Trial.Key(i)}";

    public static object[] Node(string path, int flags = Persistent, List<object[]>? acl = null) => [path, "", acl ?? OpenAcl, flags];

    public static void CreateParent(Trial t, List<object[]>? acl = null) =>
        t.ZooKeeper.Request(OpCode.Create, Node(Parent, acl: acl)).Wait();

    /// <summary>Creates the parent and N children.</summary>
    public static void CreateChildren(Trial t, int flags = Persistent)
    {
        CreateParent(t);
        CreateAll(t.ZooKeeper, t.Each(Child), flags);
    }

    public static void CreateAll(ZooKeeperClient client, IEnumerable<string> paths, int flags = Persistent)
    {
        var multis = paths
            .Chunk(PartsPerMulti)
            .Select(some => client.Multi(OpCode.Multi, OpCode.Create, some.Select(path => Node(path, flags))));
        multis.ToList()[^1].Wait();
    }

    /// <summary>Sends setWatches with data watches only.</summary>
    public static Call SetWatches(ZooKeeperClient client, List<string> paths) =>
        client.Request(OpCode.SetWatches, client.LastZxid, paths, 0, 0);

    public static Call SetData(ZooKeeperClient client, string path) => client.Request(OpCode.SetData, path, "v", AnyVersion);

    /// <summary>Gets the number at which a response begins.</summary>
    public static int CountOf(Call call) => new JuteReader(call.Body).Int();
}
