using System.Text;

namespace Quorate.Primitives.Tests.Tree;

/// <summary>What a direct client is answered (pbft.md §7.5): two equal answers of one number had no other one between them.</summary>
public sealed class DirectTests
{
    private static (string Answer, long ChangedBy) Ask(Driven t, string path)
    {
        var w = new ByteWriter();
        t.Tree.Answer(default, Encoding.UTF8.GetBytes(path), w);
        return (Convert.ToHexString(w.Written), t.Tree.ChangedBy(Encoding.UTF8.GetBytes(path)));
    }

    [Fact]
    public void A_node_that_came_and_went_leaves_another_number_behind()
    {
        var t = new Driven();
        t.Create("/a");
        foreach (string path in new[] { "/a/b", "/a/b/c", "/x" })
        {
            var before = Ask(t, path);
            t.Create("/other");
            t.Delete("/other");
            if (path[1] == 'a')
                Assert.Equal(before, Ask(t, path)); // what happens elsewhere is no change here
            string made = path == "/x" ? "/x" : "/a/b";
            t.Create(made);
            t.Delete(made);
            var after = Ask(t, path);
            Assert.Equal(before.Answer, after.Answer);
            Assert.True(after.ChangedBy > before.ChangedBy);
        }
    }

    [Fact]
    public void A_value_that_came_back_has_another_number()
    {
        var t = new Driven();
        t.Create("/a", data: "one");
        var before = Ask(t, "/a");
        t.Set("/a", data: "two");
        t.Set("/a", data: "one");
        Assert.True(Ask(t, "/a").ChangedBy > before.ChangedBy);
        Assert.Equal(0, Ask(t, "no path").ChangedBy);
    }

    /// <summary>A question past the order costs its sender nothing, and is answered at once: looked up name by name from below, this one would stop a member for an hour.</summary>
    [Fact]
    public void A_path_of_a_million_names_is_looked_up_once()
    {
        var t = new Driven();
        t.Create("/a");
        t.Create("/a/a");
        long near = Ask(t, "/a/a/b").ChangedBy;
        Assert.True(near > 0);
        var clock = System.Diagnostics.Stopwatch.StartNew();
        Assert.Equal(near, Ask(t, string.Concat(Enumerable.Repeat("/a", 1_000_000))).ChangedBy);
        Assert.True(clock.Elapsed < TimeSpan.FromMinutes(2), $"{clock.Elapsed}"); // even where others want the processor, too
    }

    [Fact]
    public void What_nobody_may_read_has_no_number()
    {
        var t = new Driven();
        t.Create("/a");
        Assert.Equal("SetAcl 0", t.SetAcl("/a", [new(2, "world", "anyone")])[..8]);
        Assert.Equal(0, Ask(t, "/a").ChangedBy);
    }
}
