using Quorate.Wire;

namespace Quorate.Primitives;

/// <summary>
/// A kind of primitive: functions over its rows, without a state of their own. Commands run once, at the leader, and what they change and
/// answer is replicated, not the code; so a rule may be mended in any release (README.md). Where nobody leads they run at every member
/// alike. Arguments that are too short read as zeros: the space refuses such a request afterwards, and takes back what was changed.
/// </summary>
internal interface IPrimitive
{
    /// <summary>
    /// Changes rows. What belongs behind the returned code goes to <paramref name="answer"/>. With <see cref="AnswerCode.Invalid"/>,
    /// which a Text follows that says why, whatever was changed is taken back.
    /// </summary>
    AnswerCode Command(byte operation, ref ByteReader arguments, Rows rows, ByteWriter answer);

    /// <summary>The same without changes, at any member.</summary>
    AnswerCode Read(byte operation, ref ByteReader arguments, Rows rows, ByteWriter answer);

    /// <summary>
    /// A row that was put with <c>tellsEnd</c> went with its owner's session, some time ago: other rows still are as they were with it. Or
    /// <see cref="Rows.Continue"/> asked for it.
    /// </summary>
    void Ended(in Row row, Rows rows);

    /// <summary>Releases its scratch buffers that have grown beyond the specified size.</summary>
    void TrimBuffers(int most)
    {
    }
}
