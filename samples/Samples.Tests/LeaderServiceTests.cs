using System.Globalization;
using Quorate;

namespace Samples.Tests;

public sealed class LeaderServiceTests
{
    [Fact]
    public async Task One_instance_leads_and_the_other_takes_over_when_it_is_killed()
    {
        await using var cluster = QuorateInMemory.Start(out string address);
        var quorate = ("quorate", address + ";sessionTimeout=00:00:02");
        using var one = new Sample("LeaderService", quorate);
        long first = long.Parse(await one.ReadAfterAsync("This instance is the leader in term"), CultureInfo.InvariantCulture);
        using var two = new Sample("LeaderService", quorate);
        await one.ReadAfterAsync("Sending invoices");
        one.Dispose();
        long second = long.Parse(await two.ReadAfterAsync("This instance is the leader in term"), CultureInfo.InvariantCulture);
        Assert.True(second > first);
    }
}
