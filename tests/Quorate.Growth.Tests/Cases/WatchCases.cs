using static Quorate.Growth.Tests.Cases.Data;
using static Quorate.Growth.Tests.Harness.GrowthCase;
using static Quorate.Growth.Tests.Harness.Trial;
using static Quorate.Wire.PrimitiveKind;

namespace Quorate.Growth.Tests.Cases;

/// <summary>The cases of typed watches and follows.</summary>
internal static class WatchCases
{
    private static PrimitiveKind[] OtherKinds => [.. WaitQueueCases.Kinds, .. QueueCases.Kinds, PrimitiveKind.Barrier, Own, Groups];

    public static IEnumerable<GrowthCase> All =>
        [
            .. Of(DataCases.Kinds, "watch", "watches x changes", Changed(Watch)),
            .. Of(DataCases.Kinds, "follow", "follows x changes", Changed(Follow)),
            .. Of(OtherKinds, "watch", "watches x requests", Removed(Watch)),
            .. Of(OtherKinds, "follow", "follows x requests", Removed(Follow)),
            new("map is followed", "watchers x changes of one batch", FollowBatch) { Size = 50, StepRows = static n => n },
            new("map is followed", "watchers x single changes", FollowSingleChanges) { Size = 50 },
            new("rows are watched", "watchers x changes of one batch", WatchBatch) { Size = 40, StepRows = static n => n },
            new("keys are followed", "clients x keys of one batch", FollowKeys) { Size = 40, StepRows = static n => n },
            new("one row is followed", "clients x their follows of it", static t => ChangeOneRow(t, static c => c.Follow(Map, "p")))
            {
                Size = 40,
                StepRows = static n => n,
            },
            new("one row is watched", "clients x their watches of it", static t => ChangeOneRow(t, static c => c.Watch(Map, "p", Key(0))))
            {
                Size = 40,
            },
            new("watchers disconnect", "clients x watches and follows", Disconnect) { Size = 30 },
            new("interests are renewed", "clients x follows", RenewInterests) { Size = 40 },
            new("ranges overlap", "distinct ranges x one change", ChangeOverlapping) { Size = 2_000, StepRows = static _ => 100 },
        ];

    private static Call Watch(Trial t, int i) => t.Client.Watch(t.Kind, t.Name, Key(i));

    private static Call Follow(Trial t, int i) => t.Client.Follow(t.Kind, t.Name, Key(i), Key(i + 1));

    private static Action<Trial> Changed(Func<Trial, int, Call> subscribe) => t => t.Measure(3 * t.N, () =>
            {
                t.Prepare(i => subscribe(t, i));
                t.Each(i => Write(t, Data.Set(Key(i))));
                t.AwaitEvents(t.N, t.Client);
            });

    private static Action<Trial> Removed(Func<Trial, int, Call> subscribe) =>
        t => t.Measure(2 * t.N, () => t.Prepare(i => subscribe(t, i)).ForEach(t.Client.Unwatch));

    private static void FollowBatch(Trial t) => MeasureFanOut(t, Followers(t), () => Fill(t));

    private static void FollowSingleChanges(Trial t) => MeasureFanOut(t, Followers(t), () => t.Each(i => Write(t, Data.Set(Key(i)))));

    private static void WatchBatch(Trial t) => MeasureFanOut(t, Watchers(t), () => Fill(t));

    private static void FollowKeys(Trial t) => MeasureFanOut(t, KeyFollowers(t), () => Fill(t));

    private static void ChangeOneRow(Trial t, Func<TypedClient, Call> subscribe)
    {
        var clients = t.TypedClients(t.N);
        t.Prepare(t.N * t.N, i => subscribe(clients[i / t.N]));
        MeasureFanOut(t, clients, () => Write(t, Data.Set(Key(0))));
    }

    private static List<TypedClient> KeyFollowers(Trial t)
    {
        var clients = t.TypedClients(t.N);
        t.Prepare(t.N * t.N, i => clients[i / t.N].Follow(Map, t.Name, Key(i % t.N), Key(i % t.N) + "\0"));
        return clients;
    }

    private static List<TypedClient> Followers(Trial t)
    {
        var clients = t.TypedClients(t.N);
        t.Prepare(i => clients[i].Follow(Map, t.Name));
        return clients;
    }

    private static List<TypedClient> Watchers(Trial t)
    {
        var clients = t.TypedClients(t.N);
        t.Prepare(t.N * t.N, i => clients[i / t.N].Watch(Map, t.Name, Key(i % t.N)));
        return clients;
    }

    private static void MeasureFanOut(Trial t, List<TypedClient> watchers, Action write) => t.Measure(t.N + t.N * t.N, () =>
        {
            write();
            t.AwaitEvents(t.N, watchers);
        });

    private static void RenewInterests(Trial t)
    {
        KeyFollowers(t);
        t.Measure(t.N * t.N, () =>
        {
            t.Cluster.Run(31_000);
            t.Cluster.Run(31_000);
        });
    }

    /// <summary>Each client is sent a change for all its ranges, and then for some.</summary>
    private static void ChangeOverlapping(Trial t)
    {
        var clients = t.TypedClients(t.N / 100);
        t.Prepare(i => clients[i / 100].Follow(Map, t.Name, Key(i), "z"));
        t.Measure(t.N, () =>
        {
            Write(t, Data.Set("y"));
            t.AwaitEvents(100, clients);
        });
        Write(t, Data.Set(Key(149)));
        t.AwaitEvents(200, clients[0]);
        t.AwaitEvents(150, clients[1]);
    }

    private static void Disconnect(Trial t)
    {
        var clients = Watchers(t);
        t.Prepare(t.N * t.N, i => clients[i / t.N].Follow(Map, t.Name, Key(i % t.N), Key(i % t.N + 1)));
        t.Measure(2 * t.N * t.N, () => clients[1..].ForEach(static client => client.Drop()));
        Fill(t);
        t.AwaitEvents(2 * t.N, clients[0]);
    }
}
