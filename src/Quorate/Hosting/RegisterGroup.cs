using Microsoft.Extensions.Logging;
using Quorate.Hosting;
using Quorate.Http;
using Quorate.Protocols.CasPaxos;
using Quorate.Runtime;
using Quorate.Runtime.Membership;
using Quorate.Runtime.Registers;
using Quorate.Storage;

namespace Quorate.Shell;

/// <summary>Runs a member of a <c>caspaxos</c> group in this process. Such a group stores registers and has no leader.</summary>
/// <param name="options">The member's options.</param>
/// <param name="logger">The logger for the member's events.</param>
public sealed class RegisterGroup(QuorateOptions options, ILogger logger)
    : PumpedGroup<RegisterMember>(options, logger, new RegisterMember())
{
    private static readonly TimeSpan s_changeTimeout = TimeSpan.FromSeconds(12); // shorter than the timeout of HTTP callers

    internal RegisterMetrics Metrics => Published as RegisterMetrics ?? RegisterMetrics.Empty;

    /// <summary>Reads or changes one register.</summary>
    /// <returns>
    /// The kind of answer, and the result if there is one. If the kind is <see cref="AnswerKind.Unknown"/>, the change may have been
    /// applied. If it is <see cref="AnswerKind.Busy"/>, the change was not applied.
    /// </returns>
    /// <exception cref="QuorateException">The member is not running, or is not part of its group.</exception>
    public async Task<(AnswerKind Kind, RegisterResult? Result)> ChangeAsync(
        RegisterChange change,
        CancellationToken cancellationToken = default
    )
    {
        var bytes = change.Encode();
        var (answered, answer) = await QueryAsync<(AnswerKind Kind, RegisterResult? Result)>(
                (member, answer) =>
                {
                    if (member.Group is not { } group || member.IsWithheld)
                        answer((AnswerKind.Busy, null));
                    else if (group.InactiveReason is { } aside)
                        throw new QuorateException($"this member is not part of the group, so ask another member: {aside}");
                    else
                        member.Registers.Change(bytes, (kind, result) =>
                            answer((kind, kind == AnswerKind.Value ? RegisterResult.Decode(result.Span) : null))
                        );
                },
                MemberRunner.QueryTimeout,
                cancellationToken
            )
            .ConfigureAwait(false);
        // A submitted change that times out may still be applied, so it is never reported as failed.
        return answered ? answer : (AnswerKind.Unknown, null);
    }

    /// <summary>Adds a member to the group.</summary>
    /// <remarks>
    /// Start the new member with a member list that contains the current members and the new one. The member then catches up and becomes a
    /// voter automatically.
    /// </remarks>
    /// <exception cref="QuorateException">The change was rejected, or is still in progress.</exception>
    public Task AddAsync(byte id, string address, CancellationToken cancellationToken = default) =>
        ChangeGroupAsync(MembershipChange.Add, id, address, cancellationToken);

    /// <summary>Removes a member from the group.</summary>
    /// <exception cref="QuorateException">The change was rejected, or is still in progress.</exception>
    public Task RemoveAsync(byte id, CancellationToken cancellationToken = default) =>
        ChangeGroupAsync(MembershipChange.Remove, id, "", cancellationToken);

    private async Task ChangeGroupAsync(MembershipChange change, byte id, string address, CancellationToken cancellationToken)
    {
        var (answered, wrong) = await QueryAsync<ChangeError?>(
                (member, answer) => member.Change(change, new ReplicaId(id), address, answer),
                s_changeTimeout,
                cancellationToken
            )
            .ConfigureAwait(false);
        if (!answered)
            throw AdminErrors.Create(
                new ChangeError(
                    ChangeFailure.Unknown,
                    "the change is still in progress: the group is scanning its registers (see quorate status)"
                )
            );
        if (wrong is { } error)
            throw AdminErrors.Create(error);
    }

    private protected override GroupProtocol Protocol => GroupProtocol.CasPaxos(new CasPaxosOptions());

    private protected override StorageOptions StorageOf(StorageOptions common) =>
        common with
        {
            SnapshotDueBytes = Options.SnapshotDueBytes,
            HasUnreplicatedRecords = true,
            MayResetDirectory = Membership.OthersAreAQuorum,
        };

    private protected override LoopMetrics CollectMetrics(Member member)
    {
        var state = Kind.Registers;
        return new RegisterMetrics
        {
            Links = MemberLinks.Of(Kind.Configuration, member.Options.Self, member.Mesh, Metrics.Links),
            LowSpace = state.LowSpace,
            Registers = Kind.Count,
            Bytes = state.Table.Bytes,
            Applied = state.AppliedIndex,
            Waiting = state.Waiting,
            Answered = state.Answered,
            HistoryConflicts = Kind.Conflicts.Length,
        };
    }

    private protected override MemberStatus Describe(Member member)
    {
        var state = Kind.Registers;
        return StatusOf(member) with
        {
            Role = !member.Formed
                ? "forming"
                : Kind.Group switch
                {
                    { InactiveReason: not null } => "aside",
                    { Votes: false } => "learner",
                    _ => "peer",
                },
            Epoch = Kind.Group?.Epoch.Number ?? 0,
            Change = Kind.Activity,
            QuorumLoss = Kind.QuorumLoss,
            HistoryConflicts = Kind.Conflicts,
            WithoutVote = [.. Kind.WithoutVote.Select(static id => (int)id.Value)],
            Applied = state.AppliedIndex,
            Nodes = Kind.Count,
            DataBytes = state.Table.Bytes,
            LowSpace = state.LowSpace,
            Members =
            [
                .. Kind.Configuration.Members.Select(m =>
                    m.Id == member.Options.Self
                        ? new MemberView(m.Id.Value, m.Address, m.Voter, true, state.AppliedIndex, Http)
                        : MemberViews.FromLink(member.Mesh, m.Id, m.Address, m.Voter)
                ),
            ],
        };
    }
}

/// <summary>The metrics snapshot of a register group member.</summary>
internal sealed record RegisterMetrics : LoopMetrics
{
    public static RegisterMetrics Empty { get; } = new();

    public bool LowSpace { get; init; }
    public int Registers { get; init; }
    public long Bytes { get; init; }
    public long Applied { get; init; }
    public int Waiting { get; init; }
    public long Answered { get; init; }
    public int HistoryConflicts { get; init; }
}
