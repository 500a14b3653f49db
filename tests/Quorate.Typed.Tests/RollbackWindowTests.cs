using System.Reflection;
using Quorate.Runtime.Membership;
using Quorate.Typed.Tests.Support;
using Quorate.Wire;

namespace Quorate.Typed.Tests;

/// <summary>Tests the rollback window and the exclusion of outdated members (upgrades.md).</summary>
public class RollbackWindowTests
{
    private const long WindowMillis = 20_000;

    private static readonly TestRelease s_old = TestRelease.Earlier(Releases.Of040);
    private static readonly TestRelease s_new = TestRelease.Latest(WindowMillis * 1000);
    private static readonly TestRelease s_holding = TestRelease.Latest(RollbackOptions.Hold);

    [Theory, InlineData(1), InlineData(3)]
    public void A_cluster_that_starts_without_data_has_no_window_even_with_a_hold(int members)
    {
        var cluster = new TypedCluster(members, release: s_holding);
        cluster.Network.Run(200);
        AssertInUse(cluster, RulesLevel.Latest);
        Assert.DoesNotContain(cluster[1].Lines, static line => line.Contains("rollback"));
    }

    [Fact]
    public void The_window_lasts_from_the_last_upgrade_and_restarts_do_not_lengthen_it()
    {
        var cluster = Upgraded(s_new);
        long endsAt = cluster[1].Member.Rules.Window!.EndsAt;
        Assert.InRange(endsAt - cluster.Network.Now.Micros, (WindowMillis - 2_000) * 1000, WindowMillis * 1000);
        for (int id = 1; id <= 3; id++)
            Replace(cluster, id, s_new);

        cluster.Network.Run((endsAt - cluster.Network.Now.Micros) / 1000 - 500);
        Write(cluster);
        AssertInUse(cluster, Releases.Of040);
        cluster.Network.Run(1_000);
        AssertInUse(cluster, RulesLevel.Latest);
        Assert.Equal(Releases.Of040, cluster[1].Machine.Store.Level);
        Write(cluster);
        Assert.Equal(RulesLevel.Latest, cluster[1].Machine.Store.Level);
    }

    [Fact]
    public void One_hold_binds_all_members_until_an_operator_finishes_the_upgrade()
    {
        var cluster = Upgraded(s_new);
        Replace(cluster, 2, s_holding);
        cluster.Network.Run(2 * WindowMillis);
        AssertInUse(cluster, Releases.Of040);
        Assert.Equal([new ReplicaId(2)], cluster[3].Member.Rules.Window!.Holders);

        Assert.Null(cluster[3].Member.Rules.Window!.Finish());
        cluster.Network.Run(200);
        AssertInUse(cluster, RulesLevel.Latest);
    }

    [Fact]
    public void Nothing_ends_the_window_while_a_member_is_unreachable_or_older()
    {
        var cluster = Upgraded(s_new);
        cluster[3].Kill();
        cluster.Network.Run(2 * WindowMillis);
        Assert.Contains("member 3 is unreachable", cluster[1].Member.Rules.Window!.Finish()!.Value.Text);
        Replace(cluster, 3, s_old);
        Assert.Contains("member 3 runs an older release", cluster[1].Member.Rules.Window!.Finish()!.Value.Text);
        AssertInUse(cluster, Releases.Of040);
    }

    [Theory, InlineData(false), InlineData(true)]
    public void A_call_that_needs_the_new_rules_ends_the_window_unless_it_is_held(bool isHeld)
    {
        const RulesLevel Floor = Since.MapHistory - 1;
        var cluster = Upgraded(TestRelease.Latest(isHeld ? RollbackOptions.Hold : WindowMillis * 1000, Floor), TestRelease.Earlier(Floor));
        var client = cluster.Connect();

        client.Command(1, 0, PrimitiveKind.Map, "prices", (byte)HistoryOperation.EnableHistory, static w =>
        {
            default(FenceMark).Write(w);
            w.Int32(5);
            w.Int64(86_400_000);
            w.Sized([]);
        });

        if (isHeld)
        {
            Assert.Contains("`quorate upgrade finish`", client.AwaitRefused().Reason);
            AssertInUse(cluster, Floor);
            return;
        }
        Assert.Equal(AnswerCode.Done, client.AwaitAnswer(1));
        cluster.Network.Run(200);
        AssertInUse(cluster, RulesLevel.Latest);
        Assert.Equal(RulesLevel.Latest, cluster[2].Machine.Store.Level);
        Assert.Contains(cluster[1].Lines, static line => line.Contains("has ended") && line.Contains("\"prices\""));
    }

