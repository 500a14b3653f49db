using Quorate.Runtime.Joining;

namespace Quorate.Simulation.Tests.Joining;

/// <summary>Tests that no cluster forms against evidence of another (joining.md §3.1), and when a standby is ready (§4.3).</summary>
[Trait("Tier", "Slow")]
public class EvidenceTests
{
    private const long Second = 1_000_000;

    [Fact]
    public void Standbys_behind_a_firewall_that_resets_form_no_cluster_even_after_a_restart()
    {
        var (fleet, members, standbys) = WithStandbys(3, isDisposable: true);
        fleet.Filter(members, standbys, resets: true);
        fleet.Filter(standbys, members, resets: true);
        AssertBlocked(fleet, standbys, "may still exist", 35 * Second);

        Array.ForEach(standbys, static standby => standby.LosePower());
        Array.ForEach(standbys, static standby => standby.Start());

        AssertBlocked(fleet, standbys, "may still exist", 3 * Second);
        fleet.Fabric.Heal();
        fleet.UntilSettled(voters: 3);
    }

    [Fact]
    public void The_evidence_outlasts_the_instance_that_saw_the_cluster()
    {
        var (fleet, members, witness) = WithStandbys(1);
        Array.ForEach(members, static member => member.Kill());
        var successors = fleet.AddMany(3);
        fleet.Run(2 * Second);

        fleet.Stop(witness);

        AssertBlocked(fleet, successors, "may still exist", 35 * Second);
        Array.ForEach(members, static member => member.Start());
        fleet.UntilSettled(voters: 3);
    }

    [Fact]
    public void Candidates_that_lose_the_founders_right_after_the_decision_form_no_cluster()
    {
        var fleet = new Fleet(isDisposable: false);
        SimInstance[] six = [.. fleet.AddMany(6).OrderBy(static instance => instance.Instance!.Directory.Directory)];
        fleet.OnAdmitted = _ =>
        {
            fleet.Filter(six[..3], six[3..], resets: true);
            fleet.Filter(six[3..], six[..3], resets: true);
        };

        AssertBlocked(fleet, six[3..], "may still exist", 15 * Second);
    }

    [Fact]
    public void A_backup_at_one_instance_stops_all_until_it_is_gone()
    {
        var fleet = new Fleet(isDisposable: false);
        var four = fleet.AddMany(4);
        four[3].Backup = "there is a backup";

        AssertBlocked(fleet, four, "there is a backup", 3 * Second);

        four[3].Backup = "";
        fleet.UntilSettled(voters: 3);
    }

    [
        Theory,
        InlineData(true, 1, false, false),
        InlineData(true, 1, true, true),
        InlineData(false, 2, false, true),
        InlineData(false, 3, false, false)
    ]
    public void Silent_addresses_are_evidence(bool isListed, int silent, bool replacesLostCluster, bool forms)
    {
        var fleet = new Fleet(isDisposable: false) { Source = isListed ? AddressSource.Listed : AddressSource.Fixed };
        fleet.Settings = fleet.Settings with { ReplacesLostCluster = replacesLostCluster };
        fleet.Discovery = _ => [.. fleet.All.Select(static instance => instance.PeerAddress)];
        Array.ForEach(fleet.AddMany(silent), static instance => instance.LosePower());

        var three = fleet.AddMany(3);

        if (forms)
            fleet.UntilSettled(voters: 3);
        else
            AssertBlocked(fleet, three, fleet.All[0].PeerAddress, 40 * Second);
    }

    /// <summary>The simulated network has no TLS, so the test reports the failed handshakes.</summary>
    [Theory, InlineData(1), InlineData(2)]
    public void Instances_with_another_secret_remain_evidence_if_they_could_be_a_quorum(int count)
    {
        var fleet = new Fleet(isDisposable: false);
        fleet.Discovery = _ => [.. fleet.All.Select(static instance => instance.PeerAddress)];
        var others = fleet.AddMany(count);
        Array.ForEach(others, static instance => instance.Kill());
        var witness = fleet.Add();
        fleet.Run(Second / 10);
        foreach (var other in others)
            witness.Instance!.View.OnFailure(other.PeerAddress, new(CloseKind.Tls, "TLS") { IsUntrusted = true }, witness.Now.Micros);

        fleet.Run(Second);
        witness.LosePower();
        witness.Start();
        var later = fleet.AddMany(2);

        if (count > 1)
        {
            AssertBlocked(fleet, [witness, .. later], "were not trusted", 10 * Second);
            Array.ForEach(others, static corrected => corrected.Start());
        }
        fleet.UntilSettled(voters: 3);
    }

    [Theory, InlineData(2, false), InlineData(3, true)]
    public void A_cluster_that_forms_beside_enough_refusing_addresses_warns(int refusing, bool warns)
    {
        var fleet = new Fleet(isDisposable: false);
        fleet.Discovery = _ => [.. fleet.All.Select(static instance => instance.PeerAddress)];
        Array.ForEach(fleet.AddMany(refusing), static instance => instance.Kill());

        fleet.AddReady(3);

        Assert.Equal(warns, fleet.LogLines.Exists(static line => line.Contains("a firewall may hide another cluster")));
    }

