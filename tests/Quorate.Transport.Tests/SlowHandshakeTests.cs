using Quorate.Transport.Tests.Support;

namespace Quorate.Transport.Tests;

/// <summary>Tests that members link although their handshakes take longer than the first limits allow.</summary>
public class SlowHandshakeTests
{
    private const long Second = 1_000_000;

    [Theory, InlineData(3, 0), InlineData(5, 0), InlineData(12, 0), InlineData(25, 0), InlineData(2, 7), InlineData(8, 15)]
    public void Members_with_slow_handshakes_link_and_stay_linked(int tlsSeconds, int dialerLagSeconds)
    {
        for (ulong seed = 1; seed <= Amounts.Of(10, 100); seed++)
        {
            var network = new SimulatedNetwork(seed) { TlsMicros = tlsSeconds * Second, DialerLagMicros = dialerLagSeconds * Second };
            var members = Enumerable.Range(1, 3).Select(id => network.Add((byte)id, (ulong)(100 + id))).ToArray();
            foreach (var member in members)
            {
                member.SetPeers(members);
                network.Run(network.Prng.Between(0, 10 * Second));
            }

            network.Run(200 * Second);
            int dials = members.Sum(static member => member.Dials);
            network.Run(200 * Second);

            Assert.True(MeshLinkTests.AllUp(members), $"seed {seed}: not linked after {dials} dials");
            Assert.True(dials == members.Sum(static member => member.Dials), $"seed {seed}: the links do not last");
        }
    }

    [Fact]
    public void The_limit_grows_for_a_peer_that_accepts_but_not_for_one_that_is_unreachable()
    {
        Assert.Equal(5, DialsInOneMinute(static (_, _, peer) => peer.Pause())); // 2, 4, 8, 16 and 32 s
        Assert.InRange(DialsInOneMinute(static (network, member, peer) => network.SetPartitioned(member, peer, true)), 24, 30);

        static int DialsInOneMinute(Action<SimulatedNetwork, SimulatedMember, SimulatedMember> fail)
        {
            var network = new SimulatedNetwork(1);
            var (member, peer) = (network.Add(1, 101), network.Add(2, 102));
            fail(network, member, peer);
            member.SetPeers(member, peer);
            network.Run(60 * Second);
            return member.Dials;
        }
    }

    [Fact]
    public void A_limit_doubles_once_for_concurrent_timeouts_up_to_a_maximum_and_is_reset_later()
    {
        var timeout = new GrowingTimeout(5 * Second);
        timeout.OnExpired(5 * Second, now: 1);
        timeout.OnExpired(5 * Second, now: 2);
        Assert.Equal(10 * Second, timeout.At(3));
        timeout.OnExpired(20 * Second, now: 4);
        Assert.Equal(GrowingTimeout.MaxMicros, timeout.At(5));
        Assert.Equal(5 * Second, timeout.At(4 + GrowingTimeout.ResetMicros));
    }
}
