using Quorate.TestKit.Jute;

namespace Quorate.Interop.Tests.Conformance;

/// <summary>Rows 122 to 124: quotas on servers that enforce them. Row 135b: /zookeeper/config of three servers.</summary>
internal static partial class Rows
{
    /// <summary>Creates the same nodes as zkCli's setquota, in the same order.</summary>
    private static void SetQuota(RowClient a, string path, string limits)
    {
        var home = "/zookeeper/quota" + path;
        a.Create(home).Err(0);
        a.Create(home + "/zookeeper_limits", 0, limits).Err(0);
        a.Create(home + "/zookeeper_stats", 0, "count=0,bytes=0").Err(0);
    }

    private static void DropQuota(RowClient a, string path)
    {
        foreach (var node in new[] { "/zookeeper_limits", "/zookeeper_stats", "" })
            a.Delete("/zookeeper/quota" + path + node);
    }

    private static Row[] Quotas => [Shared("122", "hard limits refuse, soft ones do not", s =>
            {
                var a = s.Session();
                a.Create(s.P("old"), 0, "xx").Err(0);
                SetQuota(a, s.Root, "count=1,bytes=-1=;byteHardLimit=6;countHardLimit=3");
                a.Create(s.P("n"), 0, "12345").Err(-125);
                a.Create(s.P("n"), 0, "1234").Err(0);
                a.Create(s.P("m")).Err(-125);
                a.SetData(s.P("n"), "12345", 9).Err(-125);
                a.SetData(s.P("n"), "123", 9).Err(-103);
                a.Multi(C(s.P("m"))).Err(0).Has("0.code", -125);
                a.SetData("/zookeeper/quota" + s.Root + "/zookeeper_limits", "count=1,bytes=1").Err(0);
                a.Create(s.P("m"), 0, "123456").Err(0);
                DropQuota(a, s.Root);
            }), Shared("123", "zookeeper_stats is correct and changes without an event", s =>
            {
                var a = s.Session();
                var stats = "/zookeeper/quota" + s.Root + "/zookeeper_stats";
                a.Create(s.P("old"), 0, "xx").Err(0);
                SetQuota(a, s.Root, "count=9,bytes=99");
                a.GetData(stats, true).Err(0).Has("data", "'count=2,bytes=2'").Version(0);
                a.Create(s.P("old/e"), 1, "abc").Err(0);
                a.SetData(s.P("old"), "y").Err(0);
                a.GetData(stats).Err(0).Has("data", "'count=3,bytes=4'").Version(0).Events();
                a.Delete(s.P("old/e")).Err(0);
                a.GetData(stats).Err(0).Has("data", "'count=2,bytes=1'").Events();
                DropQuota(a, s.Root);
            }), Shared("124", "without zookeeper_limits", s =>
            {
                var a = s.Session();
                var stats = "/zookeeper/quota" + s.Root + "/zookeeper_stats";
                SetQuota(a, s.Root, "countHardLimit=1");
                a.Create(s.P("n")).Err(-125);
                a.Delete("/zookeeper/quota" + s.Root + "/zookeeper_limits").Err(0);
                a.Create(s.P("n")).Err(0);
                a.GetData(stats).Err(0).Has("data", "'count=2,bytes=0'");
                DropQuota(a, s.Root);
            }), Quorum("135b", "/zookeeper/config of three", s =>
            {
                var r = new JuteReader(s.Admin.CallOrThrow(Op.GetData, Op.PathWatch("/zookeeper/config", false)).Body);
                var lines = (r.String() ?? "").Split('\n');
                s.Is("version of its Stat", r.Stat().Version, -1);
                s.Is("servers", lines.Count(l => l.Contains(":participant", StringComparison.Ordinal)), 3);
                s.Is("version", lines[^1], "version=0");
                var reached = s.Ensemble.Members.Count(m => lines.Any(l => l.EndsWith(';' + m.Address, StringComparison.Ordinal)));
                s.Is("client addresses", reached, 3);
            })];
}
