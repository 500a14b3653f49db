namespace Quorate.Protocols.PrimaryBackup;

/// <summary>The change that a <see cref="ViewRequest"/> asks for.</summary>
internal enum ViewRequestKind : byte
{
    /// <summary>By begins a life, and does nothing until the row lists it.</summary>
    Register = 1,

    /// <summary>The primary By takes Of into the in-sync set.</summary>
    Add,

    /// <summary>The primary By takes Of out of it.</summary>
    Remove,

    /// <summary>The management group's leader finds that the primary is silent: Of takes over.</summary>
    Elect,

    /// <summary>The primary By is relieved by Of.</summary>
    Resign,

    /// <summary>An operator names Of, which may lack committed entries, because nobody that has them comes back.</summary>
    AcceptLoss,

    /// <summary>Of, whose directory is not known yet, gets a seat.</summary>
    Admit,

    /// <summary>Of loses its seat.</summary>
    Dismiss,

    /// <summary>By lives. It changes nothing: <see cref="ViewWatch"/> hears it, and the answer is the row.</summary>
    Report,
}

/// <summary>A request about a partition's view, from a replica, an operator or the management group's leader.</summary>
/// <param name="Kind">The requested change.</param>
/// <param name="By">The replica that sends the request.</param>
/// <param name="Of">The replica that the request is about.</param>
internal sealed record ViewRequest(ViewRequestKind Kind, ReplicaIncarnation By = default, ReplicaIncarnation Of = default)
{
    private const byte Format = 1;
    private const int IncarnationBytes = 17;

    /// <summary>Of the row that the asker knows. Register: the highest that it ever promised.</summary>
    public ulong Term { get; init; }

    /// <summary>Of the row that the asker knows: of another one nothing is changed.</summary>
    public long Version { get; init; }

    /// <summary>
    /// Register: everything that it acknowledged in its last life is still there. Report: it hears its primary, which can order.
    /// </summary>
    public bool Well { get; init; }

    /// <summary>Register, Report: where its log ends.</summary>
    public ulong LastTerm { get; init; }
    public long Last { get; init; }

    /// <summary>Elect: who said nothing lately.</summary>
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
        foreach (var incarnation in Silent) View.WriteIncarnation(w, incarnation);
        return Payload.Of(w.Written.ToArray());
    }

    /// <summary>Null when the bytes are no request.</summary>
    public static ViewRequest? Decode(ReadOnlySpan<byte> bytes)
    {
        var r = new ByteReader(bytes);
        if (r.Byte() != Format) return null;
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
