using Quorate.Client.Core;

namespace Quorate.Client.Tests;

public sealed class ServerListTests
{
    [Fact]
    public void A_long_lived_client_keeps_its_given_addresses_and_the_current_members()
    {
        var servers = new ServerList(["given:1"], 0);
        for (int i = 1; i <= ClientLimits.MaxLearnedServers; i++)
            servers.Learn($"stays:1,m{i}:1", "given:1");
        Assert.Equal(1 + ClientLimits.MaxLearnedServers, servers.Count);
        Assert.Equal(["given:1", "stays:1", "m2:1"], servers.All.Take(3));
        Assert.Equal($"m{ClientLimits.MaxLearnedServers}:1", servers.All[^1]);
    }

    [Theory, InlineData("far:1", 1), InlineData("127.0.0.1:1", 2)]
    public void A_loopback_address_is_learned_only_from_a_member_on_this_machine(string member, int count)
    {
        var servers = new ServerList([member], 0);
        servers.Learn("127.0.0.1:2", member);
        Assert.Equal(count, servers.Count);
    }
}
