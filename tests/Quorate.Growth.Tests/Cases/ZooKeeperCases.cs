using Quorate.ZooKeeper;
using static Quorate.Growth.Tests.Cases.Nodes;
using static Quorate.Growth.Tests.Harness.Trial;

namespace Quorate.Growth.Tests.Cases;

/// <summary>The cases of ZooKeeper's operations and watch events.</summary>
internal static class ZooKeeperCases
{
    private const int AnyWatch = 3;

    public static IEnumerable<GrowthCase> All =>
        [
            PerChild(OpCode.Create, static path => Node(path + "x")),
            PerChild(OpCode.Create2, static path => Node(path + "x", Ephemeral)),
            PerChild(OpCode.CreateContainer, static path => Node(path + "x", Container)),
            PerChild(OpCode.CreateTtl, static path => [Node(path + "x", WithTtl), 60_000L]),
            PerChild(OpCode.Delete, static path => [path, AnyVersion]),
            PerChild(OpCode.DeleteContainer, static path => [path], ErrorCode.BadArguments), // no client may send it
            PerChild(OpCode.Exists, static path => [path, true]),
            PerChild(OpCode.GetData, static path => [path, true]),
            PerChild(OpCode.SetData, static path => [path, "v", AnyVersion]),
            PerChild(OpCode.GetAcl, static path => [path]),
            PerChild(OpCode.SetAcl, static path => [path, 2, OpenAcl[0], Entry("digest", path + ":x"), AnyVersion]),
            PerChild(OpCode.Sync, static path => [path]),
            PerChild(OpCode.AddWatch, static path => [path, RecursiveWatch]),
            Listing(OpCode.GetChildren, Parent, true),
            Listing(OpCode.GetChildren2, Parent, true),
            PerChild(OpCode.GetAllChildrenNumber, static _ => [Parent]),
            Listing(OpCode.GetEphemerals, Parent),
            PerPart(OpCode.Multi, OpCode.Create, static path => Node(path + "x", Ephemeral)),
            PerPart(OpCode.Multi, OpCode.Delete, static path => [path, AnyVersion]),
            PerPart(OpCode.Multi, OpCode.Check, static path => [path, AnyVersion]) with
            {
                Operation = Operations.NameOf(OpCode.Check),
            },
            PerPart(OpCode.MultiRead, OpCode.GetData, static path => [path, false]),
            PerSession(OpCode.Ping),
            PerSession(OpCode.WhoAmI),
            PerSession(OpCode.Auth, 0, "digest", "user:password"),
            PerSession(OpCode.Sasl, "token"),
            PerSession(OpCode.CloseSession),
            Shared(OpCode.SetWatches, static (client, paths) => SetWatches(client, paths)),
            Shared(OpCode.SetWatches2, static (client, paths) => client.Request(OpCode.SetWatches2, client.LastZxid, 0, 0, 0, paths, 0)),
            PerSharedWatch(OpCode.CheckWatches),
            PerSharedWatch(OpCode.RemoveWatches),
            FanOut("recursive", static (client, _) => client.Request(OpCode.AddWatch, Parent, RecursiveWatch)),
            FanOut("persistent", static (client, paths) => client.Request(OpCode.SetWatches2, client.LastZxid, 0, 0, 0, paths, 0)),
            FanOut("one-shot", SetWatches),
            new("recursive watch", "path depth x writes", static t => WriteDeepPath(t, t.N / 10))
            {
                Size = 250,
                StepRows = static n => n / 4,
            },
        ];

    /// <summary>Measures writes at depth N. Each component of a path is an item.</summary>
    public static void WriteDeepPath(Trial t, int writes)
    {
        var paths = t.Each(static depth => string.Concat(Enumerable.Repeat("/a", depth + 1)));
        CreateAll(t.ZooKeeper, paths);
        t.ZooKeeper.Request(OpCode.AddWatch, paths[0], RecursiveWatch).Wait();
        t.Measure(t.N * writes, () => Times(writes, _ => SetData(t.ZooKeeper, paths[^1])));
        t.AwaitEvents(writes, t.ZooKeeper);
    }

