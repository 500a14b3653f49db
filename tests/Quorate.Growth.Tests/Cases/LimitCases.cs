using Quorate.ZooKeeper;
using static Quorate.Growth.Tests.Cases.Nodes;
using static Quorate.Growth.Tests.Harness.Trial;

namespace Quorate.Growth.Tests.Cases;

/// <summary>The cases whose requests are about as large as the limits allow at 4N. They run with the product's budget and step.</summary>
internal static class LimitCases
{
    public static IEnumerable<GrowthCase> All =>
        [
            Of("three creates with 10,000 access entries", 10_000, static t => AccessCases.Create(t, nodes: 3)),
            Of("1,000 access entries x 50,000 parts", 1_000, static t => AccessCases.Check(t, OpCode.MultiRead, t.N, 1, 50 * t.N)),
            Of("1,000 access entries x 996 identities x 200 parts", 996, static t =>
                AccessCases.Check(t, OpCode.MultiRead, t.N + 4, t.N, t.N / 5)
            ),
            Of("125 writes at 4,000 levels", 4_000, static t => ZooKeeperCases.WriteDeepPath(t, t.N / 32)),
            Of("a multi with 18,000 creates", 18_000, CreateInOneMulti),
            Of("setWatches with 68,000 paths", 68_000, RestoreWatches),
            Of("a batch of 9,000 entries with 4 MB", 9_000, WriteLargestBatch),
            Of("a transaction with 8,000 parts", 8_000, RunLargestTransaction),
            Of("5,000 entries for 200 watchers", 5_000, WriteForWatchers),
        ];

    private static GrowthCase Of(string sizes, int largest, Action<Trial> run) =>
        new("at the limits", sizes, run) { Size = largest / 4, IsAtLimit = true };

    private static void CreateInOneMulti(Trial t) =>
        t.Measure(t.N, () => t.ZooKeeper.Multi(OpCode.Multi, OpCode.Create, t.Each(static i => Node("/" + Key(i), Ephemeral))));

    private static void RestoreWatches(Trial t)
    {
        CreateParent(t);
        t.Measure(t.N, () => t.ZooKeeper.Request(OpCode.SetWatches, 0L, 0, t.Each(Child), 0));
        CreateAll(t.ZooKeeper, [Child(t.N - 1)]);
        t.AwaitEvents(1, t.ZooKeeper);
    }

    private static void WriteLargestBatch(Trial t) =>
        t.Measure(t.N, () => Data.Write(t, t.Each(static i => Data.Change(DataAction.Set, Key(i), new byte[420]))));

    private static void RunLargestTransaction(Trial t) =>
        t.Measure(t.N, () => t.Client.Command(PrimitiveKind.Transaction, t.Name, TransactionOperation.Run, t.Each(TransactionCases.Part)));

    private static void WriteForWatchers(Trial t)
    {
        var watchers = t.TypedClients(t.N / 25);
        t.Prepare(watchers.Count, i => watchers[i].Follow(t.Kind, t.Name));
        t.Measure(t.N * watchers.Count, () => Data.Fill(t));
        t.AwaitEvents(t.N, watchers);
    }
}
