using Quorate.Wire;

namespace Quorate.Primitives.Fencing;

/// <summary>
/// Keeps fences without a group apart (primitives.md §4). Such a name means the lock of the default group, unless a member finds that the
/// lock of that name in another group is held with the token. The mark is then that lock's, and an alias leads from the name to it. While
/// the alias exists, only a current holder's token is marked under the name, because an earlier token could be of either lock.
/// </summary>
internal sealed class BareNames(FenceMarks marks)
{
    private readonly ByteWriter _key = new(128);

    /// <summary>
    /// Gets or sets the source of this partition's group: empty for the root, and <see langword="null"/> if the cluster has no groups with
    /// locks. Only a cluster with a leader has groups, so replicas need not agree on it.
    /// </summary>
    public Func<string?> OwnGroup { get; set; } = static () => null;

    /// <summary>Checks a fence of the default group that the mark of a holder in that group does not decide.</summary>
    /// <param name="byMark">The result of comparing the token with that lock's mark.</param>
    /// <returns>Done or Fenced, or <see langword="null"/> if the token must be confirmed.</returns>
    public AnswerCode? CheckToken(in FenceMark fence, AnswerCode? byMark, Rows asker)
    {
        if (AliasOf(fence, asker) is { } alias)
            return alias.Token == fence.Token && TokenIn(alias.Group!, fence, asker) == fence.Token ? AnswerCode.Done : null;
        if (byMark is null || OwnGroup() is not { } own)
            return byMark;
        return byMark == AnswerCode.Done && TokenIn(own, fence, asker) <= fence.Token ? byMark : null;
    }

    /// <summary>Checks a token that is about to be marked for the default group's lock, which has this floor.</summary>
    /// <returns>Fenced or Busy, or <see langword="null"/> if the token may be marked.</returns>
    public AnswerCode? CheckNewMark(in FenceMark fence, FenceFloor floor, long askedAt, Rows asker)
    {
        var alias = AliasOf(fence, asker);

        // The alias has replaced a mark, which may have been a later holder's than the floor knows of.
        if (floor.IsHeldWith(fence.Token))
            return alias?.Version > askedAt ? AnswerCode.Busy : null;
        bool isAdmitted = floor.Admits(fence.Token);
        if (alias is { } known && (isAdmitted || fence.Token <= known.Token))
            return AnswerCode.Fenced;
        if (floor.IsHeld && !isAdmitted)
            return null; // it is above the holder's token, and is rejected as never issued
        long later = OwnGroup() is { } own ? TokenIn(own, fence, asker) : 0;
        if (!isAdmitted)
            later = Math.Max(later, marks.Find(asker, KeyOf(fence))?.Token ?? 0); // a mark of the initial rules
        return fence.Token < later ? AnswerCode.Fenced : null;
    }

    /// <summary>Records that the token is of this group's lock. The default group's holder, if any, confirms its token again.</summary>
    public void SetAlias(in FenceMark fence, string group, Rows asker)
    {
        marks.Remove(asker, KeyOf(fence));
        marks.Put(asker, KeyOf(fence, isAlias: true), new StoredMark(fence.Token, IsConfirmed: true) { Group = group });
    }

    private StoredMark? AliasOf(in FenceMark fence, Rows asker) => marks.Find(asker, KeyOf(fence, isAlias: true));

    /// <returns>The confirmed mark of the lock with this name in the group, or 0.</returns>
    private long TokenIn(string group, in FenceMark fence, Rows asker)
    {
        if (group.Length == 0)
            return 0;
        FenceMarks.BeginKey(_key, fence.Kind);
        FenceName.WriteCanonical(_key, FenceName.In(group, fence.Name));
        return marks.Find(asker, _key.Written) is { IsConfirmed: true } mark ? mark.Token : 0;
    }

    /// <summary>Gets the key of the mark, or of the alias, of the lock's name without its group.</summary>
    public ReadOnlySpan<byte> KeyOf(in FenceMark fence, bool isAlias = false)
    {
        FenceMarks.BeginKey(_key, fence.Kind, isAlias);
        _key.Bytes(FenceName.LockOf(fence.Name));
        return _key.Written;
    }
}
