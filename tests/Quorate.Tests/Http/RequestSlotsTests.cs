using Microsoft.AspNetCore.Http;
using Quorate.Client;
using Quorate.Http.Data;

namespace Quorate.Tests.Http;

/// <summary>Tests the limits for stalled requests at their boundaries (docs/reference/http.md).</summary>
public sealed class RequestSlotsTests
{
    private RequestSlots _slots = new(max: 4) { MaxStalled = 6, MaxStalledBytes = 100_000 };

    [Fact, Trait("Tier", "Slow")]
    public async Task Stalled_requests_have_limits_of_their_own()
    {
        await using var client = (ConnectedClient)QuorateClient.Create($"127.0.0.1:{Ports.Free()}");
        PartitionClient In(string group) => ((ConnectedGroup)client.GetGroup(group)).PartitionOf("m");
        await Wait.UntilAsync(() => In("a").Destination.UnservedMicros >= 1_000_000);

        Call(In("a"), bytes: 50_000);
        Assert.Contains("large uploads", Assert.Throws<QuorateUnavailableException>(() => Call(In("b"), bytes: 50_001)).Message);
        Call(In("b"), bytes: 50_000);
        Assert.Equal(100_000, _slots.StalledBytes);
        var last = Enumerable.Range(0, 4).Select(i => Call(In($"c{i}"))).ToList()[^1];
        Assert.True(last.IsInOutage());
        Assert.Contains("(limit 6)", Assert.Throws<QuorateUnavailableException>(() => Call(In("d"))).Message);

        Assert.All(Enumerable.Range(0, 4), _ => Assert.NotNull(_slots.TryTake(new DefaultHttpContext())));
        Assert.Null(_slots.TryTake(new DefaultHttpContext()));
        last.Dispose();
        Assert.False(last.IsInOutage());
    }

    [Fact, Trait("Tier", "Slow")]
    public async Task Partitions_that_are_not_yet_known_to_be_down_leave_slots_to_the_others()
    {
        await using var cluster = await EmbeddedCluster.StartAsync();
        await using var client = (ConnectedClient)cluster.Connect();
        await client.GetCounter("connected").GetAsync();
        _slots = new(max: 4) { MaxStalled = 4 };
        PartitionClient In(string group) => ((ConnectedGroup)client.GetGroup(group)).PartitionOf("m");

        foreach (string group in (string[])["a", "b"])
        {
            for (int i = 0; i < 4; i++)
                Call(In(group));
            Assert.Contains("(limit 4)", Assert.Throws<QuorateUnavailableException>(() => Call(In(group))).Message);
        }
        Call(In("c"));
        Assert.Contains("(limit 8)", Assert.Throws<QuorateUnavailableException>(() => Call(In("c"))).Message);
        Call(client.DefaultGroup.PartitionOf("m"));
    }

    private RequestSlots.Slot Call(PartitionClient client, int bytes = 0)
    {
        var slot = _slots.TryTake(new DefaultHttpContext { Request = { Body = new MemoryStream(new byte[bytes]) } })!;
        try
        {
            slot.Admit(client);
            return slot;
        }
        catch
        {
            slot.Dispose();
            throw;
        }
    }
}
