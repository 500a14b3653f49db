namespace Quorate.Runtime.Tests;

/// <summary>What every protocol that keeps the tree owes its users beside agreement.</summary>
public sealed class GroupProtocolTests
{
    public static TheoryData<string> Names => [.. GroupProtocol.Names];

    [Theory]
    [MemberData(nameof(Names))]
    public void It_tells_of_itself_in_its_own_words(string name) =>
        Assert.IsType<ICoreMetricsSource>(GroupProtocol.Find(name, new AgreementOptions())!.MakeCore(), exactMatch: false);
}
