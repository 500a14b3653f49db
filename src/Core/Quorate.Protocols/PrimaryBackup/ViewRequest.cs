namespace Quorate.Protocols.PrimaryBackup;

/// <summary>The change that a <see cref="ViewRequest"/> asks for.</summary>
internal enum ViewRequestKind : byte
{
    /// <summary>Registers <c>By</c> as a new incarnation, which does nothing until the view lists it.</summary>
    Register = 1,

    /// <summary>Adds <c>Of</c> to the in-sync set, at the request of the primary <c>By</c>.</summary>
    Add,

    /// <summary>Removes <c>Of</c> from the in-sync set, at the request of the primary <c>By</c>.</summary>
    Remove,

    /// <summary>Makes <c>Of</c> the primary, because the root's leader found the current one to be silent.</summary>
    Elect,

    /// <summary>Hands the primary role over from <c>By</c> to <c>Of</c>.</summary>
    Resign,

    /// <summary>Makes <c>Of</c> the primary at an operator's request, although it may lack committed entries.</summary>
    AcceptLoss,

    /// <summary>Assigns a replica to the member <c>Of</c>, whose directory may not be known yet.</summary>
    Admit,

    /// <summary>Removes the replica assignment of <c>Of</c>.</summary>
    Dismiss,

    /// <summary>Tells <see cref="ViewWatch"/> that <c>By</c> is alive. It changes nothing and is answered with the view.</summary>
    Report,
}

/// <summary>A request about a partition's view, from a replica, an operator or the root's leader.</summary>
/// <param name="Kind">The requested change.</param>
/// <param name="By">The replica that sends the request.</param>
/// <param name="Of">The replica that the request is about.</param>
internal sealed record ViewRequest(ViewRequestKind Kind, ReplicaIncarnation By = default, ReplicaIncarnation Of = default)
{
    private const byte Format = 1;
    private const int IncarnationBytes = 17;

    /// <summary>The term of the sender's view. For Register, the highest term that the sender has adopted.</summary>
    public ulong Term { get; init; }

    /// <summary>The version of the sender's view. A change based on any other than the current version is refused.</summary>
    public long Version { get; init; }

    /// <summary>
    /// For Register, whether the sender still has everything that it acknowledged before it restarted. For Report, whether it is in contact
    /// with a working primary.
    /// </summary>
    public bool Well { get; init; }

    /// <summary>For Register and Report, the term of the sender's last entry, followed by its index.</summary>
    public ulong LastTerm { get; init; }
    public long Last { get; init; }

    /// <summary>For Elect, the replicas that have not reported recently.</summary>
    public ReplicaIncarnation[] Silent { get; init; } = [];

    public Payload Encode()
    {
        var w = new ByteWriter(80 + IncarnationBytes * Silent.Length);
        w.Byte(Format);
        w.Byte((byte)Kind);
        View.WriteIncarnation(w, By);
        View.WriteIncarnation(w, Of);
        w.UInt64(Term);
        w.Int64(Version);
        w.Bool(Well);
        w.UInt64(LastTerm);
        w.Int64(Last);
        w.Int32(Silent.Length);
        foreach (var incarnation in Silent)
            View.WriteIncarnation(w, incarnation);
        return Payload.Of(w.Written.ToArray());
    }

    /// <summary>Decodes a request, or returns null if the bytes are invalid.</summary>
    public static ViewRequest? Decode(ReadOnlySpan<byte> bytes)
    {
        var r = new ByteReader(bytes);
        if (r.Byte() != Format)
            return null;
        var request = new ViewRequest((ViewRequestKind)r.Byte(), View.ReadIncarnation(ref r), View.ReadIncarnation(ref r))
        {
            Term = r.UInt64(),
            Version = r.Int64(),
            Well = r.Bool(),
            LastTerm = r.UInt64(),
            Last = r.Int64(),
            Silent = View.ReadIncarnations(ref r),
        };
        return r.Ok && r.AtEnd && request.Kind is >= ViewRequestKind.Register and <= ViewRequestKind.Report ? request : null;
    }

    public override string ToString() =>
        $"{Kind}{(By.IsNone ? "" : $" by {By}")}{(Of.IsNone ? "" : $" of {Of}")}, term {Term} version {Version}{(Well ? ", well" : "")}";
}
