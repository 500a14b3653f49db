using System.Text;
using Quorate.Primitives.Tree;

namespace Quorate.Primitives.Tests.Tree;

/// <summary>Tests the lists of children that direct clients get (docs/reference/direct-client.md).</summary>
public sealed class ChildListTests
{
    private readonly TreeDriver _tree = new();

    [Theory, InlineData(20_000, 5), InlineData(16, 65_536)]
    public void A_list_is_refused_just_past_its_limits(int count, int nameLength)
    {
        _tree.Create("/p");
        for (int i = 0; i < count; i++)
            _tree.Create("/p/" + $"{i}".PadLeft(nameLength, '0'));
        Assert.Equal(TreeError.Ok, ErrorOf("/p"));
        _tree.Create("/p/x");
        Assert.Equal(ChildList.TooLong, ErrorOf("/p"));
    }

    [Fact]
    public void A_list_needs_permission_to_read_the_parent()
    {
        Assert.Equal(TreeError.NoNode, ErrorOf("/p"));
        _tree.Create("/p");
        _tree.SetAcl("/p", [new NaiveAcl(TreePerms.All, "ip", "127.0.0.1")]);
        Assert.Equal(TreeError.NoAuth, ErrorOf("/p"));
    }

    private int ErrorOf(string path)
    {
        var answer = new ByteWriter();
        _tree.Tree.ListChildren(default, Encoding.UTF8.GetBytes(path), answer);
        return new ByteReader(answer.Written).Int32();
    }
}
