using System.Text;
using Quorate.TestKit.Jute;

namespace Quorate.Interop.Tests.Kills;

/// <summary>The workers' nodes at one member, read after a sync.</summary>
internal sealed class TreeSnapshot
{
    public Dictionary<string, (int Version, string Data)> Nodes { get; } = [];
    public HashSet<string> Log { get; } = [];
    public List<string> Ephemerals { get; } = [];

    /// <summary>Gets all persistent nodes with their stats. The text is equal at all members of an idle cluster.</summary>
    public string Text { get; private set; } = "";

    public static TreeSnapshot Read(ServerProcess member)
    {
        var tree = new TreeSnapshot();
        using var s = new RawSession(member.Port, 30000);
        _ = s.CallOrThrow(Op.Sync, Op.JustPath("/"));
        var text = new StringBuilder();
        foreach (
            var n in new JuteReader(s.CallOrThrow(Op.GetChildren, Op.PathWatch("/", false)).Body)
                .Strings()
                .Select(n => n!)
                .Where(n => n != "zookeeper")
                .Order(StringComparer.Ordinal)
        )
        {
            var reply = s.Call(Op.GetData, Op.PathWatch("/" + n, false));
            if (reply.Err == -101)
                continue; // an ephemeral node that has just been deleted
            var j = new JuteReader(reply.Body);
            var (data, stat) = (j.Buffer() ?? [], j.Stat());
            tree.Nodes["/" + n] = (stat.Version, Encoding.UTF8.GetString(data));
            if (stat.EphemeralOwner != 0)
                tree.Ephemerals.Add("/" + n);
            else
                text.Append(n).Append(' ').Append(stat).Append(' ').Append(Convert.ToHexString(data)).Append('\n');
        }
        tree.Log.UnionWith(
            new JuteReader(s.CallOrThrow(Op.GetChildren, Op.PathWatch("/log", false)).Body).Strings().Select(n => "/log/" + n)
        );
        tree.Text = text.AppendJoin('\n', tree.Log.Order(StringComparer.Ordinal)).ToString();
        s.Close();
        return tree;
    }
}
