using Quorate.Wire;

namespace Quorate.Primitives.Tests.RowStores;

/// <summary>Tests custom primitives, whose functions may differ between members (primitives.md §11).</summary>
public sealed class CustomPrimitiveTests
{
    private static PartitionStateMachine With(string kind, CustomFunction function) =>
        new(own: new Dictionary<string, CustomFunction> { [kind] = function });

    private static void Call(Partition partition, string name, Action<Answer> then, byte[]? request = null) =>
        partition.Send(
            1,
            PrimitiveKind.Own,
            name,
            (byte)CustomOperation.Ask,
            w =>
            {
                default(FenceMark).Write(w);
                w.Sized(request ?? [7]);
            },
            then
        );

    /// <summary>Creates a function that stores its build number under the requested key.</summary>
    private static CustomFunction Build(byte build) =>
        (request, rows) =>
        {
            rows.SetValue(request, [build]);
            return [build, .. request];
        };

    [Theory]
    [InlineData(CustomLog.FullDiskBytes - 1, true, true)]
    [InlineData(CustomLog.FullDiskBytes, true, false)]
    [InlineData(5_000, false, true)]
    [InlineData(5_001, false, false)]
    public void Without_capacity_a_function_may_not_add_data_or_fill_the_log(int bytes, bool isDiskFull, bool isApplied)
    {
        CustomFunction store = static (request, rows) =>
        {
            rows.SetValue([1], request);
            return [];
        };
        var partition = new Partition(With("shop", store), With("shop", store)) { Level = Since.CustomGrowthChecks };
        Call(partition, "shop/a", static a => Assert.Equal(AnswerCode.Done, a.Code), new byte[5_000]);
        partition.Send(
            1,
            PrimitiveKind.Own,
            "shop/a",
            CustomLog.AskWithoutGrowth,
            w =>
            {
                default(FenceMark).Write(w);
                w.Sized(new byte[bytes]);
                w.Bool(isDiskFull);
                w.Text("full");
            },
            a => Assert.Equal(isApplied ? AnswerCode.Done : AnswerCode.NoRoom, a.Code)
        );
        partition.Settle();
        Assert.True(partition.Leader.Store.TryGetRow(PrimitiveKind.Own, "shop/a"u8, [1], out var row));
        Assert.Equal(isApplied ? bytes : 5_000, row.Value.Length);
    }

    [Fact]
    public void Members_with_different_builds_have_the_same_rows()
    {
        var partition = new Partition(With("shop", Build(1)), With("shop", Build(2)));
        Call(partition, "shop/a", a => Assert.Equal([1, 7], a.Fields.Sized().ToArray()));
        partition.Settle(); // this compares both replicas after each entry
        partition.ChangeLeader();
        Call(partition, "shop/a", a => Assert.Equal([2, 7], a.Fields.Sized().ToArray()));
        partition.Settle();
        Assert.True(partition.Leader.Store.TryGetRow(PrimitiveKind.Own, "shop/a"u8, [7], out var row));
        Assert.Equal([2], row.Value.ToArray());
        Assert.False(partition.Leader.Store.TryGetRow(PrimitiveKind.Own, "shop/b"u8, [7], out _));
    }

    [Fact]
    public void An_unregistered_or_failing_function_changes_nothing_and_reports_why()
    {
        var partition = new Partition(With("shop", (_, rows) =>
            {
                rows.SetValue([1], [1]);
                throw new TimeoutException("no rate");
            }));
        int answers = 0;
        void ExpectRefusal(string name, string reason) =>
            Call(partition, name, a => answers += a.Reason.Contains(reason, StringComparison.Ordinal) ? 1 : 0);
        ExpectRefusal("bank/a", "no primitive \"bank\" is registered");
        ExpectRefusal("shop/a", "TimeoutException: no rate");
        partition.Settle();
        Assert.Equal(2, answers);
        Assert.False(partition.Leader.Store.TryGetRow(PrimitiveKind.Own, "shop/a"u8, [1], out _));
    }

    /// <summary>Every member would run its own build of the function, and their rows could differ.</summary>
    [Fact]
    public void Without_a_leader_no_custom_function_runs()
    {
        var partition = new Partition(With("shop", Build(1)), With("shop", Build(2))) { IsLeaderless = true };
        string reason = "";
        Call(partition, "shop/a", a => reason = a.Reason);
        partition.Settle();
        Assert.Contains("need a protocol with a leader", reason, StringComparison.Ordinal);
    }

    [Fact]
    public void A_function_that_continues_after_it_was_stopped_changes_nothing()
    {
        var partition = new Partition(With("shop", (_, rows) =>
            {
                for (int i = 0; i < 20_000; i++)
                {
                    try
                    {
                        rows.SetValue(BitConverter.GetBytes(i), [1]);
                    }
                    catch (FunctionException)
                    {
                        return [1]; // a user's code may catch everything
                    }
                }
                return [2];
            }));
        string reason = "";
        Call(partition, "shop/a", a => reason = a.Reason);
        partition.Settle();
        Assert.Contains("too many rows", reason, StringComparison.Ordinal);
    }
}
