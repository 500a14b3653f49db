using System.Text;

namespace Quorate.Client.Tests.Data;

public sealed class UnrelatedTypeTests(MemberFixture member) : IClassFixture<MemberFixture>
{
    [Theory]
    [InlineData("""{"name":"Ada","last":{"count":1}}""", 0, 1)]
    [InlineData("""{"article":"bolt","count":2}""", 2, 0)]
    [InlineData("""{"removed":[1],"Count":2}""", 2, 0)]
    [InlineData("""{"\u0063ount":2}""", 2, 0)]
    [InlineData("{}", 0, 0)]
    [InlineData("null", null, 0)]
    public async Task A_value_without_any_property_of_the_type_is_read_and_reported_once(string json, int? count, int warnings)
    {
        await using var logged = new LoggedClient(member.Address);
        await logged.Client.GetMap<int, byte[]>("orders").SetAsync(1, Encoding.UTF8.GetBytes(json));

        for (int i = 0; i < 2; i++)
            Assert.Equal(count, (await logged.Client.GetMap<int, Order>("orders").GetValueOrDefaultAsync(1))?.Count);

        Assert.Equal(warnings, (await logged.WarningsAsync()).Length);
    }

    private sealed record Order(string Article, int Count);
}
