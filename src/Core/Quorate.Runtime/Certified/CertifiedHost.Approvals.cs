using Quorate.Protocols.Pbft;
using Quorate.Runtime.Membership;
using Quorate.Runtime.Signatures;

namespace Quorate.Runtime.Certified;

// Membership changes (pbft.md §17 H7). An operator's approval is signed by this member and counts once it is applied. The change takes
// effect when f + 1 members have approved it.
internal sealed partial class CertifiedHost
{
    private readonly List<(Approval Approval, Action<ChangeFailure?, string> Answer)> _approvals = [];

    private string Scheduled => $"approved by enough members: effective after position {_state.Membership.Latest.Above}";

    /// <summary>
    /// Approves adding or replacing <paramref name="with"/>, or else removing <paramref name="without"/>. The answer reports the outcome
    /// once the approval is applied.
    /// </summary>
    public void Approve(ConfiguredMember? with, ReplicaId without, Func<int, string?> validateSize, Action<ChangeFailure?, string> answer)
    {
        var latest = _state.Membership.Latest;
        var change = new KeyedChange(with, without);
        if ((change.Validate(latest.Configuration) ?? change.ValidateGrowth(latest.Configuration, validateSize)) is { } wrong)
        {
            bool isApproved =
                _state.Membership.Electorates is [.., var former, _] && change.Leads(former.Configuration, latest.Configuration);
            answer(isApproved ? null : ChangeFailure.Refused, isApproved ? Scheduled : wrong);
            return;
        }
        var approval = new Approval(latest.Number, change.ApplyTo(latest.Configuration));
        var asked = (approval, answer);
        _approvals.Add(asked);
        Ask(ProposalKind.Configuration, approval.Wanted, default, (outcome, reason) =>
        {
            if (ChangeOutcome.ErrorOf(outcome, reason) is { } why && _approvals.Remove(asked))
                answer(why.Kind, why.Text);
        });
    }

    /// <summary>
    /// Writes a joining member's first record from its keys file, because it cannot learn the electorate from the log (pbft.md, What
    /// the host must do, 9).
    /// </summary>
    private void Invite(ReplicaId self, ulong seed)
    {
        var log = _store.Journal.Partition(Partition);
        if (_group.Later.Count == 0 || log.Recover(self, seed) is not { Records.Count: 0, RecordsLost: false })
            return;
        var outbox = new Outbox();
        outbox.PersistRecord(1, new StableRecord([.. _group.Later], null, null, []).ToPayload());
        foreach (ref readonly var action in outbox.Actions)
            log.Gather(action, outbox.EntriesOf(action));
    }

    /// <summary>
    /// Describes every electorate since bootstrap. The state has only the last three, but a joining member may have to verify the log from
    /// its first slot, or an old snapshot. The handover checkpoints supply the others.
    /// </summary>
    public KeyedGroup Describe()
    {
        var all = new List<Electorate>(_state.Membership.Electorates);
        var former = _core.State.Handovers.SelectMany(static h => h.Membership.Electorates).Concat(_group.Later).ToList();
        while (former.Find(e => e.Number + 1 == all[0].Number) is { } before)
            all.Insert(0, before);
        return new(_group.Formed.Protocol, _group.Formed.Members, all is [{ Number: 0 }] ? [] : all, _group.Rules);
    }

    /// <summary>Answers the operator if the applied approval is this member's.</summary>
    private void OnApproval(ulong origin, Approval approval, ApprovalOutcome outcome)
    {
        if (origin != _self.Directory)
            return;
        // The core may have signed another number than the applied one, and an operator may have repeated the command meanwhile.
        var waiting = _approvals.FindAll(a => KeyedChange.AreEqual(a.Approval.Wanted, approval.Wanted));
        _approvals.RemoveAll(waiting.Contains);
        var latest = _state.Membership.Latest;
        if (outcome == ApprovalOutcome.Void && KeyedChange.AreEqual(latest.Configuration, approval.Wanted))
            outcome = ApprovalOutcome.Scheduled; // enough other members were faster
        string text = outcome switch
        {
            ApprovalOutcome.Counted => $"approved; the change needs matching approvals from {latest.WeakQuorum} members",
            ApprovalOutcome.Scheduled => Scheduled,
            _ => "another change is under way, or has just completed: check the members and repeat the approval",
        };
        waiting.ForEach(a => a.Answer(outcome == ApprovalOutcome.Void ? ChangeFailure.Busy : null, text));
    }
}
