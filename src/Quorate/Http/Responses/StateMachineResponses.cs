namespace Quorate.Http.Responses;

/// <summary>A replicated state machine.</summary>
/// <param name="LastPosition">The position of the last record in its log.</param>
/// <param name="Snapshots">The stored snapshots, oldest first.</param>
/// <param name="Copies">The open copies, except those whose user may only read.</param>
/// <param name="Mismatch">Which copies differ.</param>
/// <param name="Problem">Which command has stopped the copies, and what to do.</param>
internal sealed record StateMachineJson(
    string Name,
    long LastPosition,
    IReadOnlyList<StateMachineSnapshotJson> Snapshots,
    IReadOnlyList<StateMachineCopyJson> Copies,
    string? Mismatch,
    string? Problem
) : ResponseJson
{
    public static StateMachineJson Of(StateMachineInfo info) =>
        new(
            info.Name,
            info.LastPosition,
            [
                .. info.Snapshots.Select(static s => new StateMachineSnapshotJson(
                    s.Position,
                    JsonLine.TimeOf(s.Time),
                    s.Version,
                    s.Bytes,
                    s.Hash,
                    s.Copy
                )),
            ],
            [.. info.Copies.Select(static c => new StateMachineCopyJson(c.Name, c.Version, c.ComparedPosition, c.Problem))],
            info.Mismatch,
            info.Problem
        );
}

/// <summary>A stored snapshot of a state machine.</summary>
/// <param name="Bytes">The size before compression.</param>
/// <param name="Copy">The copy that took it.</param>
internal sealed record StateMachineSnapshotJson(long Position, string Time, int Version, long Bytes, string Hash, string Copy);

/// <summary>An open copy of a state machine.</summary>
/// <param name="ComparedPosition">The position of the last snapshot that it has loaded or compared itself with.</param>
internal sealed record StateMachineCopyJson(string Name, int Version, long ComparedPosition, string? Problem);

/// <summary>The first state machines with a prefix.</summary>
/// <param name="More">Whether there are more than the limit.</param>
internal sealed record StateMachinesJson(IReadOnlyList<StateMachineJson> StateMachines, bool More) : ResponseJson;
