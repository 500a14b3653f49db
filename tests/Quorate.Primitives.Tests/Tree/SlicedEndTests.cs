using System.Text;
using Quorate.Primitives.Tree;

namespace Quorate.Primitives.Tests.Tree;

/// <summary>
/// The end of a session comes to the same in slices of any size as in one step: events, their order, what is left, the digest.
/// </summary>
public sealed class SlicedEndTests
{
    private const int Nodes = 100;

    private static Driven Owning()
    {
        var driven = new Driven();
        for (int p = 0; p < 3; p++)
            driven.Create("/p" + p);
        for (int i = 0; i < Nodes; i++)
            driven.Create($"/p{i % 3}/e{i}", 1);
        driven.Create("/p0/stays");
        driven.Log.Events.Clear();
        return driven;
    }

    private static ApplyContext At(Driven driven) => new(driven.Zxid + 1, driven.Zxid + 1, driven.Time, Driven.Session, false);

    [Theory]
    [InlineData(1, Nodes)]
    [InlineData(7, 15)]
    [InlineData(Nodes, 1)]
    [InlineData(Nodes + 1, 1)]
    public void A_session_ends_alike_in_slices_of_any_size(int slice, int turns)
    {
        var (whole, sliced) = (Owning(), Owning());
        whole.End();
        var context = At(sliced);
        int took = 1;
        while (!sliced.Tree.PrepareSessionEnd(context.Index, Driven.Session, slice))
            took++;
        Assert.Equal(turns, took);
        took = 1;
        while (!sliced.Tree.ApplySessionEnd(context, Driven.Session, sliced.Log, slice))
            took++;
        Assert.Equal(turns, took);
        sliced.Tree.ReleasePending(context.Index);
        Assert.Equal(0, sliced.Tree.PendingCount);
        Assert.Equal(0, sliced.Tree.EphemeralCount);
        Assert.Equal(whole.Events(), sliced.Events());
        Assert.Equal(whole.Tree.Digest, sliced.Tree.Digest);
    }

    [Fact]
    public void What_is_prepared_behind_a_sliced_end_finds_the_nodes_gone()
    {
        var driven = Owning();
        var context = At(driven);
        while (!driven.Tree.PrepareSessionEnd(context.Index, Driven.Session, 9))
            Assert.Empty(driven.Log.Events);
        var transaction = new ByteWriter();
        byte[] request = Bench.Encode(new NaiveOp(TreeOp.Delete, "/p1/e1"), driven.Ids);
        driven.Tree.Prepare(new PrepareContext(context.Index + 1, 5, driven.Time, 1 << 20), request, transaction);
        while (!driven.Tree.ApplySessionEnd(context, Driven.Session, driven.Log, 9))
            Assert.NotEqual(0, driven.Tree.EphemeralCount);
        var result = new ByteWriter();
        var next = new ApplyContext(context.Index + 1, context.Index + 1, driven.Time, 5, true);
        driven.Tree.Apply(next, transaction.Written, driven.Log, result);
        Assert.Equal("Delete -101", Bench.ResultText(result.Written));
        Assert.NotEqual(0, driven.Tree.Find(Encoding.UTF8.GetBytes("/p0/stays")));
    }

    [Fact]
    public void A_leadership_that_ends_within_a_slice_leaves_nothing_pending()
    {
        var driven = Owning();
        Assert.False(driven.Tree.PrepareSessionEnd(driven.Zxid + 1, Driven.Session, 9));
        driven.Tree.ResetPending();
        Assert.Equal(0, driven.Tree.PendingCount);
        driven.End();
        Assert.Equal(0, driven.Tree.EphemeralCount);
    }
}
