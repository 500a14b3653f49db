namespace Quorate.Protocols.CasPaxos;

/// <summary>Specifies the operation that a <see cref="RegisterChange"/> performs.</summary>
public enum ChangeKind : byte
{
    /// <summary>Reads the register (the identity function, CAS §2.2).</summary>
    Read = 1,

    /// <summary>Writes the value unconditionally.</summary>
    Write = 2,

    /// <summary>Writes the value if the version equals <see cref="RegisterChange.Version"/>. An absent register has version 0.</summary>
    WriteIf = 3,

    /// <summary>Deletes the register unconditionally.</summary>
    Delete = 4,

    /// <summary>Deletes the register if the version equals <see cref="RegisterChange.Version"/>.</summary>
    DeleteIf = 5,
}

/// <summary>
/// Describes an operation on one register (a change function, CAS §2.2). The proposer evaluates it and replicates the resulting state.
/// </summary>
/// <param name="Kind">The operation to perform.</param>
/// <param name="Key">The key: 1 to <see cref="Limits.MaxRegisterKeyBytes"/> bytes of UTF-8, not starting with NUL.</param>
/// <param name="Value">The value to write.</param>
/// <param name="Version">The version that a conditional change expects.</param>
/// <param name="Client">The client ID (below 2^63) used to deduplicate retries (paxos.md, bug 9), or 0 if anonymous.</param>
/// <param name="Sequence">The client's sequence number. Increase it for each new change and reuse it for a retry.</param>
public sealed record RegisterChange(
    ChangeKind Kind,
    string Key,
    Payload Value = default,
    long Version = 0,
    ulong Client = 0,
    long Sequence = 0
)
{
    /// <summary>The version of the encoding.</summary>
    public const byte Format = 1;

    /// <summary>The first client ID that is reserved for proposers.</summary>
    public const ulong FirstProposer = 1UL << 63;

    /// <summary>Encodes this change.</summary>
    /// <returns>The encoded change.</returns>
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

    /// <summary>Decodes a change.</summary>
    /// <param name="bytes">The output of <see cref="Encode"/>.</param>
    /// <returns>The change, or <see langword="null"/> if the bytes are malformed or exceed a limit.</returns>
    public static RegisterChange? Decode(ReadOnlySpan<byte> bytes)
    {
        var r = new ByteReader(bytes);
        if (r.Byte() != Format)
            return null;
        var kind = (ChangeKind)r.Byte();
        long version = r.Int64();
        ulong client = r.UInt64();
        long sequence = r.Int64();
        var key = r.Sized();
        var value = r.Sized();
        if (!r.Ok || !r.AtEnd || kind is < ChangeKind.Read or > ChangeKind.DeleteIf || version < 0 || client >= FirstProposer)
            return null;
        // Keys that start with NUL are reserved.
        if (key.Length is 0 or > Limits.MaxRegisterKeyBytes || key[0] == 0 || value.Length > Limits.MaxRegisterBytes)
            return null;
        return new RegisterChange(kind, System.Text.Encoding.UTF8.GetString(key), Payload.Of(value.ToArray()), version, client, sequence);
    }
}
