using Quorate.Wire;

namespace Quorate.Primitives;

/// <summary>Refuses large commands that are already numbered while the disks are full (sessions.md §4.4).</summary>
internal sealed class LeaderDiskCheck
{
    /// <summary>Returns the reason why a command is refused, or null.</summary>
    public delegate string? CommandRefusal(in PrimitiveRequest command);

    public CommandRefusal? Refusal { get; set; }

    /// <summary>Writes a refusal, if any. Without a leader there is none, because every member must get the same result.</summary>
    public bool TryRefuse(in PrimitiveRequest command, bool hasLeader, ByteWriter answer)
    {
        if (command.Arguments.Length <= Limits.MaxFullDiskWriteBytes || !hasLeader)
            return false;
        if (Refusal?.Invoke(command) is not { } reason)
            return false;
        answer.Byte((byte)AnswerCode.NoRoom);
        answer.Text(reason);
        return true;
    }
}
