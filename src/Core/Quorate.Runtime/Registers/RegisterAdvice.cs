using Quorate.Runtime.Health;
using Quorate.Runtime.Membership;
using Quorate.Storage;

namespace Quorate.Runtime.Registers;

/// <summary>Says how to repair a register group whose voters have lost records or run on older copies. No command can recover one.</summary>
/// <param name="copy">The member that has voted on an older copy, or none.</param>
internal sealed class RegisterAdvice(PeerView peers, MemberStore store, ReplicaId copy)
{
    private const string MoveAway = "stop every process with that id, move its data directory away, and start it with an empty one";
    private const string Newest = "If the newest disks of these members still exist, start them with those. Otherwise,";

    /// <summary>Gets the members that use older copies of their directories.</summary>
    public ReplicaId[] OlderCopies =>
        [.. VotersWhere(peers.RunsOnOlderCopy).Append(copy).Where(static id => !id.IsNone).Distinct().Order()];

    /// <summary>Gets the running members whose votes do not count yet. All members of a register group are meant to vote.</summary>
    public ReplicaId[] WithoutVote =>
        [
            .. peers
                .KnownConfiguration.Members.Where(m => peers.DirectoryOf(m.Id) != 0 && !(m.Voter && IsCurrent(m.Id)))
                .Select(static m => m.Id),
        ];

    /// <summary>Gets a value indicating whether the voters that have their current records, or are unreachable, are no majority.</summary>
    public bool IsQuorumLost => !AreQuorum(id => !HasLost(id) && !IsOlder(id));

    public string Loss => $"the quorum is permanently lost: too many voters came back without their current records. {Remedy}";

    public string Conflict =>
        $"{Describe(copy)}. Stop the applications that rely on the registers, and check the registers after the repair. {Remedy}";

    private string Remedy =>
        store.History.Witnesses is [var witness, ..]
            ? $"This member's knowledge is outdated, so follow the advice in the status of member {witness}"
        : AreQuorum(IsCurrent) ? $"Do this for {ListFormat.Members(OlderCopies)}: {MoveAway}"
        : !IsQuorumLost || VotersWhere(id => peers.DirectoryOf(id) == 0).Length > 0
            ? "Do not empty any data directory. First start the missing members, and read this status again. If they are lost, start them empty"
        : !AreQuorum(MayContinue) ? $"{Newest} start all members with empty data directories, and write the registers again"
        : $"Do not empty the older copies at {ListFormat.Members(OlderCopies)}. {Newest} only the values in the copies can be kept. "
            + $"For that, do this for {ListFormat.Members(VotersWhere(id => !IsOlder(id) && !HasLost(id)))}: {MoveAway}";

    /// <summary>The log names no remedy, because that changes as further members return.</summary>
    public static string LogLine(ReplicaId copy) =>
        copy.IsNone ? "the history conflict has ended" : $"{Describe(copy)}. Run `quorate status` for the remedy";

    private static string Describe(ReplicaId copy) =>
        $"history conflict: member {copy.Value} may have voted on an older copy of its data directory, so two quorums may have "
        + "acknowledged different values for a register. All members have stopped serving";

    private bool IsOlder(ReplicaId id) => id == copy || peers.RunsOnOlderCopy(id);

    /// <summary>Determines whether a copy would vote if only copies remained. None of those may know a newer state of it.</summary>
    private bool MayContinue(ReplicaId id) => peers.RunsOnOlderCopy(id) && peers.FactOf(id)?.Registers is { IsBehindCopy: false };

    private bool IsCurrent(ReplicaId id) => peers.DirectoryOf(id) != 0 && !HasLost(id) && !IsOlder(id);

    private bool HasLost(ReplicaId id) =>
        peers.DirectoryOf(id) is not 0 and var directory && !peers.KnownConfiguration.Names(id, directory);

    private bool AreQuorum(Func<ReplicaId, bool> counts) => FailureTolerance.Of(peers.KnownConfiguration, counts) >= 0;

    private ReplicaId[] VotersWhere(Func<ReplicaId, bool> filter) =>
        [.. peers.KnownConfiguration.Members.Where(m => m.Voter && filter(m.Id)).Select(static m => m.Id)];
}