    [Theory]
    [InlineData((byte)QueueOperation.Add, false, false)]
    [InlineData((byte)QueueOperation.Add, true, false)]
    [InlineData((byte)QueueOperation.Clear, false, false)]
    [InlineData((byte)ExportOperation.Load, false, false)]
    [InlineData((byte)QueueOperation.AddTagged, false, true)]
    [InlineData((byte)QueueOperation.AddTagged, true, true)]
    [InlineData((byte)QueueOperation.SetPolicy, false, true)]
    [InlineData((byte)ExportOperation.LoadTagged, false, true)]
    public void Only_a_queue_call_with_tags_ends_the_window(byte operation, bool isInTransaction, bool ends)
    {
        var cluster = Upgraded(s_new);
        var client = cluster.Connect();
        byte[] arguments = operation switch
        {
            (byte)QueueOperation.Add => new byte[1 + 1 + 8 + 4],
            (byte)QueueOperation.AddTagged => [0, 1, 0, 0, 0, (byte)'k', .. new byte[4 + 8 + 8 + 4]],
            (byte)QueueOperation.Clear or (byte)QueueOperation.SetPolicy => [0, 1],
            _ => new byte[8 + 4],
        };

        if (!isInTransaction)
            client.Command(1, 0, PrimitiveKind.WorkQueue, "mails", operation, w => w.Bytes(arguments));
        else
            client.Command(1, 0, PrimitiveKind.Transaction, "mails", (byte)TransactionOperation.Run, w =>
            {
                w.Int32(1);
                new TransactionPart
                {
                    Kind = PrimitiveKind.WorkQueue,
                    Name = "mails"u8,
                    Operation = operation,
                    Arguments = arguments,
                }.Write(w);
            });

        Assert.Equal(AnswerCode.Done, client.AwaitAnswer(1));
        cluster.Network.Run(200);
        AssertInUse(cluster, ends ? RulesLevel.Latest : Releases.Of040);
    }

    [Fact]
    public void Internal_writes_do_not_begin_a_level_of_a_later_release()
    {
        var cluster = Upgraded(s_new, TestRelease.Earlier(Releases.Of030));
        Assert.Equal((Releases.Of040, Releases.Of030), (cluster[1].Member.Rules.Level, cluster[1].Member.Rules.InternalLevel));
    }

    [Fact]
    public void An_empty_member_that_lacks_the_rules_in_use_is_excluded_until_it_is_upgraded()
    {
        var cluster = new TypedCluster(3, release: s_new);
        Write(cluster);
        var outdated = cluster.Replace(3, s_old);
        cluster.Network.Run(5_000);

        Assert.False(outdated.Member.Formed);
        const string Reason = "it runs release 0.4.0, but the cluster uses the rules of release 0.5.0: upgrade it";
        Assert.Equal(Reason, cluster[1].Member.Mesh.DownReason(new(3)).Text);
        Assert.Contains(Reason, Assert.Single(outdated.Member.MembershipWarnings()));
        Assert.Single(cluster[1].Lines, static line => line.Contains(Reason) && line.Contains("excluded"));
        Write(cluster);
        Replace(cluster, 3, s_new);
    }

    /// <summary>A new release on a copy of the excluded directory has the same handshake.</summary>
    [Fact]
    public void An_exclusion_ends_when_the_same_directory_and_run_announce_the_level()
    {
        var cluster = new TypedCluster(3, release: s_new);
        var outdated = cluster.Replace(3, s_old);
        cluster.Network.Until(() => cluster[1].Member.Rules.Outdated.IsExcluded(new(3)));

        outdated.Member.Facts.Announce(MemberFeatures.AllRules);

        cluster.Network.Until(() => outdated.Member.Serving);
    }

    [Fact]
    public void A_member_takes_nothing_from_one_that_uses_later_rules()
    {
        var cluster = new TypedCluster(3, release: s_new);
        var (later, follower) = (cluster.Leader, cluster.Follower);
        later.Member.Facts.Release = static () => new(RulesLevel.Latest + 1, false, 0, -1, 0);
        later.Member.Facts.Announce();

        cluster.Network.Until(() => !later.Member.Serving && follower.Member.Serving);

        Assert.Contains($"a later release: upgrade member {follower.Id}", follower.Member.Mesh.DownReason(new(later.Id)).Text);
    }