    [Fact]
    public void An_instance_keeps_asking_a_load_balancer_that_has_led_to_itself()
    {
        var fleet = new Fleet(isDisposable: false);
        fleet.Settings = fleet.Settings with { Voters = 1 };
        var member = fleet.AddReady(1)[0];
        var added = fleet.Add();
        int calls = 0;
        fleet.Discovery = self => self == added ? ["balancer:7101"] : [];
        fleet.Fabric.Resolve = name => name != "balancer:7101" ? null : (++calls % 5 == 0 ? member : added).PeerAddress;

        fleet.UntilSettled(voters: 1);

        fleet.Until(() => fleet.LogLines.Exists(static line => line.Contains("is a load balancer")), "the instance warns");
    }

    [Fact]
    public void Clones_of_a_booted_image_form_a_cluster()
    {
        var fleet = new Fleet(isDisposable: false);
        var image = fleet.Add();
        image.Kill();

        for (ulong seed = 1; seed <= 3; seed++)
            fleet.Add(disk: image.Disk.Copy(seed));

        fleet.UntilSettled(voters: 3, 10 * Second);
    }

    [Fact]
    public void A_clone_does_not_take_the_seat_of_its_stopped_original()
    {
        var fleet = new Fleet(isDisposable: false);
        var original = fleet.Add();
        var (image, directory) = (original.Disk.Copy(1), original.Instance!.Directory.Directory);
        fleet.AddReady(2);
        original.Kill();

        var clone = fleet.Add(disk: image);

        fleet.Until(() => clone.IsMember, "the clone has joined");
        Assert.NotEqual(directory, clone.Instance!.Directory.Directory);
    }

    [
        Theory,
        InlineData("127.0.1.1:1", "10.0.0.1:1", true),
        InlineData("shop:1", "[::1]:1", true),
        InlineData("localhost:1", "127.0.0.2:1", false)
    ]
    public void Loopback_addresses_do_not_mix_with_others(string own, string other, bool isRefused) =>
        Assert.Equal(isRefused, (new Fleet().Settings with { Address = own }).DescribeLoopbackMix(other) is not null);

    [Fact]
    public void A_standby_that_the_leader_cannot_dial_is_not_ready()
    {
        var (fleet, members, _) = WithStandbys(0);
        var added = fleet.Add();
        fleet.Filter(members, [added], resets: false);

        fleet.Keep(() => !added.IsReady, "StandbyReachable", 15 * Second);

        Assert.Contains($"to dial {added.PeerAddress}", added.Instance!.Activity);
        fleet.Fabric.Heal();
        fleet.Until(() => added.IsReady, "the standby is ready");
    }

    [Fact]
    public void A_standby_stays_ready_through_an_election_but_not_through_a_lost_quorum()
    {
        var (fleet, members, standbys) = WithStandbys(1);
        SimInstance[] stopped = [fleet.Leader!, members.First(member => member != fleet.Leader)];

        Array.ForEach(stopped, static member => member.Kill());

        fleet.Keep(() => standbys[0].IsReady, "StandbyStaysReady", 10 * Second);
        AssertBlocked(fleet, standbys, "to have a leader", 12 * Second);
        Assert.Contains("Do not stop this instance", fleet.Members.Single().Member.Health.Quorum.Absence);
    }

    [Fact]
    public void An_empty_learner_without_links_does_not_suggest_a_recovery()
    {
        var fleet = new Fleet();
        var members = fleet.AddReady(3);
        fleet.OnAdmitted = admitted => fleet.Separate([admitted], members);

        var learner = fleet.Add();

        fleet.Until(() => learner.IsMember && learner.Member.Health.Quorum.Absence is not null, "the learner reports its missing links");
        Assert.DoesNotContain("recover", learner.Member.Health.Quorum.Absence);
    }

    private static (Fleet Fleet, SimInstance[] Members, SimInstance[] Standbys) WithStandbys(int count, bool isDisposable = false)
    {
        var fleet = new Fleet(isDisposable: isDisposable);
        fleet.Settings = fleet.Settings with { MaxMembers = 3 };
        return (fleet, fleet.AddReady(3), fleet.AddReady(count));
    }

    private static void AssertBlocked(Fleet fleet, SimInstance[] candidates, string reason, long micros)
    {
        fleet.Keep(() => !candidates.Any(static instance => instance.IsMember), "NoFormingBesideCluster", micros);
        foreach (var (state, activity) in candidates.Select(static candidate => candidate.Instance!.Candidacy))
        {
            Assert.Contains(reason, activity);
            Assert.Contains("quorate recover", activity);
            Assert.Equal(CandidateState.Blocked, state);
        }
    }
}
