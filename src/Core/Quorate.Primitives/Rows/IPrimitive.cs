using Quorate.Wire;

namespace Quorate.Primitives;

/// <summary>
/// A kind of primitive: stateless functions over its rows. A command runs once, at the leader, and its changes and response are replicated,
/// so any release may fix its logic (README.md). Without a leader, every member runs it. Missing arguments read as zeros; the row store
/// then rejects the request and rolls back its changes.
/// </summary>
internal interface IPrimitive
{
    /// <summary>
    /// Runs a command and writes the response payload to <paramref name="answer"/>. If it returns <see cref="AnswerCode.Invalid"/>, the
    /// payload is the reason as text, and all changes are rolled back.
    /// </summary>
    AnswerCode Command(byte operation, ref ByteReader arguments, Rows rows, ByteWriter answer);

    /// <summary>Runs a read, at any member.</summary>
    AnswerCode Read(byte operation, ref ByteReader arguments, Rows rows, ByteWriter answer);

    /// <summary>
    /// Handles the earlier end of a row that requested notification, or a call of <see cref="Rows.Continue"/>. The primitive's other rows
    /// do not yet reflect the removal.
    /// </summary>
    void Ended(in Row row, Rows rows) { }

    /// <summary>Releases its scratch buffers that have grown beyond the specified size.</summary>
    void TrimBuffers(int max) { }
}
