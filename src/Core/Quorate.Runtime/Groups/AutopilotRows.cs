using Quorate.Runtime.Membership;
using Quorate.Runtime.Sessions;
using Quorate.Wire;

namespace Quorate.Runtime.Groups;

/// <summary>
/// Writes the rows of the catalog that direct the autopilot (joining.md §5). The answer to an operator is an error, or
/// <see langword="null"/> on success.
/// </summary>
internal sealed class AutopilotRows(SessionHost root, RulesMonitor rules, ICatalog catalog, InternalClient client)
{
    private long _update;

    /// <summary>Pauses or resumes the autopilot for an operator.</summary>
    public void Pause(bool isPaused, Action<ChangeError?> answer) =>
        Send(Since.Autopilot, GroupOperation.Pause, w => w.Bool(isPaused), answer);

    /// <summary>Sets the target number of voters for an operator.</summary>
    public void SetTarget(VoterTargetRow target, Action<ChangeError?> answer) =>
        Send(Since.VoterTarget, GroupOperation.SetVoterTarget, w => w.Bytes(target.Encode()), answer);

    /// <summary>Replaces the row that this member has applied, if the rules level allows. The caller repeats it until it succeeds.</summary>
    public void UpdateTarget(VoterTargetRow next, Action? done = null)
    {
        var present = catalog.VoterTarget;
        if (next == present || client.IsPending(_update) || rules.InternalLevel < Since.VoterTarget)
            return;
        _update = client.Enqueue(
            GroupOperation.SetVoterTarget,
            w => w.Bytes([.. next.Encode(), .. present.Encode()]),
            code =>
            {
                if (code == AnswerCode.Done)
                    done?.Invoke();
            }
        );
    }

    /// <summary>Raises a recorded target to the voters that an operator has added, so that a later conversion keeps them.</summary>
    public void FollowManualPromotions()
    {
        int voters = root.Configuration.VoterCount;
        Mutants.Swap(Mutant.ManualVotersNotRecorded, ref voters, 0);
        if (catalog.VoterTarget is { Voters: > 0 } recorded && recorded.Voters < voters)
            UpdateTarget(new VoterTargetRow(voters, Setting: 0));
    }

    private void Send(RulesLevel level, GroupOperation operation, Action<ByteWriter> arguments, Action<ChangeError?> answer)
    {
        var unknown = ChangeError.Unknown("the leader changed: repeat this command");
        if (rules.Request(level, "a change of the autopilot") is { } refusal)
            answer(ChangeError.Refused(refusal));
        else
            client.Enqueue(operation, arguments, code => answer(code == AnswerCode.Done ? null : unknown), () => answer(unknown), level);
    }
}
