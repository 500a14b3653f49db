using System.Globalization;
using System.Text;
using Quorate.Transport.Tests.Support;

namespace Quorate.Transport.Tests;

public class MeshLinkTests
{
    private const long Second = 1_000_000;

    protected virtual bool WithKeys => false;

    private (SimulatedNetwork Network, SimulatedMember[] Members) CreateWithThreeMembers(ulong seed) =>
        SimulatedNetwork.CreateWithThreeMembers(seed, WithKeys);

    internal static bool AllUp(SimulatedMember[] members) =>
        members.All(a => members.All(b => a == b || !a.Alive || !b.Alive || a.Mesh.IsUp(b.Mesh.Identity.Self)));

    [Fact]
    public void Three_members_connect_within_100_ms_and_learn_each_directory_and_run()
    {
        var (network, members) = CreateWithThreeMembers(1);
        network.Run(Second / 10);
        Assert.True(AllUp(members));
        Assert.Equal(["up n2 102 run 1", "up n3 103 run 1"], members[0].Events.Order());
        Assert.True(members[0].Send(2, "x"));
        network.Run(Second / 10);
        var frame = Assert.Single(members[1].Frames);
        Assert.Equal((new ReplicaId(1), 101UL, false), (frame.From.Id, frame.From.Directory, frame.From.Old));
        Assert.Empty(members.SelectMany(member => member.LogLines));
    }

    [Fact]
    public void An_idle_mesh_is_quiet()
    {
        var (network, members) = CreateWithThreeMembers(2);
        network.Run(Second);
        int before = members[0].Polls;
        network.Run(10 * Second);
        Assert.InRange(members[0].Polls - before, 1, 120); // one ping and one pong per second on each of two links
    }

    /// <summary>Under any faults, a link delivers a prefix of the frames sent on it, and all links recover afterward.</summary>
    [Fact]
    public void Links_keep_their_order_through_any_fault()
    {
        for (ulong seed = 1; seed <= Amounts.Of(25, 150); seed++)
        {
            var (network, members) = CreateWithThreeMembers(seed);
            var counters = new Dictionary<(byte From, byte To), long>();
            foreach (var member in members)
                member.BeforePoll = () => SendRandomFrame(network, member, counters);
            for (int step = 0; step < 30; step++)
            {
                InjectRandomFault(network, members);
                network.Run(network.Prng.Between(1_000, 100_000));
            }
            foreach (var member in members)
            {
                if (member.Paused)
                    member.Resume();
                if (!member.Alive)
                    RestartWithPeers(member, members);
                foreach (var other in members)
                    network.SetPartitioned(member, other, false);
            }
            network.Run(12 * Second);
            Assert.True(AllUp(members), $"seed {seed}: {string.Join(" / ", members.SelectMany(m => m.LogLines))}");
            foreach (var member in members)
                CheckOrder(seed, member);
        }
    }

    private static void SendRandomFrame(SimulatedNetwork network, SimulatedMember member, Dictionary<(byte, byte), long> counters)
    {
        byte to = (byte)network.Prng.Between(1, 4),
            from = member.Mesh.Identity.Self.Value;
        if (to == from || !network.Prng.Chance(0.5))
            return;
        counters.TryGetValue((from, to), out long count);
        if (
            member.Send(
                to,
                $"{member.Mesh.Identity.Run} {count} {new string('x', (int)network.Prng.Below(network.Prng.Chance(0.05) ? 100_000 : 100))}"
            )
        )
            counters[(from, to)] = count + 1;
    }

    private static void InjectRandomFault(SimulatedNetwork network, SimulatedMember[] members)
    {
        var a = members[network.Prng.Below(3)];
        var b = members[network.Prng.Below(3)];
        switch (network.Prng.Below(8))
        {
            case 0 when a.Alive:
                a.Kill();
                break;
            case 1 when !a.Alive:
                RestartWithPeers(a, members);
                break;
            case 2 or 3 when network.Connections.Count > 0:
                network.Connections[(int)network.Prng.Below(network.Connections.Count)].Cut();
                break;
            case 4 when a != b:
                network.SetPartitioned(a, b, true);
                break;
            case 5:
                network.SetPartitioned(a, b, false);
                break;
            case 6 when a.Alive:
                a.Pause();
                break;
            case 7 when a.Paused:
                a.Resume();
                break;
            default:
                break;
        }
    }

    private static void RestartWithPeers(SimulatedMember member, SimulatedMember[] members)
    {
        member.Restart();
        member.SetPeers(members);
    }

    private static void CheckOrder(ulong seed, SimulatedMember member)
    {
        var last = new Dictionary<(byte From, string Run, long Link), long>();
        foreach (var frame in member.Frames)
        {
            var fields = Encoding.UTF8.GetString(frame.Body).Split(' ');
            long number = long.Parse(fields[1], CultureInfo.InvariantCulture);
            var key = (frame.From.Id.Value, fields[0], frame.From.Link);
            if (last.TryGetValue(key, out long before))
                Assert.True(number == before + 1, $"seed {seed}: {key} jumps from {before} to {number}");
            last[key] = number;
        }
    }

