using Quorate.Hosting;
using Quorate.Http;
using Quorate.PeerCalls;
using Quorate.Runtime;
using Quorate.Runtime.Bootstrap;
using Quorate.Runtime.Frontends;
using Quorate.Runtime.Joining;
using Quorate.Runtime.Membership;
using Quorate.Runtime.Sessions;
using Quorate.Transport.Sockets;
using Quorate.Wire;

namespace Quorate.Recovery;

/// <summary>Authenticates and answers one request of the recovery command (joining.md §8). Files are accessed off the event loop.</summary>
internal sealed class RecoveryCall(MemberRunner runner, Instance instance, Suspension suspension, BackupInspector backups)
{
    private readonly SocketNetwork _network = runner.Network;

    public static CallProtocol<RecoveryRequest, RecoveryReply> Protocol { get; } =
        new(Transport.FrameKind.Recovery, 2 * FilePiece.MaxBytes, RecoveryJson.Default.RecoveryRequest, RecoveryJson.Default.RecoveryReply);

    private QuorateOptions Options => runner.Options;

    public IConnectionOwner Accept() =>
        new IncomingCall<RecoveryRequest, RecoveryReply>(Protocol, _network, (request, caller) => Task.FromResult(Answer(request, caller)));

    private RecoveryReply Answer(RecoveryRequest request, string caller)
    {
        RecoveryReply reply;
        try
        {
            reply = Authenticate(request) ?? Execute(request);
        }
        catch (Exception failure)
        {
            reply = new(Error: failure.Message.ReplaceLineEndings(" ")); // no failure of a step may stop the instance
        }
        Audit(caller, request, reply);
        return reply;
    }

    private RecoveryReply? Authenticate(RecoveryRequest request)
    {
        var key = new OperatorKey(Options.Data);
        return SecretSettings.AuthenticatesMembers(Options) || key.Matches(request.Key ?? "")
            ? null
            : new(
                Error: $"its peer port requires no secret, so the command needs the operator's key. Run it as a user who can read {key.File}",
                KeyFile: key.File
            );
    }

    private RecoveryReply Execute(RecoveryRequest request) =>
        request.Step switch
        {
            RecoveryStep.Survey => AddBackups(OnLoop(() => CheckDirectory(request) ?? Survey())),
            _ when request.ClusterName != Options.ClusterName => new(Error: $"it belongs to the cluster {Options.ClusterName}"),
            RecoveryStep.Suspend or RecoveryStep.SuspendServing => OnLoop(() => Suspend(request)),
            RecoveryStep.RemoveMember => OnLoop(() => RemoveMember(request)),
            RecoveryStep.Forget => Forget(request),
            RecoveryStep.InspectBackup when request.File is { } file => backups.Inspect(file.Name),
            RecoveryStep.Resume => suspension.End(request.Run),
            _ => suspension.Execute(request),
        };

    /// <summary>If the event loop ends first, it closes the connection, and the command repeats its request.</summary>
    private RecoveryReply OnLoop(Func<RecoveryReply> step)
    {
        var reply = new TaskCompletionSource<RecoveryReply>(TaskCreationOptions.RunContinuationsAsynchronously);
        _network.Post(() => reply.SetResult(step()));
        return reply.Task.Wait(MemberRunner.QueryTimeout) ? reply.Task.Result : new(Error: "its event loop does not respond");
    }

    private RecoveryReply Survey()
    {
        if (instance.IsSuspended)
            return Suspension.Busy;
        var w = new ByteWriter(1024);
        var card = instance.CreateCard();
        card.Write(w);
        return new(
            Card: w.Written.ToArray(),
            Copy: card.Member is { HasLog: true } ? Describe(runner.Member!) : null,
            Epoch: instance.View.Discovery?.Notices?.Max(static notice => (uint?)notice.Epoch),
            Successor: instance.Clusters.FindSuccessor(instance.View.Discovery)?.Encode(),
            Wait: instance.Candidate is { } candidate
                ? new(instance.WallMillis - candidate.UnservedMicros / Instant.MicrosPerMilli, candidate.HasSeenServing)
                : null
        );
    }

    private static SurvivingCopy Describe(Member member)
    {
        var log = member.Store.Journal.Partition(0).Map;
        SurveyedPartition[] partitions =
        [
            .. from g in member.Groups!.Catalog.Groups
            where g.State == GroupState.Listed && LostQuorum.Validate(g) is null
            from p in g.Partitions
            where p.State == GroupState.Listed
            let voters = p.Present.Members.Where(static m => m.Voter).Select(static m => m.Id.Value)
            select new SurveyedPartition(g.Name, p.Number, [.. voters]),
        ];
        return new(
            log.LastTerm,
            log.Last,
            FindLastWriteMillis(member, log),
            member.Managed!.Namesakes.ServedMillis,
            CanVote: !member.HasOlderCopy,
            [.. partitions.Select(static p => p.Voters)],
            member.Sessions.Table.Epoch,
            member.Managed.StartedMillis,
            partitions,
            member.Store.DataDirectory,
            [.. FindEndangeredGroups(member)],
            [.. FindStalledVolatileGroups(member)]
        );
    }

