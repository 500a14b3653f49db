namespace Quorate.Simulation.Tests.Joining;

/// <summary>Tests how identical instances form one cluster (joining.md §3).</summary>
[Trait("Tier", "Slow")]
public class FormingTests
{
    private const long Second = 1_000_000;

    [Theory, InlineData("raft", 3, 3), InlineData("zab", 3, 6), InlineData("multi-paxos", 5, 9), InlineData("raft", 1, 1)]
    [InlineData("raft", 1, 4)]
    public void Instances_that_start_together_form_one_cluster(string protocol, int voters, int instances)
    {
        var fleet = new Fleet(protocol, isDisposable: false);
        fleet.Settings = fleet.Settings with { Voters = voters };

        fleet.AddReady(instances);

        fleet.UntilSettled(voters);
    }

    [Fact]
    public void Too_few_instances_wait_and_say_so()
    {
        var fleet = new Fleet();
        SimInstance[] two = [fleet.Add(), fleet.Add()];

        fleet.Keep(() => fleet.Members.Length == 0, "FormedByAgreement", 15 * Second);

        Assert.All(two, static instance =>
            Assert.True(instance.Instance!.Activity.EndsWith("needs 3, and this one sees 2"), instance.Instance.Activity)
        );
    }

    /// <summary>Each instance finds the earlier ones and a random part of the later ones, and some fail at random moments.</summary>
    [Theory, InlineData(12, 3), FullData(12, 300), FullData(200, 1)]
    public void Partial_discovery_and_kills_give_one_cluster(int instances, int seeds)
    {
        for (int seed = 1; seed <= seeds; seed++)
        {
            var fleet = new Fleet(seed: (ulong)seed, isDisposable: false);
            fleet.Discovery = self =>
                [.. fleet.All.Where(other => other.Number < self.Number || fleet.Below(3) == 0).Select(static other => other.PeerAddress)];
            for (int i = 0; i < instances; i++)
            {
                fleet.Add();
                fleet.Run(fleet.Below(3) == 0 ? fleet.Below(3 * Second / instances) : 0);
            }
            for (int kills = 0; kills < 6; kills++)
            {
                var victim = fleet.All[(int)fleet.Below(instances)];
                fleet.Run(fleet.Below(Second / 2));
                victim.Kill();
                fleet.Run(fleet.Below(Second / 2));
                victim.Start();
            }

            fleet.UntilSettled(voters: 3);
        }
    }

    [Fact]
    public void No_cluster_forms_while_a_discovered_instance_has_not_answered()
    {
        var fleet = new Fleet(isDisposable: false);
        SimInstance[] six = [.. Enumerable.Range(0, 6).Select(_ => fleet.Add())];
        fleet.Separate(six[..3], six[3..]);

        fleet.Keep(() => fleet.Members.Length == 0, "OneCluster", 9 * Second);
        fleet.Fabric.Heal();

        fleet.UntilSettled(voters: 3);
    }

    /// <summary>The member has no quorum, and only one of the candidates discovers it.</summary>
    [Fact]
    public void A_candidate_that_sees_a_member_prevents_a_second_cluster()
    {
        var fleet = new Fleet(isDisposable: false);
        var old = fleet.AddReady(3);
        old[1].Kill();
        old[2].Kill();
        fleet.Discovery = self => [.. fleet.All.Skip(self.Number == 6 ? 0 : 3).Select(static other => other.PeerAddress)];

        SimInstance[] late = [fleet.Add(), fleet.Add(), fleet.Add(), fleet.Add()];

        fleet.Keep(() => !late.Any(static instance => instance.IsMember), "NoFormingBesideCluster", 40 * Second);
    }

    [Fact]
    public void No_cluster_forms_beside_paused_members()
    {
        var fleet = new Fleet(isDisposable: false);
        Array.ForEach(fleet.AddReady(3), static member => member.PausedUntil = 60 * Second);

        SimInstance[] late = [fleet.Add(), fleet.Add(), fleet.Add()];

        fleet.Keep(() => !late.Any(static instance => instance.IsMember), "NoFormingBesideCluster", 40 * Second);
        fleet.UntilSettled(voters: 3);
    }