    [Fact]
    public void A_member_whose_segments_are_too_small_prevents_an_addition()
    {
        var cluster = new TypedCluster(3, release: s_new);
        var (leader, small) = (cluster.Leader, cluster.Follower);
        var own = leader.Member.Options.Windows with { Shrinks = false };
        string? Validate(int members) => leader.Member.Rules.Outdated.ValidateSize(leader.Member.Sessions.Configuration, own, members);
        Assert.Null(Validate(4));

        small.Member.Facts.Release = () => new(RulesLevel.Latest, false, 0, -1, (int)own.MinSegmentBytes(3));
        small.Member.Facts.Announce();
        cluster.Network.Run(100);

        Assert.Null(Validate(3));
        Assert.StartsWith($"member {small.Id} could not restart", Validate(4));
    }

    [Fact]
    public void A_malformed_result_fails_only_its_own_command()
    {
        var cluster = new TypedCluster(3);
        var client = cluster.Connect();
        var field = typeof(TypedFrontend).GetField("_clients", BindingFlags.NonPublic | BindingFlags.Instance)!;
        var connection = Assert.Single((IEnumerable<TypedConnection>)field.GetValue(cluster[1].Frontend)!);
        var request = new ByteWriter();
        request.Int32(PrimitiveRequest.MarkerOf(RulesLevel.Latest + 1)); // the leader takes it for a ZooKeeper request
        request.Bytes(new byte[32]);
        connection.Submit(1, request.Written);
        client.Join(2);

        Assert.Equal(AnswerCode.Invalid, client.AwaitAnswer(1));
        client.AwaitJoined(2);
    }

    /// <summary>Draws upgrades, rollbacks, outages, holds and waits, and compares the window with a model.</summary>
    [Fact, Trait("Tier", "Slow")]
    public void The_window_never_ends_early_and_always_ends()
    {
        for (ulong seed = 0; seed < Amounts.Seeds(4, 300); seed++)
            Search(seed);
    }

    private static void Search(ulong seed)
    {
        var random = new Prng(seed);
        var cluster = Upgraded(s_new);
        long upgradedAt = cluster.Network.Now.Micros - 1_500_000;
        for (int step = 0; step < 8 && IsOpen(); step++)
        {
            int id = 1 + (int)random.Below(3);
            bool hadOlder = !cluster.Members.TrueForAll(static m => m.Release!.IsLatest);
            bool wasHeld = cluster.Members.Exists(static m => m.Release == s_holding);
            cluster[id].Kill();
            cluster.Network.Run(random.Below(2) * random.Below(WindowMillis));
            Assert.True(IsOpen(), $"seed {seed}: it ended without member {id}");
            upgradedAt = hadOlder ? cluster.Network.Now.Micros : upgradedAt;
            Replace(cluster, id, ((TestRelease[])[s_old, s_new, s_new, s_new, s_holding])[random.Below(5)]);
            cluster.Network.Run(random.Below(WindowMillis));
            Write(cluster);
            bool mayEnd = cluster.Members.TrueForAll(static m => m.Release == s_new);
            long age = (cluster.Network.Now.Micros - upgradedAt) / 1000;
            Assert.True(IsOpen() || (mayEnd && age >= WindowMillis), $"seed {seed}: it ended after {age} ms, held before: {wasHeld}");
            Assert.False(IsOpen() && mayEnd && age > WindowMillis + 5_000, $"seed {seed}: it is open after {age} ms");
        }

        bool IsOpen() => cluster.Members.TrueForAll(static m => m.Member.Rules.InUse <= Releases.Of040);
    }

    private static TypedCluster Upgraded(TestRelease release, TestRelease? from = null)
    {
        var cluster = new TypedCluster(3, release: from ?? s_old);
        Write(cluster);
        for (int id = 1; id <= 3; id++)
            Replace(cluster, id, release);
        return cluster;
    }

    private static void Replace(TypedCluster cluster, int id, TestRelease release)
    {
        var member = cluster.Replace(id, release);
        cluster.Network.Until(() =>
            cluster.Members.TrueForAll(m =>
                m.Member.Serving && m.Member.Sessions.Configuration.IsVoter(new(member.Id), member.Member.Store.Identity.Directory)
            )
        );
        cluster.Network.Run(300);
    }

    private static void Write(TypedCluster cluster)
    {
        var client = cluster.Connect();
        client.Changed(1, "M", ("key", "value"));
        client.Bye();
        cluster.Network.Run(100);
    }

    private static void AssertInUse(TypedCluster cluster, RulesLevel level) =>
        Assert.All(cluster.Members, m => Assert.Equal(level, m.Member.Store.Identity.Rules));
}