    [Fact]
    public void A_restarted_peer_is_reached_again_within_100_ms()
    {
        for (ulong seed = 1; seed <= 30; seed++)
        {
            var (network, members) = CreateWithThreeMembers(seed);
            network.Run(Second);
            members[2].Kill();
            network.Run(network.Prng.Between(50_000, 20 * Second));
            Assert.False(members[0].Mesh.IsUp(new ReplicaId(3)));
            Assert.Contains("down n3", members[0].Events);
            RestartWithPeers(members[2], members);
            network.Run(100_000);
            Assert.True(AllUp(members), $"seed {seed}");
            Assert.Equal("up n3 103 run 2", members[0].Events.Last());
        }
    }

    [Fact]
    public void A_dead_peer_is_dialed_with_backoff()
    {
        var (network, members) = CreateWithThreeMembers(3);
        network.Run(Second);
        members[2].Kill();
        int before = members[0].Dials;
        network.Run(Second);
        int first = members[0].Dials - before;
        network.Run(10 * Second);
        int later = members[0].Dials - before - first;
        Assert.InRange(first, 4, 10);
        Assert.InRange(later, 18, 32);
        Assert.Empty(members[0].LogLines);
    }

    [Fact]
    public void A_link_that_stops_responding_is_dialed_again()
    {
        var (network, members) = CreateWithThreeMembers(4);
        network.Run(Second);
        network.SetPartitioned(members[0], members[1], true);
        network.Run(4 * Second);
        network.Run(3 * Second);
        Assert.False(members[0].Mesh.IsUp(new ReplicaId(2)));
        Assert.Equal("member 2 (m2:1) is gone: no answer", members[0].AbsenceLines[0]);
        network.Run(10 * Second);
        network.SetPartitioned(members[0], members[1], false);
        network.Run(3 * Second);
        Assert.True(AllUp(members));
    }

    [Fact]
    public void A_peer_that_falls_silent_after_its_own_connection_broke_is_reported_as_down()
    {
        var (network, members) = CreateWithThreeMembers(4);
        var second = new ReplicaId(2);
        network.Run(Second);
        network.SetPartitioned(members[0], members[1], true);
        network.Connections.Single(c => c.Member == members[1] && c is { Open: true, RemoteAddress: "m1:1" }).Cut();
        network.Run(Second);
        Assert.Equal((true, false), (members[0].Mesh.IsUp(second), members[0].Mesh.IsUpBothWays(second)));

        network.Run(LinkLimits.PongMicros + LinkLimits.PingMicros);

        Assert.False(members[0].Mesh.IsUp(second));
        Assert.Equal("down n2", members[0].Events.Last());
    }

    [Fact]
    public void Closing_one_connection_of_a_link_is_reported_as_down_and_then_up()
    {
        var (network, members) = CreateWithThreeMembers(5);
        network.Run(Second);
        members[1].Mesh.SetPeers([(new ReplicaId(3), "m3:1")]); // n2 drops n1 as a peer, and closes its outgoing connection
        members[1].Wake();
        network.Run(Second);
        Assert.Contains("down n2", members[0].Events);
        Assert.Equal("up n2 102 run 1", members[0].Events.Last());
        Assert.True(members[0].Send(2, "still"));
        members[1].SetPeers(members);
        members[1].Wake();
        network.Run(Second);
        Assert.True(AllUp(members));
        Assert.Contains(members[1].Frames, frame => frame.Body.AsSpan().SequenceEqual("still"u8));
    }

    [Fact]
    public void A_new_incoming_connection_of_a_peer_replaces_the_old_one()
    {
        var (network, members) = CreateWithThreeMembers(6);
        network.Run(Second);
        var old = network.Connections.Where(c => c.Member == members[0] && c.Open).ToArray();
        // n3 restarts without its resets arriving, as if its machine had been switched off.
        network.SetPartitioned(members[0], members[2], true);
        members[2].Kill();
        network.SetPartitioned(members[0], members[2], false);
        RestartWithPeers(members[2], members);
        network.Run(Second);
        Assert.True(AllUp(members));
        Assert.Equal("up n3 103 run 2", members[0].Events.Last());
        members[2].Send(1, "new");
        network.Run(Second);
        Assert.Equal(103UL, members[0].Frames.Single().From.Directory);
        Assert.NotEmpty(old);
    }

