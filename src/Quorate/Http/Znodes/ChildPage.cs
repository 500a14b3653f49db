using System.Text;
using System.Text.Json;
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

    public void Write(Utf8JsonWriter json)
    {
        json.WriteNumber("total", Total);
        json.WriteStartArray("children");
        foreach (var child in Children)
        {
            json.WriteStartObject();
            json.WriteString("name", child.Name);
            if (child.Stat is { } stat)
            {
                json.WriteString("type", ZnodeView.TypeOf(child.Owner));
                json.WriteNumber("dataLength", stat.DataLength);
                json.WriteNumber("numChildren", stat.NumChildren);
            }
            json.WriteEndObject();
        }
        json.WriteEndArray();
        if (Next is null)
            return;
        // A name can be longer than a URL, so the position is its shortest prefix that follows this page.
        string next = Encoding.UTF8.GetString(Next);
        json.WriteString(
            "next",
            Children.Count == 0 ? next : next[..(next.AsSpan().CommonPrefixLength(Encoding.UTF8.GetString(Children[^1].Name)) + 1)]
        );
    }
}
