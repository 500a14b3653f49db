using System.Text;
using Quorate.Primitives.Tree;

namespace Quorate.Primitives.Tests.Tree;

/// <summary>
/// Checks that ending a session in slices of any size has the same events, remaining nodes and digest as ending it in one step.
/// </summary>
public sealed class SlicedEndTests
{
    private const int Nodes = 100;

    private static TreeDriver Owning()
    {
        var driver = new TreeDriver();
        for (int p = 0; p < 3; p++)
            driver.Create("/p" + p);
        for (int i = 0; i < Nodes; i++)
            driver.Create($"/p{i % 3}/e{i}", 1);
        driver.Create("/p0/stays");
        driver.Log.Events.Clear();
        return driver;
    }

    private static ApplyContext At(TreeDriver driver) => new(driver.Zxid + 1, driver.Zxid + 1, driver.Time, TreeDriver.Session, false);

    [Theory]
    [InlineData(1, 2 * Nodes)] // each node is sorted, and then deleted
    [InlineData(7, 29)]
    [InlineData(2 * Nodes, 1)]
    [InlineData(2 * Nodes + 1, 1)]
    public void A_session_ends_the_same_way_in_slices_of_any_size(int slice, int turns)
    {
        var (whole, sliced) = (Owning(), Owning());
        whole.End();
        var context = At(sliced);
        int took = 1;
        while (!sliced.Tree.ApplySessionEnd(context, TreeDriver.Session, sliced.Log, slice))
            took++;
        Assert.Equal(turns, took);
        sliced.Tree.ReleasePending(context.Index);
        Assert.Equal(0, sliced.Tree.PendingCount);
        Assert.Equal(0, sliced.Tree.EphemeralCount);
        Assert.Equal(whole.Events(), sliced.Events());
        Assert.Equal(whole.Tree.Digest, sliced.Tree.Digest);
    }

    [Fact]
    public void A_request_that_is_prepared_after_an_end_finds_the_nodes_deleted()
    {
        var driver = Owning();
        var context = At(driver);
        Assert.True(driver.Tree.TryPrepareSessionEnd(context.Index, TreeDriver.Session, Limits.TurnWork));
        Assert.Empty(driver.Log.Events);
        var transaction = new ByteWriter();
        byte[] request = TreeText.Encode(new NaiveOp(TreeOp.Delete, "/p1/e1"), driver.Ids);
        driver.Tree.Prepare(new PrepareContext(context.Index + 1, 5, driver.Time, 1 << 20), request, transaction);
        while (!driver.Tree.ApplySessionEnd(context, TreeDriver.Session, driver.Log, 9))
            Assert.NotEqual(0, driver.Tree.EphemeralCount);
        var result = new ByteWriter();
        var next = new ApplyContext(context.Index + 1, context.Index + 1, driver.Time, 5, true);
        driver.Tree.Apply(next, transaction.Written, driver.Log, result);
        Assert.Equal("Delete -101", TreeText.ResultText(result.Written));
        Assert.NotEqual(0, driver.Tree.Find(Encoding.UTF8.GetBytes("/p0/stays")));
    }

    [Fact]
    public void An_end_that_is_too_large_to_prepare_leaves_nothing_pending()
    {
        var driver = Owning();
        Assert.False(driver.Tree.TryPrepareSessionEnd(driver.Zxid + 1, TreeDriver.Session, Nodes * Work.Lookup));
        Assert.Equal(0, driver.Tree.PendingCount);
        driver.End();
        Assert.Equal(0, driver.Tree.EphemeralCount);
    }
}
