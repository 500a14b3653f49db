using Quorate.Runtime;
using Quorate.ZooKeeper;
using static Quorate.Growth.Tests.Cases.Nodes;

namespace Quorate.Growth.Tests.Cases;

/// <summary>The mass events under the other protocols, and the work that only PBFT has.</summary>
internal static class ProtocolCases
{
    private const int CheckpointEvery = 16;

    private static readonly AgreementOptions s_earlySnapshots = new() { SnapshotBytes = 64 * 1024, TrailingBytes = 0 };

    private static readonly string[] s_protocols = Amounts.Full ? ["zab", "multi-paxos", "totem", "pbft"] : ["totem"];

    private static readonly string[] s_subjects = ["sessions expire", "session closes", "stored values", "map is followed", "sweep"];

    public static IEnumerable<GrowthCase> All =>
        [
            .. s_protocols.SelectMany(static protocol => MassEvents.Select(c => Under(protocol, c))),
            Certified("checkpoint", "znodes x changed znodes", Checkpoint, new()),
            Certified("catching up", "znodes x their size", static t => CatchUp(t, CreateNodes), s_earlySnapshots),
            Certified("catching up", "sessions", static t => CatchUp(t, OpenSessions), s_earlySnapshots) with
            {
                Size = 3_000,
                StepRows = static _ => 1_500, // 2,000 sessions are read in a step, and their encoding is hashed and copied in one
            },
        ];

    private static IEnumerable<GrowthCase> MassEvents =>
        ExpiryCases.All.Concat(StoredDataCases.All).Concat(WatchCases.All).Where(static c => s_subjects.Contains(c.Subject));

    /// <summary>Without a leader, one step proposes up to 1,000 items that are due.</summary>
    private static GrowthCase Under(string protocol, GrowthCase c) =>
        c with
        {
            Protocol = protocol,
            Members = protocol == "pbft" ? 4 : 3,
            StepRows = protocol is "totem" or "pbft" ? n => Math.Max(c.StepRows(n), 200) : c.StepRows,
        };

    private static GrowthCase Certified(string subject, string sizes, Action<Trial> run, AgreementOptions agreement) =>
        Under("pbft", new(subject, sizes, run) { Size = 2_000, Agreement = agreement with { CheckpointEvery = CheckpointEvery } });

    private static void CreateNodes(Trial t)
    {
        CreateParent(t);
        t.Prepare(i => t.ZooKeeper.Request(OpCode.Create, Child(i), new byte[1_000], OpenAcl, Persistent));
    }

    private static void PassCheckpoints(Trial t, int count)
    {
        for (int slot = 0; slot < count * CheckpointEvery; slot++)
            SetData(t.ZooKeeper, Parent).Wait();
    }

    private static void Checkpoint(Trial t)
    {
        CreateNodes(t);
        PassCheckpoints(t, 1);
        t.Measure(t.N, () =>
        {
            t.Prepare(i => t.ZooKeeper.Request(OpCode.SetAcl, Child(i), OpenAcl, AnyVersion));
            PassCheckpoints(t, 1);
        });
    }

    private static void OpenSessions(Trial t)
    {
        CreateParent(t);
        t.ZooKeeperClients(t.N).ForEach(static client => client.Drop());
    }

    private static void CatchUp(Trial t, Action<Trial> fill)
    {
        var stopped = t.Cluster.Follower;
        stopped.Kill();
        fill(t);
        t.Prepare(2 * t.N, _ => t.ZooKeeper.Request(OpCode.SetData, Parent, new byte[1_000], AnyVersion));
        PassCheckpoints(t, 4);
        t.Measure(t.N, () => t.Cluster.Start(stopped));
        Assert.NotEqual(0, stopped.Member.Store.Snapshots.Newest(0).Snapshot.Index);
    }
}
