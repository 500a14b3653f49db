using Quorate.Client.Core;

namespace Quorate.Client.Tests.Core;

/// <summary>Tests the order in which a client tries the members of a large cluster (partitions.md §3.4).</summary>
public class AddressOrderTests
{
    [Fact]
    public void After_a_failure_each_round_tries_all_other_addresses_before_the_failed_one()
    {
        var prng = new Prng(1);
        for (int count = 1; count <= Limits.MaxMembers; count++)
        for (int choice = 0; choice < 50; choice++)
        {
            var addresses = Enumerable.Range(0, count).Select(static i => FormattableString.Invariant($"m{i}:1")).ToList();
            var servers = new ServerList(addresses, (int)prng.Below(count));
            string failed = servers.Next();
            servers.LeaveCurrent(prng.Next());

            int[] tried = [.. Enumerable.Range(0, 2 * count).Select(_ => addresses.IndexOf(servers.Next()))];

            Assert.Equal((failed, count), (addresses[tried[count - 1]], tried[..count].Distinct().Count()));
            Assert.Equal(tried[..count], tried[count..]);
            for (int i = 0; count > 10 && i < count - 4; i++)
            {
                Assert.True(tried[i..(i + 4)].DistinctBy(member => member * 3 / count).Count() > 1, $"{count} members, zone by zone");
                Assert.True(tried[i..(i + 4)].DistinctBy(static member => member % 3).Count() > 1, $"{count} members, alternating");
            }
        }
    }

    [Fact]
    public void A_round_visits_every_address_and_never_three_of_one_zone_in_a_row()
    {
        for (int count = 11; count <= Limits.MaxMembers; count++)
        {
            var addresses = Enumerable.Range(0, count).Select(static i => FormattableString.Invariant($"m{i}:1")).ToList();
            var servers = new ServerList(addresses, 0);
            servers.ContinueAt(addresses[4]);

            int[] tried = [.. Enumerable.Range(0, count + 2).Select(_ => addresses.IndexOf(servers.Next()))];

            Assert.Equal((4, count), (tried[0], tried[..count].Distinct().Count()));
            for (int i = 0; i < count; i++)
            {
                Assert.True(tried[i..(i + 3)].DistinctBy(member => member * 3 / count).Count() > 1, $"{count} members, zone by zone");
                Assert.True(tried[i..(i + 3)].DistinctBy(static member => member % 3).Count() > 1, $"{count} members, alternating");
            }
        }
    }
}
