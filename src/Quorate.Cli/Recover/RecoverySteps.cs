using System.Diagnostics;
using Quorate.Commands;
using Quorate.Recovery;
using Quorate.Runtime.Joining;

namespace Quorate.Cli.Recover;

/// <summary>Carries out a confirmed recovery at the running instances (joining.md §8, steps 2 to 5).</summary>
internal sealed class RecoverySteps(RecoveryClient client, InstanceSurvey survey, CancellationToken interrupt)
{
    private static readonly TimeSpan s_renewInterval = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_pollInterval = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan s_catchUpTimeout = TimeSpan.FromMinutes(1);

    public Task RunAsync(RecoveryPlan plan) =>
        plan switch
        {
            RecoveryPlan.Creation creation => CreateAsync(creation.Target, creation.Order, creation.LocalBackup),
            RecoveryPlan.Retirement retirement => RetireAsync(retirement.Retired, retirement.Kept),
            RecoveryPlan.GroupRepair repair => RepairAsync(repair),
            _ => throw new ArgumentException("A listing has no steps.", nameof(plan)),
        };

    /// <param name="localBackup">A backup on this machine that the target needs, or null.</param>
    public Task CreateAsync(SurveyedInstance target, RecoveryOrder order, string? localBackup) =>
        WhileSuspendedAsync(survey.Instances, RecoveryStep.Suspend, async () =>
        {
            if (order.Source != RecoverySource.Copies)
                foreach (
                    int lease in await Task.WhenAll(survey.Copies.Where(static i => !i.IsOfEarlierRelease).Select(FindLongestLeaseAsync))
                )
                    order = order with { MaxLeaseMillis = Math.Max(order.MaxLeaseMillis, lease) };
            foreach (var survivor in survey.Copies.Where(other => order.Source == RecoverySource.Copies && other != target))
                await CopyStoreAsync(survivor, target);
            if (localBackup is not null)
                await SendBackupAsync(localBackup, target);
            await CallAllAsync(survey.Instances, new(RecoveryStep.Renew)); // a survivor that has run again may have newer writes
            interrupt.ThrowIfCancellationRequested();
            var reply = await client.CallAsync(target.Address, new(RecoveryStep.Create, Order: order));
            foreach (string warning in reply.Warnings ?? [])
                Console.Error.WriteLine($"warning: {warning}");
            Console.WriteLine($"Created {ClusterText.NameOf(ClusterSighting.Decode(reply.Created)!.Cluster)} at {target.Address}.");
            await CallAllAsync(survey.Instances.Except([target]), new(RecoveryStep.Retire, Kept: reply.Created));
        });

    /// <summary>Candidates forget the cluster before members do, because a candidate's card could make a member yield again.</summary>
    public async Task RetireAsync(ClusterSighting retired, ClusterSighting kept)
    {
        var members = survey.MembersOf(retired);
        await WhileSuspendedAsync(members, RecoveryStep.SuspendServing, async () =>
        {
            await CallAllAsync(survey.MembersOf(kept), new(RecoveryStep.Survey)); // fails if another run retires that cluster
            await CallAllAsync(members, new(RecoveryStep.Retire, Kept: kept.Encode()));
        });
        foreach (var instances in survey.Instances.GroupBy(static i => i.Card.Member is not null).OrderBy(static same => same.Key))
            await CallAllAsync(instances, new(RecoveryStep.Forget, Retired: retired.Cluster, Kept: kept.Encode()));
    }

    /// <summary>The removal comes first, so that a voter that returns can never form a second quorum (joining.md §8.1).</summary>
    private async Task RepairAsync(RecoveryPlan.GroupRepair repair)
    {
        var members = survey
            .Copies.Where(static i => i.Card.Member!.IsServing)
            .Union(repair.Holders.Select(static holder => holder.Member))
            .ToArray();
        foreach (var lost in repair.Removed)
            await Task.WhenAll(
                members.Select(i => client.CallAsync(i.Address, new(RecoveryStep.RemoveMember, Removed: lost.Directory), interrupt))
            );
        foreach (var (holder, order) in repair.Holders)
        {
            await WaitForMemoryGroupsAsync(holder);
            await WhileSuspendedAsync([holder], RecoveryStep.SuspendServing, () =>
                client.CallAsync(holder.Address, new(RecoveryStep.RecoverPartitions, Order: order))
            );
        }
    }

