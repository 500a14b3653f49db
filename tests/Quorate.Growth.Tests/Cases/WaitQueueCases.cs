using static Quorate.Growth.Tests.Cases.Data;
using static Quorate.Growth.Tests.Harness.GrowthCase;
using static Quorate.Growth.Tests.Harness.Trial;
using static Quorate.Wire.PrimitiveKind;

namespace Quorate.Growth.Tests.Cases;

/// <summary>The cases of locks, semaphores, elections and barriers.</summary>
internal static class WaitQueueCases
{
    private const long LeaseMillis = 60_000;

    public static PrimitiveKind[] Kinds { get; } = [PrimitiveKind.Lock, PrimitiveKind.ReaderWriterLock, PrimitiveKind.Semaphore, Election];

    private static PrimitiveKind[] Leased => [PrimitiveKind.Lock, Election];

    public static IEnumerable<GrowthCase> All =>
        [
            .. Of(Kinds, "join", "waiters x requests", Queued(static (t, _) => Join(t.Client, t.Kind, t.Name))),
            .. Of(Kinds, "leave", "waiters x releases", ReleaseInOrder),
            Of(PrimitiveKind.Lock, "leave", "waiters x cancellations", CancelFromEnd),
            .. Of(Kinds, "holders", "waiters x requests", Queued(static (t, _) => t.Ask(WaitQueueOperation.Holders))),
            .. Of(Kinds, "requests", "waiters of one page", Listed(WaitQueueOperation.Requests, 0L), rowsPerN: 1),
            .. Of(Leased, "lease", "locks x requests", Lease),
            .. Of(Leased, "renew", "leases x requests", WithLeases(WaitQueueOperation.Renew, LeaseMillis)),
            .. Of(Leased, "return", "leases x requests", WithLeases(WaitQueueOperation.Return)),
            Of(Election, "candidates", "candidates of one answer", Listed(WaitQueueOperation.Candidates), rowsPerN: 1),
            Of(Election, "transfer", "candidates that one request searches", Search(WaitQueueOperation.Transfer), rowsPerN: 1),
            Of(Election, "evict", "candidates that one request searches", Search(WaitQueueOperation.Evict), rowsPerN: 1),
            Of(PrimitiveKind.ReaderWriterLock, "share", "readers that one request admits", Share, rowsPerN: 1),
            Of(PrimitiveKind.Barrier, "arrive", "participants x arrivals", OpenBarrier, rowsPerN: 1),
            Of(
                PrimitiveKind.Barrier,
                "leave",
                "participants x requests",
                Arrived(static (t, arrival) => t.Command(BarrierOperation.Leave, arrival.Number))
            ),
            Of(PrimitiveKind.Barrier, "count", "participants x requests", Arrived(static (t, _) => t.Ask(BarrierOperation.Count))),
        ];

    private static List<Call> Enqueue(Trial t) => t.Prepare(i => Join(t.Client, t.Kind, t.Name, Key(i)));

    private static Action<Trial> Queued(Func<Trial, int, Call> request) =>
        t =>
        {
            Enqueue(t);
            t.MeasureEach(i => request(t, i));
        };

    private static Action<Trial> Listed(WaitQueueOperation operation, params object[] arguments) =>
        t =>
        {
            Enqueue(t);
            MeasurePage(t, () => t.Ask(operation, arguments));
        };

    /// <summary>Candidates have no index by name, so a request passes over those before the one that it names.</summary>
    private static Action<Trial> Search(WaitQueueOperation operation) =>
        t =>
        {
            Enqueue(t);
            t.Measure(t.N, () => t.Command(operation, Key(t.N - 1)));
        };

    private static void ReleaseInOrder(Trial t)
    {
        var joins = Enqueue(t);
        t.Prepare(t.N - 1, i => t.Client.Watch(t.Kind, t.Name, RowOf(joins[i + 1])));
        t.Measure(2 * t.N, () => Times(t.N - 1, i => t.Command(WaitQueueOperation.Leave, joins[i].Number)));
        Assert.Equal(1, t.Ask(WaitQueueOperation.Requests, 0L).Reader.Int32());
        t.Cluster.Until(() => t.Client.Events >= t.N - 1);
    }

    private static void CancelFromEnd(Trial t)
    {
        var joins = Enqueue(t);
        t.MeasureEach(i => t.Command(WaitQueueOperation.Leave, joins[^(i + 1)].Number));
    }

    private static List<Call> Acquire(Trial t) => t.Prepare(i => Join(t.Client, t.Kind, Key(i)));

    private static Call Lease(Trial t, int i, Call grant) =>
        t.Client.Command(t.Kind, Key(i), WaitQueueOperation.Lease, grant.Number, TokenOf(grant), LeaseMillis);

    private static void Lease(Trial t)
    {
        var grants = Acquire(t);
        t.MeasureEach(i => Lease(t, i, grants[i]));
    }

    private static Action<Trial> WithLeases(WaitQueueOperation operation, params object[] arguments) =>
        t =>
        {
            var grants = Acquire(t);
            t.Prepare(i => Lease(t, i, grants[i]));
            t.MeasureEach(i => t.Client.Command(t.Kind, Key(i), operation, TokenOf(grants[i]), arguments));
        };

    private static void Share(Trial t)
    {
        var writer = Join(t.Client, t.Kind, t.Name).Wait();
        t.Prepare(_ => t.Command(WaitQueueOperation.Join, 1, 1, true, true, ""));
        t.Measure(t.N, () => t.Command(WaitQueueOperation.Share, writer.Number));
        Assert.Equal(t.N + 1, t.Ask(WaitQueueOperation.Holders).Reader.Int32());
    }

    private static void OpenBarrier(Trial t)
    {
        t.MeasureEach(_ => t.Command(BarrierOperation.Arrive, t.N));
        Assert.Equal(0, t.Ask(BarrierOperation.Count).Reader.Int64());
    }

    private static Action<Trial> Arrived(Func<Trial, Call, Call> request) =>
        t =>
        {
            var arrivals = t.Prepare(_ => t.Command(BarrierOperation.Arrive, t.N + 1));
            t.MeasureEach(i => request(t, arrivals[i]));
        };
}
