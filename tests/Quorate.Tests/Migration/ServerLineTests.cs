using Quorate.Runtime.Bootstrap;
using Quorate.Runtime.Membership;

namespace Quorate.Tests.Migration;

public sealed class ServerLineTests
{
    private static ServerLine[] Lines(params long[] ids) => [.. ids.Select(id => new ServerLine(id, $"h{id}", 1, 2, false, ""))];

    private static ClusterConfiguration Formed(params long[] ids) => ServerAgreement.Describe(ClusterConfiguration.None, Lines(ids), 0x100);

    [Theory]
    [InlineData(" a:1:2 ", "a:1:2:participant")]
    [InlineData("zk_1:1:2:OBSERVER;3", "zk_1:1:2:observer;0.0.0.0:3")]
    [InlineData("[::1]:1:65535;[::]:3", "[::1]:1:65535:participant;[::]:3")]
    [InlineData("a:1:2|b:1:2:observer;c:3", "a:1:2:observer;c:3")]
    [InlineData("a:1:2:participant|b:1:2:observer", null)]
    [InlineData("a:1:65536", null)]
    [InlineData("a:0:2", null)]
    [InlineData("a:1:1", null)]
    [InlineData("a:1", null)]
    [InlineData("a:1:2:voter", null)]
    [InlineData("a\nb:1:2", null)]
    [InlineData("[::1:1:2", null)]
    [InlineData("a:1:2;x", null)]
    [InlineData("", null)]
    public void Lines_are_parsed_or_refused_with_a_reason(string value, string? shown)
    {
        Assert.Equal(shown is null ? null : "server.7=" + shown, ServerLine.Parse(7, value, out string reason)?.ToString());
        Assert.Equal(shown is null, reason.Length > 0);
    }

    [Fact]
    public void Member_ids_never_change_and_collisions_are_refused()
    {
        long[] ids = [0, 1, 254, 255, 509, 1001, 1002];
        Assert.Equal([254, 1, 254, 244, 236, 204, 205], ids.Select(id => (int)ServerLine.MemberIdOf(id).Value));
        var options = new QuorateOptions { Compatibility = { Servers = Lines(0, 254), ServerId = 0 } };
        Assert.Contains("both map to member id 254", EnsembleSettings.Apply(options, false), StringComparison.Ordinal);
        options.Compatibility.Servers = Lines(0, long.MinValue, long.MaxValue);
        Assert.Null(EnsembleSettings.Apply(options, true) ?? options.Check());
        Assert.Equal((254, "0.0.0.0:1"), (options.Id, options.Peer));
    }

    [Fact]
    public void The_longest_accepted_list_fits_into_a_bootstrap_record()
    {
        static ServerLine[] Servers(int extra) =>
            [
                .. Enumerable
                    .Range(1, 9)
                    .Select(id => new ServerLine(id, new string('h', 170 + (id == 1 ? extra : 0)), id, 10 + id, id > 3, "")),
            ];
        static string? Check(int extra) =>
            EnsembleSettings.Apply(new QuorateOptions { Compatibility = { Servers = Servers(extra), ServerId = 1 } }, false);
        int longest = Enumerable.Range(0, 200).Last(extra => Check(extra) is null);
        Assert.Contains("needs 1985 bytes", Check(longest + 1), StringComparison.Ordinal);
        var full = ServerAgreement.Describe(ClusterConfiguration.None, Servers(longest), 0);
        var record = new BootstrapRecord(1, full, "multi-paxos") { Import = ImportedState.Empty };
        Assert.InRange(record.Encode().Length, 1984, Quorate.Storage.IdentityFile.MaxBootstrapBytes);
        var added = new ReconfigPlan(new("server.10=h:1:2:observer", "", "", -1, 0), full, 0);
        Assert.Contains("limit is 1984", added.Refusal?.Reason, StringComparison.Ordinal);
    }

    [Fact]
    public void Only_the_root_stores_lines_and_only_visible_changes_raise_the_version()
    {
        var root = ClusterConfiguration.Decode(Formed(1, 509).Encode())!;
        Assert.Equal(Lines(1, 509), root.Members.Select(ServerLine.Of));
        Assert.Equal(1, new ClusterConfiguration(root.Members).Encode()[0]); // released clients decode the configurations of groups
        Assert.Equal(new(0x100, 1), root.With(root.Members[0] with { Directory = 5, Voter = false, Returning = true }).Version);
        Assert.Equal(new(0x100, 2), root.With(root.Members[0] with { Voter = false }).Version);
        Assert.Equal(0x501, ReconfigRequest.VersionOf(root, 7, nodeZxid: 0x500));
    }

    [Theory]
    [InlineData(8, "server.20=n:1:2", "", "", true)]
    [InlineData(9, "server.20=n:1:2", "", "", false)]
    [InlineData(9, "server.20=n:1:2:observer", "", "", true)]
    [InlineData(2, "", "", "server.1=h1:1:2,version=5", true)]
    [InlineData(2, "", "", "server.0=h0:1:2:participant;0.0.0.0:3\nserver.1=h1:1:2:participant;0.0.0.0:3\nversion=0", true)]
    [InlineData(2, "", "", "# a comment\r\n! another\r\nserver.0 = h0:1:2\rserver.1=h1:1:2\n\nversion = 5\n", true)]
    [InlineData(2, "", "", "0=h0:1:2,1=h1:1:2", false)]
    [InlineData(2, "", "", "# no server\nversion=5", false)]
    [InlineData(3, "4=n.example:1:2;3", "", "", true)]
    [InlineData(3, "x=n:1:2", "", "", false)]
    [InlineData(3, "", "", "server.1=h1:1:2", true)]
    [InlineData(3, "server.4=n:1:2", "3", "", true)]
    [InlineData(3, "server.4=h3:1:2", "3", "", true)]
    [InlineData(9, "server.20=n:1:2", "3", "", true)]
    [InlineData(3, "server.254=n:1:2", "", "", false)]
    [InlineData(3, "server.4=h1:1:2", "", "", false)]
    [InlineData(3, "server.1=n:1:2", "", "", false)]
    [InlineData(3, "server.1=0.0.0.0:1:2", "", "", true)]
    [InlineData(3, "", "77", "", true)]
    [InlineData(3, "", "x", "", false)]
    [InlineData(3, "", "", "", true)]
    [InlineData(1, "", "0", "", false)]
    public void A_plan_is_validated_and_gives_no_vote(int servers, string add, string remove, string all, bool valid)
    {
        var present = Formed([.. new long[] { 0, 1, 3, 5, 6, 7, 8, 9, 10 }.Take(servers)]);
        var plan = new ReconfigPlan(new(add, remove, all, 0x101, 0), present, 0);
        Assert.Equal(valid ? null : ReconfigOutcome.Invalid, plan.Refusal?.Outcome);
        Assert.True(plan.Next.VoterCount <= servers);
    }
}
