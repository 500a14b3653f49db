using Quorate.Cli.Recover;
using Quorate.Commands;
using Quorate.Recovery;
using Quorate.Runtime.Joining;

namespace Quorate.Cli.Tests.Restore;

/// <summary>
/// Judges what <c>quorate recover --join</c> offers and accepts in drawn clusters (joining.md §8). The operator follows each printed line,
/// and also tries every choice with all confirmations. Each rule is compared with the truth, not with the survey.
/// </summary>
[Trait("Tier", "Slow")]
public sealed class AdviceSearchTests
{
    private static readonly RecoveryChoice s_none = new(new(default, 0, 0, false, false), false, null, []);

    private static IEnumerable<DrawnCluster> All => Enumerable.Range(0, 2_000).Select(static seed => new DrawnCluster(seed));

    [Fact]
    public void Nothing_is_offered_or_done_beside_a_process_whose_data_is_unknown() =>
        Check(All.Where(static c => c.HasUnknownProcess), static c => OffersOf(c) is [] && !AcceptedBy(c).Any());

    [Fact]
    public void A_serving_cluster_is_never_replaced() =>
        Check(All.Where(static c => c.Serves), static c =>
            !OffersOf(c).Any(static line => line[0] == "--use")
            && AcceptedBy(c)
                .All(plan =>
                    plan is RecoveryPlan.GroupRepair || (plan is RecoveryPlan.Retirement r && r.Retired.Cluster != c.Clusters[0].Cluster)
                )
        );

    [Fact]
    public void Each_group_without_a_quorum_gets_its_own_remedy_and_no_other_group_does() =>
        Check(
            All.Where(static c =>
                c is { Serves: true, Clusters.Length: 1, HasUnknownProcess: false } && !c.Fates.ContainsValue(Fate.AnswersAsEarlierRelease)
            ),
            static c =>
                c.Partitions.Where(c.IsStalled)
                    .GroupBy(static p => p.Group)
                    .Select(g => g.All(p => p.Voters.Any(c.Runs)) ? $"--group {g.Key}" : $"quorate groups delete {g.Key}")
                    .SequenceEqual(OffersOf(c).Select(static line => string.Join(' ', line[..(line[0] == "--group" ? 2 : 4)])))
        );

    [Fact]
    public void A_repair_removes_only_lost_members_and_changes_only_stalled_partitions() =>
        CheckPlans<RecoveryPlan.GroupRepair>(
            static (c, repair) =>
                !repair.Removed.Any(m => c.Runs(m.Id.Value))
                && repair.Holders.All(holder =>
                    holder
                        .Order.Partitions!.Select(number => c.Partitions[number - 1])
                        .All(p =>
                            c.IsStalled(p)
                            && p.Voters.Where(c.Runs).Min() == holder.Member.Id
                            && p.Voters.All(id => c.Runs(id) || repair.Removed.Any(m => m.Id.Value == id))
                        )
                )
        );

    [Fact]
    public void A_new_cluster_has_higher_tokens_than_every_known_one_and_none_of_them_can_displace_it() =>
        CheckPlans<RecoveryPlan.Creation>(
            static (c, creation) =>
                c.Clusters.All(old =>
                    creation.Order.Above >> 32 >= old.Epoch && ClusterSighting.Decode(creation.Order.Lost)!.Lineage.Contains(old.Cluster)
                )
        );

    [Fact]
    public void A_copy_is_used_or_its_loss_is_announced_with_the_way_back() =>
        CheckPlans<RecoveryPlan.Creation>(
            static (c, creation) =>
                creation.Order.Source == RecoverySource.Copies
                || c.Members.Where(m => c.Runs(m.Id.Value))
                    .All(m => creation.Text.Contains("NOT USED") && SurveyText.Done(creation).Contains($"identity.{m.Directory:x16}"))
        );

    [Fact]
    public void Every_offered_line_is_accepted_and_none_without_its_confirmation() =>
        Check(All, static c =>
            OffersOf(c)
                .Where(static line => line[0] != "quorate")
                .Select(Parse)
                .All(choice =>
                    TryPlan(c, choice) is not null && (choice.Gone is [] || TryPlan(c, choice with { Gone = choice.Gone[1..] }) is null)
                )
        );

    [Fact]
    public void An_unrelated_process_does_not_prevent_a_recovery() =>
        Check(All.Where(static c => c is { HasUnknownProcess: true, Serves: false }), static c =>
            TryPlan(c, Parse(["--use", "empty"]) with { Gone = AddressesOf(c), Unrelated = AddressesOf(c) }) is not null
        );

    private static void Check(IEnumerable<DrawnCluster> clusters, Predicate<DrawnCluster> rule)
    {
        var all = clusters.ToList();
        Assert.InRange(all.Count, 30, int.MaxValue);
        var wrong = all.FindAll(c => !rule(c));
        Assert.True(
            wrong is [],
            $"{wrong.Count} of {all.Count} clusters break the rule, such as: {wrong.MinBy(static c => c.Members.Length)}"
        );
    }

    private static void CheckPlans<T>(Func<DrawnCluster, T, bool> rule) =>
        Check(All.Where(static c => AcceptedBy(c).OfType<T>().Any()), c => AcceptedBy(c).OfType<T>().All(plan => rule(c, plan)));

    /// <summary>Returns the words of each line that the listing offers.</summary>
    private static string[][] OffersOf(DrawnCluster cluster) =>
        [
            .. (TryPlan(cluster, s_none)?.Text ?? "")
                .Split('\n')
                .Where(static line =>
                    line.StartsWith("    --", StringComparison.Ordinal) || line.StartsWith("    quorate", StringComparison.Ordinal)
                )
                .Select(static line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries)),
        ];

    private static string[] AddressesOf(DrawnCluster cluster) =>
        [.. cluster.Clusters.SelectMany(static c => c.Members.Configuration.Members).Select(static m => m.Address)];

    private static IEnumerable<RecoveryPlan> AcceptedBy(DrawnCluster cluster) =>
        Enum.GetNames<RecoverySource>()
            .Select(static source => Parse(["--use", source]))
            .Concat(cluster.Partitions.Select(static p => p.Group).Distinct().Select(static group => Parse(["--group", group])))
            .Concat(cluster.Clusters.Select(static c => s_none with { Retired = c.Cluster }))
            .Select(choice =>
                TryPlan(cluster, choice with { Gone = AddressesOf(cluster), AcceptsLowerTokens = true, AcceptsLaterBackup = true })
            )
            .OfType<RecoveryPlan>();

    private static RecoveryChoice Parse(string[] words)
    {
        var flags = words.Chunk(2).ToDictionary(static pair => pair[0], static pair => pair[1]);
        var source = Enum.Parse<RecoverySource>(flags.GetValueOrDefault("--use", "copies"), ignoreCase: true);
        return new(
            s_none.Order with
            {
                Source = source,
            },
            flags.ContainsKey("--use"),
            null,
            flags.GetValueOrDefault("--gone")?.Split(',') ?? []
        )
        {
            Group = flags.GetValueOrDefault("--group"),
            HasLocalBackup = flags.ContainsKey("--backup"),
        };
    }

    /// <summary>Returns null for a refusal.</summary>
    private static RecoveryPlan? TryPlan(DrawnCluster cluster, RecoveryChoice choice)
    {
        try
        {
            return new InstanceRecovery(cluster.Survey, choice).Plan();
        }
        catch (CommandException)
        {
            return null;
        }
    }
}
