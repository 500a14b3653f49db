using Quorate.Storage;

namespace Quorate.Runtime.Membership;

/// <summary>Words the log lines about older copies of data directories (storage.md §6.5).</summary>
internal static class OlderCopyText
{
    /// <summary>The last resort in a register group, where it depends on the other members' directories.</summary>
    public const string FollowStatus = "follow the advice of `quorate status`";

    /// <summary>The only way to continue a group with keys whose quorum is lost.</summary>
    public const string RestoreWithNewKeys =
        "create new keys for all members with `quorate keys new`, and write the data again, or restore a backup with `--as-raft`";

    /// <summary>Lists the older copies that a member knows of, for its status. A register group has its own advice.</summary>
    public static IEnumerable<string> Warnings(StaleDirectoryDetector ownDirectory, MemberStore store, PeerView peers)
    {
        if (ownDirectory.HoldsRegisters)
            return [];
        if (store.History.Witnesses is [var witness, ..])
            return [ownDirectory.Advice ?? Found(store.DataDirectory, witness)];
        return peers.KnownConfiguration.Members.Where(m => peers.RunsOnOlderCopy(m.Id)).Select(static m => OfPeer(m.Id, isOlder: true));
    }

    public static string OfPeer(ReplicaId peer, bool isOlder) =>
        isOlder
            ? $"the data directory of member {peer.Value} is an older copy: it lacks votes that the member cast later, so the "
                + "member's messages are ignored. If that member does not discard the copy itself, follow the advice in its status"
            : $"the data directory of member {peer.Value} is no longer an older copy";

    public static string Found(string directory, byte witness) =>
        $"{directory} is an older copy of this member's data directory: member {witness} has seen a newer one. The "
        + "copy lacks votes that this member cast later, so this member does not participate in the cluster";

    public static string Kept(string directory, string lastResort) =>
        $"{directory} is an older copy, but the other members are not a quorum, so it is not discarded. Start the missing members. "
        + $"If they are lost, restore the newest copy of this directory, or restore all members together. As a last resort, {lastResort}";

    public static string Needed(string directory, string reason) =>
        $"{directory} is an older copy, but {reason}, so it is not discarded. Start any missing members, or start this member with its "
        + "newest directory. If that is lost, and only this copy has a partition, stop all members and run `quorate recover --data DIR "
        + "--also COPY` at another member. Otherwise, move this directory away, and start this member with an empty one";

    public static string Recover(byte witness) => $"form a new cluster from the data of member {witness}: quorate recover";

    public static string Discarded(string directory, bool hasKeys) =>
        $"{directory} was an older copy of this member's data directory. "
        + (
            hasKeys
                ? "The copy lacks votes that the member cast later, so this identity cannot be used again. Create a new key in an empty "
                    + "directory. Then replace the member with `quorate members approve`"
                : "The other members continue without this member. After a restart, this member starts with an empty directory "
                    + "and copies the data from the others"
        );
}