    /// <summary>The previous holder has lost its replicas in memory. Only the losses that the operator has confirmed are allowed.</summary>
    private async Task WaitForMemoryGroupsAsync(SurveyedInstance holder)
    {
        for (var waited = Stopwatch.StartNew(); ; await Task.Delay(s_pollInterval, interrupt))
        {
            var copy = (await client.CallAsync(holder.Address, new(RecoveryStep.Survey), interrupt)).Copy;
            if (copy?.EndangeredGroups!.Except(holder.Reply.Copy!.EndangeredGroups!).FirstOrDefault() is not { } group)
                return;
            if (waited.Elapsed >= s_catchUpTimeout)
                throw new CommandException(
                    $"the memory group {group} needs member {holder.Id}, so its partitions were not recovered. Run the command again",
                    1
                );
        }
    }

    private async Task<int> FindLongestLeaseAsync(SurveyedInstance copy)
    {
        var reply = await client.CallAsync(copy.Address, new(RecoveryStep.InspectCopy), interrupt);
        if (reply.Warnings is [var reason, ..])
            Console.Error.WriteLine($"warning: the leases of member {copy.Id} are unknown, so only --max-lease covers them: {reason}");
        else if (reply.LeaseMillis > 0)
            Console.WriteLine(
                $"Member {copy.Id} shows a lease or session of {reply.LeaseMillis / 1_000} s, so clients are refused for at least that long."
            );
        return reply.LeaseMillis ?? 0;
    }

    private async Task WhileSuspendedAsync(SurveyedInstance[] instances, RecoveryStep suspend, Func<Task> work)
    {
        try
        {
            await CallAllAsync(instances, new(suspend));
            var working = work();
            while (await Task.WhenAny(working, Task.Delay(s_renewInterval, CancellationToken.None)) != working)
                await Task.WhenAll(instances.Select(i => client.TryCallAsync(i.Address, new(RecoveryStep.Renew)))); // the next step reports a failure
            await working;
        }
        finally
        {
            await Task.WhenAll(instances.Select(ResumeAsync));
        }
    }

    private async Task ResumeAsync(SurveyedInstance instance)
    {
        try
        {
            await client.CallAsync(instance.Address, new(RecoveryStep.Resume));
        }
        catch (CommandException failure)
        {
            Console.Error.WriteLine($"warning: cannot resume {failure.Message}. If it is running, it resumes by itself within a minute");
        }
    }

    private async Task CopyStoreAsync(SurveyedInstance from, SurveyedInstance to)
    {
        var listing = await client.CallAsync(from.Address, new(RecoveryStep.ListFiles), interrupt);
        foreach (var piece in listing.Files!.SelectMany(static file => file.Split()))
        {
            var read = (await client.CallAsync(from.Address, new(RecoveryStep.ReadFile, File: piece), interrupt)).Files![0];
            if (read is { Offset: > 0, Bytes: [] })
                continue; // the first piece has set the length
            await WriteAsync(to, read with { Name = $"{RecoveryDirectory.CopiesName}/{from.Card.Directory:x}/{piece.Name}" });
        }
    }

    private async Task SendBackupAsync(string path, SurveyedInstance to)
    {
        foreach (var piece in new FilePiece(RecoveryDirectory.BackupName, new FileInfo(path).Length).Split())
            await WriteAsync(to, piece.ReadFrom(path));
    }

    private Task<RecoveryReply> WriteAsync(SurveyedInstance to, FilePiece piece) =>
        client.CallAsync(to.Address, new(RecoveryStep.WriteFile, File: piece), interrupt);

    private Task<RecoveryReply[]> CallAllAsync(IEnumerable<SurveyedInstance> instances, RecoveryRequest request) =>
        Task.WhenAll(
            instances.Select(instance => client.CallAsync(instance.Address, request with { Directory = instance.Card.Directory }))
        );
}
