using static Quorate.Growth.Tests.Cases.Data;
using static Quorate.Growth.Tests.Harness.GrowthCase;
using static Quorate.Growth.Tests.Harness.Trial;
using static Quorate.Wire.PrimitiveKind;

namespace Quorate.Growth.Tests.Cases;

/// <summary>The cases of keyed data, histories, lists, exports and custom primitives.</summary>
internal static class DataCases
{
    private const long DayMillis = 24 * 60 * 60 * 1000;

    public static PrimitiveKind[] Kinds { get; } =
    [Map, Variable, Counter, IdGenerator, PrimitiveKind.Set, Multimap, Tree, CounterMap, Countdown, Topic, Log];

    public static IEnumerable<GrowthCase> All =>
        [
            .. Of(Kinds, "change", "rows x requests", Filled(static (t, i) => Write(t, Data.Set(Key(i))))),
            Of(Map, "change", "rows x changes of one request", ChangeInBatch, rowsPerN: 1),
            Of(Map, "change", "rows x ranges of one request", RemoveRanges, rowsPerN: 1),
            Of(Map, "change", "rows of one range", RemoveRange, rowsPerN: 1),
            .. Of([.. Kinds, WorkQueue, Queue, List], "mark", "fences x requests", MarkFences),
            .. Of(Kinds, "get", "rows x requests", Filled(static (t, i) => t.Ask(DataOperation.Get, NoFence, Key(i)))),
            .. Of(Kinds, "read", "rows x pages", Filled(ReadOneRow)),
            .. Of(Kinds, "count", "rows x ranges", Filled(CountOneRow)),
            Of(Map, "family", "rows x requests", Filled(static (t, _) => t.Ask(DataOperation.Family, NoFence))),
            Of(Map, "browse", "rows x pages", Filled(static (t, i) => t.Ask(DataOperation.Browse, NoFence, Key(i), "", "", 1, 4096, 8))),
            Of(Map, "setbounded", "entries x evictions", SetBounded),
            Of(Map, "taketokens", "buckets x requests", TakeTokens),
            Of(Map, "enablehistory", "recorded changes that a lower limit removes", LowerHistoryLimit, rowsPerN: 4),
            Of(Map, "purgehistory", "keys x requests", Recorded(PurgeKey)),
            Of(Map, "readhistory", "keys x requests", Recorded(ReadHistory)),
            Of(Countdown, "signal", "countdowns x requests", Named(CountdownOperation.Signal, NoFence, 5L)),
            Of(Countdown, "reset", "countdowns x requests", Named(CountdownOperation.Reset, NoFence, 5L)),
            .. Of([Topic, Log], "append", "records x requests", static t =>
                t.MeasureEach(_ => t.Command(RecordOperation.Append, NoFence, Value))
            ),
            .. Lists,
            .. Of([.. ExportEntry.Kinds], "load", "entries of one request", static t => MeasureLoad(t), rowsPerN: 3),
            .. Of([.. ExportEntry.Kinds], "export", "entries of one page", Export, rowsPerN: 1),
            Of(Own, "ask", "rows x requests", static t => t.MeasureEach(i => t.Command(CustomOperation.Ask, NoFence, Key(i)))),
            Of(Own, "clear", "rows", ClearCustom, rowsPerN: 1),
            Of(Session, "confirm", "responses of one request", Confirm, rowsPerN: 1),
        ];

    private static IEnumerable<GrowthCase> Lists =>
        [
            Of(List, "add", "items x requests", Loaded(static (t, _) => t.Command(ListOperation.Add, NoFence, Value))),
            Of(List, "insert", "items x requests", Loaded(static (t, i) => t.Command(ListOperation.Insert, NoFence, (long)i, Value))),
            Of(List, "set", "items x requests", Loaded(static (t, i) => t.Command(ListOperation.Set, NoFence, (long)i, Value))),
            Of(List, "remove", "items x requests", Loaded(static (t, i) => t.Command(ListOperation.Remove, NoFence, (t.N - i) / 2L))),
            Of(List, "clear", "items x requests", Loaded(static (t, _) => t.Command(ListOperation.Clear, NoFence)), rowsPerN: 1),
            Of(List, "count", "items x requests", Loaded(static (t, _) => t.Ask(ListOperation.Count, NoFence))),
            Of(List, "read", "items x pages", Loaded(static (t, i) => t.Ask(ListOperation.Read, NoFence, (long)i, 1))),
        ];

    private static Action<Trial> Filled(Func<Trial, int, Call> request) => After(static t => Fill(t).Wait(), request);

    private static Action<Trial> Loaded(Func<Trial, int, Call> request) => After(static t => Load(t).Wait(), request);

