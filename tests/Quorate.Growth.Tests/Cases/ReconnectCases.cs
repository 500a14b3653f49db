using System.Text;
using Quorate.ZooKeeper;
using static Quorate.Growth.Tests.Cases.Nodes;
using static Quorate.Growth.Tests.Harness.Trial;

namespace Quorate.Growth.Tests.Cases;

/// <summary>The cases in which many sessions, watches or follows move to another member.</summary>
internal static class ReconnectCases
{
    private const int MissedPerFollow = 10;

    public static IEnumerable<GrowthCase> All =>
        [
            FailOver("sessions x shared paths", RestoreWatches) with
            {
                Size = 64,
                Reconnects = true,
            },
            FailOver("typed sessions x locks", ResumeSessions) with
            {
                Size = 25,
            },
            FailOver("key follows x missed changes of other keys", static t => ResumeQuietFollows(t, "\0", hasOrigin: false)),
            FailOver("prefix follows x missed changes of other keys", static t => ResumeQuietFollows(t, "~", hasOrigin: false)),
            FailOver("key follows with origins in one batch x missed changes", static t => ResumeQuietFollows(t, "\0", hasOrigin: true)),
            FailOver("prefix follows with origins in one batch x missed changes", static t => ResumeQuietFollows(t, "~", hasOrigin: true)),
            FailOver("prefix follows x missed changes of one batch", ResumeChangedFollows),
            new("reconnect", "sessions x missed watch events", ReportMissedEvents)
            {
                Size = 50,
                Reconnects = true,
                StepRows = static n => n,
            },
            new("deployment", "sessions x shared paths", RestartMembers)
            {
                Size = 40,
                Reconnects = true,
                Members = 3,
                StepRows = static n => n,
            },
        ];

    /// <summary>The follows of one connection become live in one step, and the checksums of one batch are indexed in one.</summary>
    private static GrowthCase FailOver(string sizes, Action<Trial> run) =>
        new("failover", sizes, run)
        {
            Size = 500,
            Members = 3,
            StepRows = static n => n,
        };

    private static List<ZooKeeperClient> Watchers(Trial t)
    {
        CreateChildren(t);
        var clients = t.ZooKeeperClients(t.N);
        t.Prepare(i => clients[i].Request(OpCode.Create, Node("/" + Key(i), Ephemeral)));
        t.Prepare(i => SetWatches(clients[i], t.Each(Child)));
        return clients;
    }

    private static void Move(Trial t, List<ZooKeeperClient> clients, GrowthMember member) =>
        t.Prepare(i => clients[i].Connect(member).Then(_ => SetWatches(clients[i], t.Each(Child))));

    private static void AssertWatching(Trial t, List<ZooKeeperClient> clients)
    {
        SetData(clients[0], Child(t.N - 1));
        t.AwaitEvents(1, clients);
    }

    private static void RestoreWatches(Trial t)
    {
        var clients = Watchers(t);
        t.Measure(t.N + t.N * t.N, () =>
        {
            t.Cluster.FailOver();
            Move(t, clients, t.Cluster.Follower);
        });
        AssertWatching(t, clients);
    }

    private static void ReportMissedEvents(Trial t)
    {
        var clients = Watchers(t);
        clients.ForEach(static client => client.Drop());
        t.Prepare(i => SetData(t.ZooKeeper, Child(i)));
        t.Measure(t.N + 2 * t.N * t.N, () => Move(t, clients, t.Cluster.Leader));
        t.AwaitEvents(t.N, clients);
    }

    /// <summary>Restarts each member in turn, beginning with the leader. Each restart moves all sessions.</summary>
    private static void RestartMembers(Trial t)
    {
        var clients = Watchers(t);
        GrowthMember[] order = [.. t.Cluster.Members.OrderByDescending(static member => member.IsLeading)];
        t.Measure(order.Length * (t.N + t.N * t.N), () =>
        {
            for (int i = 0; i < order.Length; i++)
            {
                t.Cluster.Stop(order[i]);
                Move(t, clients, order[(i + 1) % order.Length]);
                t.Cluster.Start(order[i]);
            }
        });
        AssertWatching(t, clients);
    }

    private static void ResumeSessions(Trial t)
    {
        var clients = t.TypedClients(t.N);
        var grants = t.Prepare(t.N * t.N, i => Data.Join(clients[i / t.N], PrimitiveKind.Lock, Key(i)));
        t.Measure(t.N + t.N * t.N, () =>
        {
            t.Cluster.FailOver();
            t.Prepare(i => clients[i].Connect(t.Cluster.Follower));
            Times(t.N * t.N, i => clients[i / t.N].Watch(PrimitiveKind.Lock, Key(i), Data.RowOf(grants[i])).Then(AssertExists));
        });

        static void AssertExists(Call watch) => Assert.True(watch.Reader.Bool());
    }

    /// <summary>Resumes N follows that have seen one batch, and have missed only changes of other keys.</summary>
    /// <param name="end">The suffix that turns a key into the end of its range.</param>
    private static void ResumeQuietFollows(Trial t, string end, bool hasOrigin)
    {
        t.Prepare(i => t.Client.Follow(t.Kind, t.Name, Key(i), Key(i) + end));
        long seen = Data.Fill(t).Wait().Zxid;
        t.AwaitEvents(t.N, t.Client);
        for (int batch = 1; batch <= MissedPerFollow; batch++)
            Data.Write(t, t.Each(i => Data.Set(Key(batch * t.N + i)))).Wait();
        MeasureResumption(t, (1 + MissedPerFollow) * t.N, i => t.Client.Follow(t.Kind, t.Name, Key(i), Key(i) + end, seen, Origin(i)));
        Data.Fill(t);
        t.AwaitEvents(2 * t.N, t.Client);

        object[] Origin(int i) =>
            hasOrigin ? [seen, seen, (int)FollowOrigin.ChecksumOf(Encoding.UTF8.GetBytes(Key(i)), Data.Value), 0] : [];
    }

    private static void ResumeChangedFollows(Trial t)
    {
        var writer = t.TypedClients(1)[0];
        long seen = t.Prepare(i => t.Client.Follow(t.Kind, t.Name, Key(i), Key(i + 1)))[^1].Zxid;
        t.Client.Drop();
        writer.Command(t.Kind, t.Name, DataOperation.Change, Data.NoFence, t.Each(static i => Data.Set(Key(i)))).Wait();
        MeasureResumption(t, 2 * t.N, i => t.Client.Follow(t.Kind, t.Name, Key(i), Key(i + 1), seen));
        t.AwaitEvents(t.N, t.Client);
    }

    /// <summary>The read at the end is answered only after all follows have caught up.</summary>
    private static void MeasureResumption(Trial t, long items, Func<int, Call> follow) => t.Measure(items, () =>
        {
            t.Cluster.FailOver();
            t.Client.Connect(t.Cluster.Follower).Wait();
            t.Each(follow);
            t.Ask(DataOperation.Get, Data.NoFence, Key(0));
        });
}
