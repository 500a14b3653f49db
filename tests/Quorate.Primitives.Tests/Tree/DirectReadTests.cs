using System.Text;

namespace Quorate.Primitives.Tests.Tree;

/// <summary>
/// Tests the reads of a direct client (pbft.md §7.5). If two answers have the same change number, the node did not change between them.
/// </summary>
public sealed class DirectReadTests
{
    private static (string Answer, long ChangedBy) Read(TreeDriver t, string path)
    {
        var w = new ByteWriter();
        t.Tree.Answer(default, Encoding.UTF8.GetBytes(path), w);
        return (Convert.ToHexString(w.Written), t.Tree.ChangedBy(Encoding.UTF8.GetBytes(path)));
    }

    [Fact]
    public void Creating_and_deleting_a_node_raises_its_change_number()
    {
        var t = new TreeDriver();
        t.Create("/a");
        foreach (string path in new[] { "/a/b", "/a/b/c", "/x" })
        {
            var before = Read(t, path);
            t.Create("/other");
            t.Delete("/other");
            if (path[1] == 'a')
                Assert.Equal(before, Read(t, path)); // a change elsewhere has no effect
            string made = path == "/x" ? "/x" : "/a/b";
            t.Create(made);
            t.Delete(made);
            var after = Read(t, path);
            Assert.Equal(before.Answer, after.Answer);
            Assert.True(after.ChangedBy > before.ChangedBy);
        }
    }

    [Fact]
    public void A_value_that_is_restored_has_a_new_change_number()
    {
        var t = new TreeDriver();
        t.Create("/a", data: "one");
        var before = Read(t, "/a");
        t.Set("/a", data: "two");
        t.Set("/a", data: "one");
        Assert.True(Read(t, "/a").ChangedBy > before.ChangedBy);
        Assert.Equal(0, Read(t, "no path").ChangedBy);
    }

    /// <summary>
    /// An unordered read costs its sender nothing and is answered at once. A lookup of each ancestor in turn would block a member for an
    /// hour.
    /// </summary>
    [Fact]
    public void A_path_of_a_million_names_is_looked_up_once()
    {
        var t = new TreeDriver();
        t.Create("/a");
        t.Create("/a/a");
        long near = Read(t, "/a/a/b").ChangedBy;
        Assert.True(near > 0);
        var clock = System.Diagnostics.Stopwatch.StartNew();
        Assert.Equal(near, Read(t, string.Concat(Enumerable.Repeat("/a", 1_000_000))).ChangedBy);
        Assert.True(clock.Elapsed < TimeSpan.FromMinutes(2), $"{clock.Elapsed}"); // generous enough for a busy machine
    }

    [Fact]
    public void A_node_that_the_client_may_not_read_has_no_change_number()
    {
        var t = new TreeDriver();
        t.Create("/a");
        Assert.Equal("SetAcl 0", t.SetAcl("/a", [new(2, "world", "anyone")])[..8]);
        Assert.Equal(0, Read(t, "/a").ChangedBy);
    }
}
