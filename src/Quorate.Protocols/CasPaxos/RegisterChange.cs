namespace Quorate.Protocols.CasPaxos;

/// <summary>Specifies the operation that a <see cref="RegisterChange"/> performs.</summary>
public enum ChangeKind : byte
{
    /// <summary>The identity: what stands there (CAS §2.2).</summary>
    Read = 1,
    Write = 2,

    /// <summary>Only when the version is <see cref="RegisterChange.Version"/>; 0: when there is no such register.</summary>
    WriteIf = 3,
    Delete = 4,

    /// <summary>Only when the version is <see cref="RegisterChange.Version"/>.</summary>
    DeleteIf = 5,
}

/// <summary>
/// Describes an operation on one register (a change function, CAS §2.2). The proposer evaluates it and replicates the resulting state.
/// </summary>
/// <param name="Kind">What is to be done.</param>
/// <param name="Key">Which register; 1 to <see cref="Limits.MaxRegisterKeyBytes"/> bytes of UTF-8, the first not NUL.</param>
/// <param name="Value">What to write.</param>
/// <param name="Version">What a conditional change expects.</param>
/// <param name="Client">Who asks, so that a change that is asked for again takes effect once (paxos.md, bug 9); 0: nobody in particular. Below 2^63.</param>
/// <param name="Sequence">The client's number of this change, growing with each new one, the same when it asks again.</param>
public sealed record RegisterChange(ChangeKind Kind, string Key, Payload Value = default, long Version = 0, ulong Client = 0, long Sequence = 0)
{
    public const byte Format = 1;

    /// <summary>Client numbers from here on are the proposers' own.</summary>
    public const ulong FirstProposer = 1UL << 63;

    public Payload Encode()
    {
        var w = new ByteWriter(40 + Key.Length + Value.Length);
        w.Byte(Format);
        w.Byte((byte)Kind);
        w.Int64(Version);
        w.UInt64(Client);
        w.Int64(Sequence);
        w.Text(Key);
        w.Sized(Value.Chunk is null ? default : Value.Span);
        return Payload.Of(w.Written.ToArray());
    }

    /// <summary>Null when the bytes are no change, or beyond the limits.</summary>
    public static RegisterChange? Decode(ReadOnlySpan<byte> bytes)
    {
        var r = new ByteReader(bytes);
        if (r.Byte() != Format) return null;
        var kind = (ChangeKind)r.Byte();
        long version = r.Int64();
        ulong client = r.UInt64();
        long sequence = r.Int64();
        var key = r.Sized();
        var value = r.Sized();
        if (!r.Ok || !r.AtEnd || kind is < ChangeKind.Read or > ChangeKind.DeleteIf || version < 0 || client >= FirstProposer) return null;
        if (key.Length is 0 or > Limits.MaxRegisterKeyBytes || key[0] == 0 || value.Length > Limits.MaxRegisterBytes) return null; // from NUL on keys are the group's own
        return new RegisterChange(kind, System.Text.Encoding.UTF8.GetString(key), Payload.Of(value.ToArray()), version, client, sequence);
    }
}