    private static IEnumerable<string> FindStalledVolatileGroups(Member member) =>
        from g in member.Groups!.Catalog.Groups
        where g is { State: GroupState.Listed, IsVolatile: true }
        where g.Partitions.Any(p => !member.Health.Survey.Of(g, p).CanElect)
        select g.Name;

    private static IEnumerable<string> FindEndangeredGroups(Member member) =>
        from g in member.Groups!.Catalog.Groups
        where g is { State: GroupState.Listed, Storage: GroupRow.Memory }
        where g.Partitions.Any(p => member.Health.Survey.Of(g, p).Needs(member.Options.Self))
        select g.Name;

    /// <summary>After a restart without a quorum, the member has not applied its log. It serves no client, so it may wait for the disk.</summary>
    private static long FindLastWriteMillis(Member member, LogMap log)
    {
        const int MaxReads = 32;
        for (long index = log.Last; !member.Serving && index > Math.Max(member.Sessions.AppliedIndex, log.Last - MaxReads); index--)
            if (
                member.Store.TryReadNow(0, index, out var entry)
                && entry.Kind == EntryKind.Command
                && Command.TryRead(entry.Payload, out var command)
            )
                return command.Stamp;
        return member.Sessions.Table.LastWriteMillis;
    }

    private RecoveryReply AddBackups(RecoveryReply survey)
    {
        try
        {
            return survey with { Backups = InstanceDiscovery.BackupsOf(Options) };
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return survey with { Warnings = [$"its backups are unknown: {failure.Message}"] };
        }
    }

    private RecoveryReply Suspend(RecoveryRequest request) =>
        instance.IsStopping ? new(Error: "it is stopping. Run the command again when it has exited")
        : request.Step == RecoveryStep.Suspend && runner.Member is { Serving: true } ? new(Error: "its cluster has regained a quorum")
        : CheckDirectory(request) ?? suspension.Begin(request.Run);

    /// <summary>The operator may have confirmed a choice long after the survey on which it rests.</summary>
    private RecoveryReply? CheckDirectory(RecoveryRequest request) =>
        request.Directory is { } surveyed && surveyed != instance.Directory.Directory
            ? new(Error: "its data has been replaced since this command began, possibly by another recovery. Run the command again")
            : null;

    /// <summary>Every member receives the request until it has applied the removal, which the leader proposes.</summary>
    private RecoveryReply RemoveMember(RecoveryRequest request)
    {
        if (instance.IsSuspended)
            return Suspension.Busy;
        if (runner.Member is not { Serving: true } member)
            return new(Error: "it does not serve. Run the command again");
        if (Array.Find(member.Sessions.Configuration.Members, m => m.Directory == request.Removed) is not { } lost)
            return new();
        if (member.PeerView.IsLinked(lost.Id))
            return new(Error: $"member {lost.Id.Value} is not gone: it is connected to this member");
        if (member.Membership.Validate(MembershipChange.Remove, lost.Id, "") is null)
            member.Membership.Change(MembershipChange.Remove, lost.Id, "", static _ => { }); // the next request sees the outcome
        return new(IsPending: true);
    }

    private RecoveryReply Forget(RecoveryRequest request)
    {
        ClusterNotices.Delete(Options, request.Retired);
        return OnLoop(() => ForgetOnLoop(request));
    }

    private RecoveryReply ForgetOnLoop(RecoveryRequest request)
    {
        if (instance.IsSuspended)
            return Suspension.Busy;
        if (ClusterSighting.Decode(request.Kept) is not { } kept || runner.Member?.ClusterId == request.Retired)
            return new(Error: "it cannot forget its own cluster. Run the command again");
        instance.Forget(request.Retired, kept);
        return new();
    }

    private void Audit(string caller, RecoveryRequest request, RecoveryReply reply)
    {
        bool isOrder =
            request.Step
            is RecoveryStep.Suspend
                or RecoveryStep.SuspendServing
                or RecoveryStep.Create
                or RecoveryStep.RemoveMember
                or RecoveryStep.RecoverPartitions
                or RecoveryStep.Retire
                or RecoveryStep.Forget;
        if (!isOrder || reply.IsPending)
            return;
        string who = reply.KeyFile is null ? IAudit.Operator : caller;
        string what = $"recover {request.Step} {request.Order?.Source}".TrimEnd().ToLowerInvariant();
        instance.Audit?.Changed(
            new(who, caller, what, Options.ClusterName, reply.Error is { } error ? IAudit.Refused + error : IAudit.Done)
        );
    }
}
