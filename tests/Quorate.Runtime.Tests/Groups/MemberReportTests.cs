using Quorate.Runtime.Health;

namespace Quorate.Runtime.Tests.Groups;

/// <summary>The encoding of what members report about their replicas.</summary>
public class MemberReportTests
{
    private static MemberReport Report(int voters) =>
        MemberReport.Of(
            [
                new ReplicaReport(
                    7,
                    42,
                    new ReplicaId(2),
                    true,
                    19,
                    new ClusterConfiguration(
                        Enumerable.Range(1, voters).Select(static id => new ConfiguredMember(new ReplicaId((byte)id), 42, true, "h:1"))
                    )
                ),
            ],
            [("presence", 3u)]
        );

    [Fact]
    public void A_report_survives_encoding_and_later_fields_are_ignored()
    {
        var read = MemberReport.Decode([.. Report(3).Bytes, 1, 2, 3], null)!;
        var replica = read.Find(7)!.Value;
        Assert.Equal(
            (42ul, new ReplicaId(2), true, 19L, 3),
            (replica.Directory, replica.Leader, replica.IsCurrent, replica.ConfigurationIndex, replica.Configuration.VoterCount)
        );
        Assert.Null(read.Find(8));
        Assert.Equal((true, false), (read.HasCaughtUp("presence", 3), read.HasCaughtUp("presence", 4)));
    }

    [Fact]
    public void A_truncated_report_is_refused()
    {
        byte[] bytes = Report(3).Bytes.ToArray();
        for (int length = 0; length < bytes.Length; length++)
            Assert.Null(MemberReport.Decode(bytes.AsSpan(0, length), null));
    }

    [Fact]
    public void A_configuration_with_too_many_voters_is_refused()
    {
        Assert.NotNull(MemberReport.Decode(Report(Limits.MaxVoters).Bytes, null));
        Assert.Null(MemberReport.Decode(Report(Limits.MaxVoters + 1).Bytes, null));
    }
}
