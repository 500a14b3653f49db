namespace Quorate.Protocols.CasPaxos;

/// <summary>Specifies the outcome of a <see cref="RegisterChange"/>.</summary>
public enum RegisterOutcome : byte
{
    /// <summary>The operation succeeded. The result has the current version, or that of the deletion, and the value of a read.</summary>
    Done = 1,

    /// <summary>The condition failed. The result has the current version and value. An absent register has version 0.</summary>
    Refused = 2,

    /// <summary>The register to read or delete does not exist.</summary>
    NotFound = 3,
}

/// <summary>Represents the result of a <see cref="RegisterChange"/>, as returned with <see cref="AnswerKind.Value"/>.</summary>
/// <param name="Outcome">The outcome of the operation.</param>
/// <param name="Version">
/// The number of the ballot that computed the value. Versions increase with gaps and are never reused, even after a deletion.
/// </param>
/// <param name="Value">The current value after a read or a failed condition; otherwise empty.</param>
public sealed record RegisterResult(RegisterOutcome Outcome, long Version, Payload Value)
{
    /// <summary>The version of the encoding.</summary>
    public const byte Format = 1;

    /// <summary>Encodes this result.</summary>
    /// <returns>The encoded result.</returns>
    public Payload Encode()
    {
        var w = new ByteWriter(16 + Value.Length);
        w.Byte(Format);
        w.Byte((byte)Outcome);
        w.Int64(Version);
        w.Sized(Value.Span);
        return Payload.Of(w.Written.ToArray());
    }

    /// <summary>Decodes a result.</summary>
    /// <param name="bytes">The output of <see cref="Encode"/>.</param>
    /// <returns>The result, or <see langword="null"/> if the bytes are malformed.</returns>
    public static RegisterResult? Decode(ReadOnlySpan<byte> bytes)
    {
        var r = new ByteReader(bytes);
        if (r.Byte() != Format)
            return null;
        var outcome = (RegisterOutcome)r.Byte();
        long version = r.Int64();
        var value = r.Sized();
        return r.Ok && r.AtEnd && outcome is >= RegisterOutcome.Done and <= RegisterOutcome.NotFound
            ? new RegisterResult(outcome, version, Payload.Of(value.ToArray()))
            : null;
    }
}
