using System.Globalization;
using System.Text.Json;
using System.Text.RegularExpressions;
using Quorate.TestKit.Jute;

namespace Quorate.Interop.Tests.BadInput;

/// <summary>
/// Checks storage.md §2.4 with real processes and a corrupted file. The only member that could repair the damage is gone, so the cluster
/// has no leader until an operator accepts the loss.
/// </summary>
public sealed class AcceptedLossTests
{
    private const int Early = 60,
        Damaged = 100,
        All = 120;

    [Fact]
    public void A_cluster_without_an_intact_copy_of_an_entry_waits_for_an_operator()
    {
        using var e = ProcessCluster.Start(3);
        var marked = e.Leader();
        var (absent, gone) = (e.Members.First(m => m != marked), e.Members.Last(m => m != marked));
        using (var s = new RawSession(marked.Port, 30000))
        {
            for (var i = 0; i < Early; i++)
                DataDirectoryTests.Write(s, "/n" + i, Text(i));
            absent.Kill();
            for (var i = Early; i < All; i++)
                DataDirectoryTests.Write(s, "/n" + i, Text(i));
        }
        Thread.Sleep(400); // the journal writes an empty batch after the last one (storage.md §1.6)
        gone.Kill();
        marked.Kill();
        var at = DataDirectoryTests.Find(marked.Data, Text(Damaged)).Single();
        DataDirectoryTests.FlipBit(at.File, at.Offset + 3);
        marked.Start();
        absent.Start();

        var index = WaitForDamage(marked);
        Assert.Matches(
            new Regex($@"entries {index} to {index} .* are damaged in batch \d+ \(file .*{Path.GetFileName(at.File)}, offset \d+\)"),
            marked.Process.Error + marked.Process.Output
        );
        Assert.True(marked.Role().Length == 0 && absent.Role().Length == 0, "A member serves without acknowledged entries.\n" + e.Output());
        AssertRefused("the damaged indexes are " + index.ToString(CultureInfo.InvariantCulture), marked, index + 1);
        AssertRefused("nothing is damaged at this member", absent, index);
        Assert.Equal(index, WaitForDamage(marked));

        var (code, output, error) = Accept(marked, index);
        Assert.True(code == 0, output + error + e.Output());
        marked.WaitUntilServing();
        absent.WaitUntilServing();
        AssertHasFirstNodes(absent, Damaged);
        using (var s = new RawSession(marked.Port))
            DataDirectoryTests.Write(s, "/after", "x");
        // A member that returns with the abandoned entries discards them.
        gone.Start();
        gone.WaitUntilServing();
        AssertHasFirstNodes(gone, Damaged);
    }

    private static string Text(int i) => "needle-" + i.ToString("000", CultureInfo.InvariantCulture) + "-" + new string('n', 300);

    private static ProcessResult Accept(ClusterMember m, long index) =>
        TestedCommand.Run("members", "accept-loss", "--http", m.HttpAddress, "--indexes", index.ToString(CultureInfo.InvariantCulture));

    private static void AssertRefused(string reason, ClusterMember m, long index)
    {
        var (code, output, error) = Accept(m, index);
        Assert.True(
            code == 1 && error.Contains(reason, StringComparison.Ordinal),
            $"exit code {code}, and not '{reason}': {output}{error}"
        );
    }

    /// <summary>Waits until the member's status reports damage, and returns the highest damaged index.</summary>
    private static long WaitForDamage(ClusterMember m)
    {
        ProcessResult status = default;
        Wait.Until(
            () =>
                (status = TestedCommand.Run("status", "--json", "--http", m.HttpAddress)).Code == 1
                && status.Output.StartsWith('{')
                && Field("damaged") == 1,
            $"member {m.Id} reports damage",
            details: () => status + m.Output()
        );
        return Field("damagedHighest");

        long Field(string name) => JsonElement.Parse(status.Output).GetProperty(name).GetInt64();
    }

    /// <summary>Asserts that the member has the nodes before the loss, and none after it.</summary>
    private static void AssertHasFirstNodes(ClusterMember m, int count)
    {
        using var s = new RawSession(m.Port);
        _ = s.CallOrThrow(Op.Sync, Op.JustPath("/"));
        for (var i = 0; i < All; i++)
            Assert.Equal(i < count, s.Call(Op.Exists, Op.PathWatch("/n" + i, false)).Err == 0);
    }
}
