namespace Quorate.Runtime.Tests;

/// <summary>Tests what every protocol that replicates the tree must provide besides agreement.</summary>
public sealed class GroupProtocolTests
{
    public static TheoryData<string> Names => [.. GroupProtocol.Names];

    [Theory]
    [MemberData(nameof(Names))]
    public void Every_core_reports_its_own_metrics(string name) =>
        Assert.IsType<ICoreMetricsSource>(GroupProtocol.Find(name, new AgreementOptions())!.MakeCore(), exactMatch: false);
}