    private static Action<Trial> Recorded(Func<Trial, int, Call> request) => After(RecordTwoChangesPerKey, request);

    private static Action<Trial> After(Action<Trial> prepare, Func<Trial, int, Call> request) =>
        t =>
        {
            prepare(t);
            t.MeasureEach(i => request(t, i));
        };

    private static Action<Trial> Named(Enum operation, params object[] arguments) =>
        t => t.MeasureEach(i => t.Client.Command(t.Kind, Key(i), operation, arguments));

    private static Call ReadOneRow(Trial t, int i) =>
        t.Ask(DataOperation.Read, NoFence, Key(i), "", false, true, 1).Then(static page => Assert.Equal(1, page.Reader.Int32()));

    private static Call CountOneRow(Trial t, int i) =>
        t.Ask(DataOperation.Count, NoFence, Key(i), Key(i + 1)).Then(static count => Assert.Equal(1, count.Reader.Int64()));

    private static void ChangeInBatch(Trial t)
    {
        Fill(t).Wait();
        t.Measure(t.N, () => Fill(t));
    }

    private static void RemoveRanges(Trial t)
    {
        Fill(t).Wait();
        t.Measure(t.N, () =>
            Write(t, t.Each(static i => Change(DataAction.RemoveRange, Key(i), [.. Key(i + 1).Select(static c => (byte)c)])))
        );
        Assert.Equal(0, Count(t));
    }

    private static void RemoveRange(Trial t)
    {
        Fill(t).Wait();
        MeasureRemoval(t, () => Write(t, Change(DataAction.RemoveRange, "", [])));
    }

    private static void SetBounded(Trial t)
    {
        t.Prepare(Set);
        t.MeasureEach(i => Set(t.N + i));
        Assert.InRange(Count(t), t.N / 16, t.N);

        Call Set(int i) => t.Command(DataOperation.SetBounded, NoFence, 1, Change(DataAction.Set, Key(i), new byte[100]), 100L * t.N);
    }

    private static void TakeTokens(Trial t)
    {
        object[] bucket = [10, 1, TimeSpan.TicksPerSecond];
        object[] request = [1L, 0, 0, 0];
        var calls = t.MeasureEach(i => t.Command(DataOperation.TakeTokens, NoFence, 1, Data.Set(Key(i)), bucket, 1L, request));
        Assert.All(calls, static call => Assert.Equal(1, call.Reader.Int64()));
    }

    private static void RecordTwoChangesPerKey(Trial t)
    {
        t.Command(HistoryOperation.EnableHistory, NoFence, 10, DayMillis, "").Wait();
        t.Prepare(2 * t.N, i => Write(t, Change(DataAction.Set, Key(i / 2), BitConverter.GetBytes((long)i))));
    }

    private static void LowerHistoryLimit(Trial t)
    {
        RecordTwoChangesPerKey(t);
        long removed = 0;
        t.Measure(t.N, () => Lower([]));
        Assert.Equal(t.N, removed);

        void Lower(byte[] cursor)
        {
            var answer = t.Command(HistoryOperation.EnableHistory, NoFence, 1, DayMillis, cursor).Reader;
            removed += answer.Int64();
            if (answer.Sized() is { IsEmpty: false } next)
                Lower(next.ToArray());
        }
    }

    private static Call PurgeKey(Trial t, int i) =>
        t.Command(HistoryOperation.PurgeHistory, NoFence, PurgeScope.Key, Key(i), "").Then(static c => Assert.Equal(2, c.Reader.Int64()));

    private static Call ReadHistory(Trial t, int i) => t.Ask(HistoryOperation.ReadHistory, NoFence, true, Key(i), 10, "", 0L);

    private static Call Load(Trial t) =>
        t.Command(ExportOperation.Load, 0L, t.Each(static i => new object[] { Key(i), 0, Value, "", 0L, 0L, 0, false, false }));

    private static void MeasureLoad(Trial t)
    {
        Load(t).Wait();
        t.Measure(t.N, () => Load(t));
    }

    private static void Export(Trial t)
    {
        Load(t).Wait();
        t.Measure(t.N, () => Assert.Equal(t.N, BitConverter.ToInt32(t.Ask(ExportOperation.Export, "", t.N).Body, sizeof(long))));
    }

    private static void ClearCustom(Trial t)
    {
        Load(t).Wait();
        MeasureRemoval(t, () => t.Command(CustomOperation.Clear, NoFence));
    }

    private static void Confirm(Trial t)
    {
        t.Prepare(i => t.Client.Command(Map, t.Name, DataOperation.Change, NoFence, 1, Data.Set(Key(i))));
        t.Measure(t.N, () => t.Client.Confirm());
    }
}