    [Fact]
    public void A_removed_peer_is_disconnected_and_not_dialed_again()
    {
        var (network, members) = CreateWithThreeMembers(7);
        network.Run(Second);
        members[0].SetPeers(members[0], members[1]);
        members[2].SetPeers(members[1], members[2]);
        members[0].Wake();
        members[2].Wake();
        network.Run(Second);
        int dials = members[0].Dials;
        Assert.False(members[0].Mesh.IsUp(new ReplicaId(3)));
        network.Run(5 * Second);
        Assert.Equal(dials, members[0].Dials);
    }

    /// <summary>
    /// The peer joined while this member was down. Its requests need responses, and no other member may be available to supply its address.
    /// </summary>
    [Fact]
    public void An_unlisted_member_of_the_cluster_is_dialed_back_while_it_stays_connected()
    {
        var (network, members) = CreateWithThreeMembers(10);
        members[0].SetPeers(members[0], members[1]);
        network.Run(Second);
        Assert.True(members[0].Mesh.IsUp(new ReplicaId(3)));
        members[0].SetPeers(members[0], members[1]); // a later list without n3 does not close the link
        members[0].Wake();
        network.Run(Second);
        Assert.DoesNotContain("down n3", members[0].Events);
        members[2].Kill();
        network.Run(Second);
        int dials = members[0].Dials;
        network.Run(5 * Second);
        Assert.Equal(dials, members[0].Dials);
    }

    [Fact]
    public void A_peer_is_dialed_at_all_known_addresses_and_at_the_one_that_it_announces()
    {
        var (network, members) = CreateWithThreeMembers(12);
        members[0].Mesh.SetPeers([(new ReplicaId(2), "old:1"), (new ReplicaId(2), "m2:1"), (new ReplicaId(3), "old:2")]);
        members[0].Wake();
        network.Run(3 * Second);
        Assert.True(AllUp(members)); // n2 is at its second address; n3 is at neither, but announces its address when it dials
    }

    [Fact]
    public void An_unlisted_peer_without_a_cluster_is_not_dialed_back()
    {
        var network = new SimulatedNetwork(11);
        SimulatedMember[] members = [network.Add(1, 101), network.Add(2, 102, cluster: 0)];
        members[1].SetPeers(members);
        network.Run(Second);
        Assert.Equal(0, members[0].Dials);
    }

    [Fact]
    public void After_a_pause_frames_count_as_old_until_a_ping_is_answered()
    {
        for (ulong seed = 1; seed <= 20; seed++)
        {
            var (network, members) = CreateWithThreeMembers(seed);
            network.Run(Second);
            members[0].Pause();
            network.Run(Second);
            members[1].Send(1, "sent during the pause");
            network.Run(2 * Second);
            members[0].Resume();
            network.Run(Second);
            members[1].Send(1, "sent after");
            network.Run(Second);
            var frames = members[0].Frames.Where(frame => frame.From.Id.Value == 2).ToArray();
            Assert.Equal([true, false], frames.Select(frame => frame.From.Old));
            Assert.True(AllUp(members));
            Assert.Empty(members[0].LogLines);
        }
    }

    [Fact]
    public void Begin_returns_null_when_the_link_is_down_or_its_queue_is_full()
    {
        var (network, members) = CreateWithThreeMembers(8);
        Assert.Null(members[0].Mesh.Begin(new ReplicaId(2), FrameKind.Protocol));
        network.BytesPerMillisecond = 1;
        network.Run(5 * Second);
        Assert.True(AllUp(members));
        string big = new('x', 1_000_000);
        int sent = 0;
        while (members[0].Send(2, big))
            sent++;
        Assert.InRange(sent, 33, 35);
        Assert.True(members[0].Send(3, "other links are not affected"));
    }

    [Fact]
    public void A_canceled_frame_is_not_sent()
    {
        var (network, members) = CreateWithThreeMembers(9);
        network.Run(Second);
        members[0].Mesh.Begin(new ReplicaId(2), FrameKind.Protocol)!.Bytes("half"u8);
        members[0].Mesh.Cancel(new ReplicaId(2));
        members[0].Send(2, "whole");
        network.Run(Second);
        Assert.True(members[1].Frames.Single().Body.AsSpan().SequenceEqual("whole"u8));
    }

    [Fact]
    public void The_same_seed_gives_the_same_run()
    {
        string[] Trace()
        {
            var (network, members) = CreateWithThreeMembers(77);
            var counters = new Dictionary<(byte, byte), long>();
            foreach (var member in members)
                member.BeforePoll = () => SendRandomFrame(network, member, counters);
            for (int step = 0; step < 40; step++)
            {
                InjectRandomFault(network, members);
                network.Run(50_000);
            }
            return [.. members.SelectMany(m => m.Events.Concat(m.Frames.Select(f => $"{f.At} {f.From} {f.Body.Length}")))];
        }
        Assert.Equal(Trace(), Trace());
    }
}

/// <summary>Runs the same tests with members that authenticate each other and seal their frames.</summary>
public sealed class SealedMeshLinkTests : MeshLinkTests
{
    protected override bool WithKeys => true;
}
