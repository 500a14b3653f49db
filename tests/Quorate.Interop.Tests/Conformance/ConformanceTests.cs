namespace Quorate.Interop.Tests.Conformance;

/// <summary>
/// Checks each row of zookeeper.md §7 on Quorate and on ZooKeeper 3.8.0. Their responses may differ only as <see
/// cref="ExpectedDifferences"/> lists.
/// </summary>
[Collection(Exclusive.Name), Trait("Category", "Exclusive")]
public sealed class ConformanceTests(RowRunners runners) : IClassFixture<RowRunners>
{
    public static TheoryData<string> Ids => [.. Rows.All.Select(r => r.ToString())];

    [Theory]
    [MemberData(nameof(Ids))]
    public void Row_holds_on_Quorate(string row) => Holds(runners.Quorate, row);

    [NeedsTheory(Needs.ZooKeeper)]
    [MemberData(nameof(Ids))]
    public void Row_holds_on_ZooKeeper(string row) => Holds(runners.ZooKeeper, row);

    [NeedsTheory(Needs.ZooKeeper)]
    [MemberData(nameof(Ids))]
    public void Both_servers_respond_alike(string row)
    {
        var r = Rows.Of(row.Split(' ')[0]);
        var (z, q) = (runners.ZooKeeper.Of(r), runners.Quorate.Of(r));
        var wrong = Transcript.Compare(r.Id, z, q);
        Assert.True(wrong.Count == 0, string.Join('\n', wrong) + "\n--- ZooKeeper\n" + z + "\n--- Quorate\n" + q);
    }

    [Fact]
    public void Every_expected_difference_names_a_row() =>
        Assert.All(ExpectedDifferences.All, d => Assert.Contains(Rows.All, r => r.Id == d.Row));

    private static void Holds(RowRunner runner, string row)
    {
        var t = runner.Of(Rows.Of(row.Split(' ')[0]));
        Assert.True(t.Failures.Count == 0, string.Join('\n', t.Failures) + "\n--- transcript\n" + t);
    }
}
