namespace Quorate.Protocols.CasPaxos;

/// <summary>Specifies the outcome of a <see cref="RegisterChange"/>.</summary>
public enum RegisterOutcome : byte
{
    /// <summary>Read, written or deleted. Version and, of a read, value are those of now; of a deletion the version that the deletion itself took.</summary>
    Done = 1,

    /// <summary>The condition did not hold: version and value are what stands there instead; version 0: nothing.</summary>
    Refused = 2,

    /// <summary>A read or deletion of what does not exist.</summary>
    NotFound = 3,
}

/// <summary>Represents the result of a <see cref="RegisterChange"/>, as returned with <see cref="AnswerKind.Value"/>.</summary>
public sealed record RegisterResult(RegisterOutcome Outcome, long Version, Payload Value)
{
    public const byte Format = 1;

    public Payload Encode()
    {
        var w = new ByteWriter(16 + Value.Length);
        w.Byte(Format);
        w.Byte((byte)Outcome);
        w.Int64(Version);
        w.Sized(Value.Span);
        return Payload.Of(w.Written.ToArray());
    }

    /// <summary>Null when the bytes are no result.</summary>
    public static RegisterResult? Decode(ReadOnlySpan<byte> bytes)
    {
        var r = new ByteReader(bytes);
        if (r.Byte() != Format) return null;
        var outcome = (RegisterOutcome)r.Byte();
        long version = r.Int64();
        var value = r.Sized();
        return r.Ok && r.AtEnd && outcome is >= RegisterOutcome.Done and <= RegisterOutcome.NotFound ? new RegisterResult(outcome, version, Payload.Of(value.ToArray())) : null;
    }
}