    private static GrowthCase Of(int op, string sizes, Action<Trial> run, int rowsPerN = 0) =>
        GrowthCase.Of(Operations.NameOf(op), sizes, run, rowsPerN);

    private static GrowthCase PerChild(int op, Func<string, object[]> body, int error = ErrorCode.Ok) => Of(op, "nodes x requests", t =>
        {
            CreateChildren(t);
            t.MeasureEach(i => t.ZooKeeper.Request(op, body(Child(i))).Expect(error));
        });

    private static GrowthCase Listing(int op, params object[] body) =>
        Of(
            op,
            "returned nodes x requests",
            t =>
            {
                CreateChildren(t, Ephemeral);
                t.Measure(t.N * t.N / 20, () =>
                    Times(t.N / 20, _ => t.ZooKeeper.Request(op, body).Then(c => Assert.Equal(t.N, CountOf(c))))
                );
            },
            rowsPerN: 1
        );

    private static GrowthCase PerPart(int op, int partOp, Func<string, object[]> part) =>
        Of(
            op,
            $"nodes x parts with {Operations.NameOf(partOp)}",
            t =>
            {
                CreateChildren(t);
                t.Measure(t.N, () => t.ZooKeeper.Multi(op, partOp, t.Each(i => part(Child(i)))));
            },
            rowsPerN: 1
        );

    /// <summary>Pings never wait for the meter, so a step includes one for each session.</summary>
    private static GrowthCase PerSession(int op, params object[] body) =>
        Of(
            op,
            "sessions x requests",
            t =>
            {
                var clients = t.ZooKeeperClients(t.N);
                t.MeasureEach(i => clients[i].Request(op, body));
            },
            rowsPerN: op == OpCode.Ping ? 3 : 0
        );

    private static List<ZooKeeperClient> ClientsOfChildren(Trial t)
    {
        CreateChildren(t);
        var clients = t.ZooKeeperClients(t.N);
        t.Prepare(i => clients[i].Request(OpCode.Sync, Parent));
        return clients;
    }

    private static GrowthCase Shared(int op, Func<ZooKeeperClient, List<string>, Call> watch) =>
        Of(
            op,
            "sessions x shared paths",
            t =>
            {
                var clients = ClientsOfChildren(t);
                t.Measure(t.N * t.N, () => clients.ForEach(client => watch(client, t.Each(Child))));
                SetData(t.ZooKeeper, Child(t.N - 1));
                t.AwaitEvents(1, clients);
            },
            rowsPerN: 1
        ) with
        {
            Size = 50,
        };

    private static GrowthCase PerSharedWatch(int op) => Of(op, "sessions x shared paths", t =>
        {
            var clients = ClientsOfChildren(t);
            t.Prepare(i => SetWatches(clients[i], t.Each(Child)));
            t.Measure(t.N * t.N, () => Times(t.N * t.N, i => clients[i / t.N].Request(op, Child(i % t.N), AnyWatch)));
        }) with { Size = 50 };

    private static GrowthCase FanOut(string mode, Func<ZooKeeperClient, List<string>, Call> watch) =>
        new($"{mode} watch", "watchers x changes of one multi", t =>
        {
            var clients = ClientsOfChildren(t);
            t.Prepare(i => watch(clients[i], t.Each(Child)));
            t.Measure(t.N + t.N * t.N, () => ChangeAll(t, clients));
        }) { Size = 50, StepRows = static n => n };

    private static void ChangeAll(Trial t, List<ZooKeeperClient> watchers)
    {
        t.ZooKeeper.Multi(OpCode.Multi, OpCode.SetData, t.Each(static i => new object[] { Child(i), "v", AnyVersion }));
        t.AwaitEvents(t.N, watchers);
    }
}
