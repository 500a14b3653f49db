using System.Text;
using Quorate.TestKit.Jute;

namespace Quorate.Interop.Tests.Kills;

/// <summary>What one member shows of the workers' nodes, read behind a sync.</summary>
internal sealed class Shown
{
    public Dictionary<string, (int Version, string Data)> Nodes { get; } = [];
    public HashSet<string> Log { get; } = [];
    public List<string> Ephemerals { get; } = [];

    /// <summary>Everything that lasts, with its stat: the same at every member at rest.</summary>
    public string Text { get; private set; } = "";

    public static Shown By(ServerProcess member)
    {
        var shown = new Shown();
        using var s = new RawSession(member.Port, 30000);
        _ = s.Must(Op.Sync, Op.JustPath("/"));
        var text = new StringBuilder();
        foreach (
            var n in new JuteReader(s.Must(Op.GetChildren, Op.PathWatch("/", false)).Body)
                .Strings()
                .Select(n => n!)
                .Where(n => n != "zookeeper")
                .Order(StringComparer.Ordinal)
        )
        {
            var reply = s.Call(Op.GetData, Op.PathWatch("/" + n, false));
            if (reply.Err == -101)
                continue; // an ephemeral that has just gone
            var j = new JuteReader(reply.Body);
            var (data, stat) = (j.Buffer() ?? [], j.Stat());
            shown.Nodes["/" + n] = (stat.Version, Encoding.UTF8.GetString(data));
            if (stat.EphemeralOwner != 0)
                shown.Ephemerals.Add("/" + n);
            else
                text.Append(n).Append(' ').Append(stat).Append(' ').Append(Convert.ToHexString(data)).Append('\n');
        }
        shown.Log.UnionWith(new JuteReader(s.Must(Op.GetChildren, Op.PathWatch("/log", false)).Body).Strings().Select(n => "/log/" + n));
        shown.Text = text.AppendJoin('\n', shown.Log.Order(StringComparer.Ordinal)).ToString();
        s.Close();
        return shown;
    }
}
