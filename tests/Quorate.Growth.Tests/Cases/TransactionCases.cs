using static Quorate.Growth.Tests.Cases.Data;
using static Quorate.Growth.Tests.Harness.GrowthCase;
using static Quorate.Growth.Tests.Harness.Trial;
using static Quorate.Wire.PrimitiveKind;

namespace Quorate.Growth.Tests.Cases;

/// <summary>The cases of transactions, and of the requests that wait for their locks.</summary>
internal static class TransactionCases
{
    public static IEnumerable<GrowthCase> All =>
        [
            Of(
                Transaction,
                "run",
                "parts of one request",
                static t => t.Measure(t.N, () => t.Command(TransactionOperation.Run, t.Each(Part))),
                rowsPerN: 1
            ),
            Of(
                Transaction,
                "run",
                "reservations x requests",
                Reserved(static (t, i, ticket) => t.Command(TransactionOperation.Run, 1, Part(i), ticket))
            ),
            Of(Transaction, "prepare", "locks x requests", static t => t.MeasureEach(i => Prepare(t, i, Part(i)))),
            Of(Transaction, "prepare", "parts of one request", static t => t.Measure(t.N, () => Prepare(t, 0, t.Each(Part))), rowsPerN: 2),
            Of(Transaction, "finish", "locks x requests", Prepared(TransactionOperation.Finish, true)),
            Of(Transaction, "renew", "locks x requests", Prepared(TransactionOperation.Renew, 1_000)),
            Of(Transaction, "begin", "deciders x requests", Begin),
            Of(Transaction, "decide", "decisions x requests", Decide),
            Of(Transaction, "settle", "decisions x requests", Decided(static (t, id) => t.Command(TransactionOperation.Settle, 1, id))),
            Of(Transaction, "ask", "decisions x requests", Decided(static (t, id) => t.Command(TransactionOperation.Ask, id))),
            Of(Transaction, "reserve", "reservations x requests", static t => t.MeasureEach(i => Reserve(t, i))),
            Of(
                Transaction,
                "release",
                "reservations x requests",
                Reserved(static (t, i, ticket) => t.Command(TransactionOperation.Release, 1, Part(i), ticket))
            ),
            new("locked row", "waiting reads x turns", static t => WaitForLock(t, clients: 1)),
            new("locked row", "waiting clients x turns", static t => WaitForLock(t, clients: t.N)),
            new("locked rows", "waiting reads x transactions that finish", FinishOneByOne) { Size = 100 },
            new("sessions end during a transaction", "sessions x pending rows", EndSessions) { Members = 3, StepRows = static n => n },
        ];

    public static object[] Part(int i) => [Map, "p", DataOperation.Change, Fields.Typed(NoFence, 1, Data.Set(Key(i)))];

    private static object[] Id(int i) => [1L, i + 1L];

    private static Call Prepare(Trial t, int i, params List<object[]> parts) =>
        t.Client.Command(Transaction, "p", TransactionOperation.Prepare, Id(i), false, parts);

    /// <summary>Prepares a transaction that the members do not abort while the case runs.</summary>
    private static Call LockRow(Trial t, int i)
    {
        Prepare(t, i, Part(i));
        return t.Client.Command(Transaction, "p", TransactionOperation.Renew, Id(i), TransactionLog.MaxRenewalMillis);
    }

    private static Call Finish(Trial t, int i) => t.Client.Command(Transaction, "p", TransactionOperation.Finish, Id(i), true);

    private static Action<Trial> Prepared(TransactionOperation operation, object argument) =>
        t =>
        {
            t.Prepare(i => LockRow(t, i));
            t.MeasureEach(i => t.Command(operation, Id(i), argument));
        };

    private static void Begin(Trial t)
    {
        var clients = t.TypedClients(t.N);
        t.MeasureEach(i => clients[i].Command(Transaction, TransactionLog.Name, TransactionOperation.Begin));
    }

    private static List<object[]> NewIds(Trial t)
    {
        long decider = t.Command(TransactionOperation.Begin).Reader.Int64();
        return t.Each(i => new object[] { decider, i + 1L });
    }

    private static Call Decide(Trial t, object[] id, int i) => t.Command(TransactionOperation.Decide, id, true, 0, 1, Part(i));

    private static void Decide(Trial t)
    {
        var ids = NewIds(t);
        t.MeasureEach(i => Decide(t, ids[i], i));
    }

    private static Action<Trial> Decided(Func<Trial, object[], Call> request) =>
        t =>
        {
            var ids = NewIds(t);
            t.Prepare(i => Decide(t, ids[i], i));
            t.MeasureEach(i => request(t, ids[i]));
        };

    private static Call Reserve(Trial t, int i) => t.Command(TransactionOperation.Reserve, 1, Part(i), 0L);

    private static Action<Trial> Reserved(Func<Trial, int, long, Call> request) =>
        t =>
        {
            var tickets = t.Prepare(i => Reserve(t, i));
            t.MeasureEach(i => request(t, i, tickets[i].Reader.Int64()));
        };

    private static void WaitForLock(Trial t, int clients)
    {
        var readers = t.TypedClients(clients);
        LockRow(t, 0).Wait();
        t.Measure(2 * t.N, () =>
        {
            var reads = t.Each(i => readers[i % clients].Ask(Map, "p", DataOperation.Get, NoFence, Key(0)));
            t.Each(i => Write(t, Data.Set(Key(i + 1))).Wait());
            Assert.DoesNotContain(reads, static read => read.IsAnswered);
            Finish(t, 0);
        });
    }

    private static void FinishOneByOne(Trial t)
    {
        var reader = t.TypedClients(1)[0];
        t.Prepare(i => LockRow(t, i));
        t.Measure(2 * t.N, () =>
        {
            t.Each(i => reader.Ask(Map, "p", DataOperation.Get, NoFence, Key(i)));
            t.Cluster.Settle();
            t.Each(i => Finish(t, i).Wait());
        });
    }

    private static void EndSessions(Trial t)
    {
        var clients = t.TypedClients(t.N);
        LockRow(t, 0).Wait();
        t.Measure(5 * t.N, () =>
        {
            Times(4, batch => Write(t, t.Each(i => Data.Set(Key(1 + batch * t.N + i)))));
            clients.ForEach(static client => client.Bye());
            t.Cluster.Until(() => !clients.Exists(static client => client.IsConnected));
        });
    }
}
