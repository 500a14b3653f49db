using System.Text;
using Quorate.Http.Responses;
using Quorate.Primitives.Tree;
using Quorate.ZooKeeper;

namespace Quorate.Http.Znodes;

/// <summary>One page of a znode's children. A child has a stat only if its own ACL lets the caller see it.</summary>
/// <param name="Total">The number of all children, whatever the query selects.</param>
/// <param name="Next">The name at which the next page begins, or null on the last page.</param>
internal sealed record ChildPage(List<(byte[] Name, TreeStat? Stat, long Owner)> Children, int Total, byte[]? Next)
{
    public static ChildPage Read(DataTree tree, int parent, ChildWindow window, int limit, byte[] identities)
    {
        var page = new ChildPage([], tree.ChildCount(parent), window.Names.Count > limit ? window.Names[limit] : window.Bound);
        var visible = new Dictionary<int, bool>();
        foreach (byte[] name in window.Names.Take(limit))
        {
            int child = tree.Find(window.Query.PathOf(name));
            int access = tree.Access(child);
            if (!visible.TryGetValue(access, out bool isVisible))
                visible[access] = isVisible = tree.Allows(access, TreePerms.Read | TreePerms.Admin, identities);
            page.Children.Add((name, isVisible ? tree.Stat(child) : null, tree.OwnerOf(child)));
        }
        return page;
    }

    public ChildPageJson ToJson() =>
        new(
            Total,
            [
                .. Children.Select(static child => new ChildJson(
                    Encoding.UTF8.GetString(child.Name),
                    child.Stat is null ? null : ZnodeView.TypeOf(child.Owner),
                    child.Stat?.DataLength,
                    child.Stat?.NumChildren
                )),
            ],
            Next is null ? null : PositionOf(Encoding.UTF8.GetString(Next))
        );

    /// <summary>A name can be longer than a URL, so the position is its shortest prefix that follows this page.</summary>
    private string PositionOf(string next) =>
        Children.Count == 0 ? next : next[..(next.AsSpan().CommonPrefixLength(Encoding.UTF8.GetString(Children[^1].Name)) + 1)];
}