    [Theory, InlineData(260, 8, true), InlineData(261, 8, false), InlineData(260, 9, false), InlineData(0, 0, false)]
    public void A_card_has_a_bounded_size(int addressLength, int acquaintances, bool isValid)
    {
        var w = new ByteWriter(256);
        new Runtime.Joining.InstanceCard("shop", 1, new string('a', addressLength))
        {
            Acquaintances = [.. Enumerable.Repeat("b:1", acquaintances)],
        }.Write(w);

        Assert.Equal(isValid, Runtime.Joining.InstanceCard.Decode(w.Written) is not null);
        Assert.Null(Runtime.Joining.InstanceCard.Decode(w.Written[..^2])); // release 0.4.0 omits the last byte
    }

    [Fact]
    public void A_cluster_forms_only_when_its_founders_have_agreed()
    {
        var fleet = new Fleet(isDisposable: false);
        bool haveAgreed = false;
        fleet.OnAdmitted = _ =>
            haveAgreed |= fleet.Members.Length == 0 && fleet.All.All(static i => i.Instance!.Directory.Agreement.Length > 0);
        var three = Enumerable.Range(0, 3).Select(_ => fleet.Add()).ToArray();
        fleet.Run(Second / 3);
        three.MaxBy(static instance => instance.Instance!.Directory.Directory)!.PausedUntil = 3 * Second;

        fleet.UntilSettled(voters: 3);

        Assert.True(haveAgreed);
    }

    [Fact]
    public void Standbys_that_are_cut_off_form_no_cluster()
    {
        var fleet = new Fleet(isDisposable: false);
        fleet.Settings = fleet.Settings with { MaxMembers = 3 };
        var members = fleet.AddReady(3);
        var standbys = fleet.AddReady(3);

        fleet.Separate(members, standbys);

        fleet.Keep(() => !standbys.Any(static instance => instance.IsMember), "NoFormingBesideCluster", 45 * Second);
    }

    [Fact]
    public void An_instance_that_may_not_form_only_joins()
    {
        var fleet = new Fleet(isDisposable: false);
        fleet.Settings = fleet.Settings with { Voters = 1, MayForm = false };
        fleet.Add();
        fleet.Keep(() => fleet.Members.Length == 0, "FormingForbidden", 15 * Second);

        fleet.Settings = fleet.Settings with { MayForm = true };
        fleet.Add();

        fleet.UntilSettled(voters: 1);
    }

    [Fact]
    public void Instances_with_different_settings_form_no_cluster_and_name_the_difference()
    {
        var fleet = new Fleet();
        var first = fleet.Add();
        fleet.Add();
        fleet.Add();
        fleet.Settings = fleet.Settings with { Voters = 1 };
        fleet.Add();

        fleet.Keep(() => fleet.Members.Length == 0, "OneCluster", 5 * Second);

        Assert.Contains("has protocol raft and 1 voters, but this instance has protocol raft and 3", first.Instance!.Activity);
    }

    [Fact]
    public void A_proposer_that_fails_after_its_decision_joins_the_cluster_that_forms_without_it()
    {
        var fleet = new Fleet(isDisposable: false);
        SimInstance? proposer = null;
        fleet.OnAdmitted = instance =>
        {
            if (proposer is null)
                (proposer = instance).Kill();
        };
        var all = Enumerable.Range(0, 6).Select(_ => fleet.Add()).ToArray();
        fleet.Until(() => proposer is not null, "a proposer has decided");
        fleet.UntilSettled(voters: 3);

        proposer!.Start();

        fleet.Until(() => all.All(static instance => instance.Serves), "all instances serve");
    }

    [Fact]
    public void After_a_total_loss_a_disposable_cluster_waits_for_the_old_locks()
    {
        var fleet = new Fleet();
        fleet.Settings = fleet.Settings with { MaxMembers = 3, ReplacesLostCluster = true };
        var members = fleet.AddReady(3);
        fleet.AddReady(3);
        ulong lost = members[0].Member.ClusterId;

        Array.ForEach(members, static member => member.Kill());
        fleet.ForgetCluster();

        fleet.Until(() => fleet.Members.Length > 0, "the standbys form a cluster");
        fleet.Keep(
            () => !fleet.Members.Any(static i => i.Serves),
            "OldLocksAwaited",
            Simulation.Served.SimMember.LongestTimeoutMillis * 1_000L
        );
        fleet.UntilSettled(voters: 3);
        Assert.Equal(lost, fleet.Leader!.Instance!.Clusters.Sighting!.Origin);
    }
}
