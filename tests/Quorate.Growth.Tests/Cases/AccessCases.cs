using Quorate.ZooKeeper;
using static Quorate.Growth.Tests.Cases.Nodes;
using static Quorate.Growth.Tests.Harness.Trial;

namespace Quorate.Growth.Tests.Cases;

/// <summary>The cases of ZooKeeper's access lists. Only the client's last identity matches, and only the last entry.</summary>
internal static class AccessCases
{
    private const int Few = 8;

    public static IEnumerable<GrowthCase> All =>
        [
            Of("entries x parts of a multiRead", static t => Check(t, OpCode.MultiRead, entries: t.N, identities: 1, parts: t.N)),
            Of("entries x parts of a multi", static t => Check(t, OpCode.Multi, entries: t.N, identities: 1, parts: t.N)),
            Of("identities x parts of a multiRead", static t => Check(t, OpCode.MultiRead, entries: Few, identities: t.N, parts: t.N)),
            Of("identities x parts of a multi", static t => Check(t, OpCode.Multi, entries: Few, identities: t.N, parts: t.N)),
            Of("entries x identities", static t => Check(t, OpCode.MultiRead, entries: t.N, identities: t.N, parts: 1)),
            Of("entries of one create", static t => Create(t, nodes: 1)),
        ];

    public static void Check(Trial t, int op, int entries, int identities, int parts)
    {
        t.Prepare(identities, i => t.ZooKeeper.Request(OpCode.Auth, 0, "digest", Login(i)));
        CreateParent(
            t,
            [.. Times(entries - 1, static i => Entry("digest", $"other{i}:x")), Entry("digest", PasswordDigest.Of(Login(identities - 1)))]
        );
        var (partOp, last) = op == OpCode.Multi ? (OpCode.Check, AnyVersion) : (OpCode.GetData, (object)false);
        t.Measure(entries + identities + parts, () => t.ZooKeeper.Multi(op, partOp, Times(parts, _ => new[] { Parent, last })));
    }

    public static void Create(Trial t, int nodes)
    {
        CreateParent(t);
        var creates = Times(nodes, node => Node(Child(node), acl: t.Each(i => Entry("ip", $"10.{node + 1}.{i / 256}.{i % 256}"))));
        t.Measure(nodes * t.N, () => t.ZooKeeper.Multi(OpCode.Multi, OpCode.Create, creates));
    }

    private static GrowthCase Of(string sizes, Action<Trial> run) => new("access list", sizes, run) { StepRows = static n => n };

    private static string Login(int i) => Key(i) + ":password";
}
