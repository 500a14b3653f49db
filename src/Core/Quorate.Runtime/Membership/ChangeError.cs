namespace Quorate.Runtime.Membership;

/// <summary>Describes why an administrative change is not done. The result of a completed change is <see langword="null"/>.</summary>
internal readonly record struct ChangeError(ChangeFailure Kind, string Text)
{
    // Released members and commands search for these texts, so they must not change.
    private const string MayHappen = "; it may happen yet";
    private const string IsDrained = "is being drained";

    public static ChangeError OtherChange => new(ChangeFailure.Busy, "another change is under way");

    public static ChangeError NotLeading => new(ChangeFailure.NotLeader, "this member does not lead");

    public static ChangeError NotInCluster =>
        new(ChangeFailure.NotLeader, "this member is not in the cluster, or not any more: ask another one");

    public static ChangeError Refused(string text) => new(ChangeFailure.Refused, text);

    public static ChangeError Unknown(string cause) => new(ChangeFailure.Unknown, cause + MayHappen);

    public static ChangeError Draining(ReplicaId id, string progress) =>
        new(ChangeFailure.Draining, $"member {id.Value} {IsDrained}{progress}");

    /// <summary>Classifies an error of release 0.3.0 or earlier, which sends only the text.</summary>
    public static ChangeError OfOlderRelease(string text) =>
        new(
            text == OtherChange.Text ? ChangeFailure.Busy
                : text == NotLeading.Text || text == NotInCluster.Text ? ChangeFailure.NotLeader
                : text.Contains(MayHappen, StringComparison.Ordinal) ? ChangeFailure.Unknown
                : text.Contains(IsDrained, StringComparison.Ordinal) ? ChangeFailure.Draining
                : ChangeFailure.Refused,
            text
        );

    /// <summary>Writes a result at the end of a frame. Older releases ignore the kind, which follows the text.</summary>
    public static void Write(ByteWriter into, ChangeError? result)
    {
        into.Text(result?.Text ?? "");
        if (result is { } error)
            into.Byte((byte)error.Kind);
    }

    public static ChangeError? Read(ref ByteReader r)
    {
        string text = r.Text();
        if (text.Length == 0)
            return null;
        if (r.AtEnd)
            return OfOlderRelease(text);
        var kind = (ChangeFailure)r.Byte();
        return new(Enum.IsDefined(kind) ? kind : ChangeFailure.Unknown, text);
    }

    public override string ToString() => Text;
}
