using Quorate.Primitives;
using Quorate.Runtime;
using Quorate.Runtime.Sessions;

namespace Quorate.Typed.Backup;

/// <summary>One replica, frozen for a backup. It produces the slices of a snapshot as the client requests them.</summary>
internal sealed class PartitionCopy
{
    /// <summary>The bytes that one response encodes, which takes about a millisecond.</summary>
    public const int ResponseBytes = 384 * 1024;

    private const int SliceBytes = ResponseBytes / 3;

    /// <summary>The bytes that end a response to a read: an empty slice, and whether it was the last response.</summary>
    private const int TrailerBytes = sizeof(int) + 1;

    private readonly Partition _partition;
    private readonly PartitionStateMachine _machine;
    private readonly FrozenState _state;
    private readonly ByteWriter _firstSlices = new();
    private readonly long _decisions;

    /// <summary>Freezes the applied state, and appends its position to a response.</summary>
    public PartitionCopy(Partition partition, RulesLevel inUse, ByteWriter response)
    {
        var sessions = partition.Sessions;
        _partition = partition;
        _machine = (PartitionStateMachine)sessions.Machine;
        var slice = new ByteWriter();
        StateSnapshots.WriteHost(sessions, slice);
        _firstSlices.Sized(slice.Written);
        slice.Clear();
        slice.Byte(StateSnapshots.MachineSlice);
        _state = new FrozenState(_machine.Tree, _machine.Store, slice, SliceBytes);
        _firstSlices.Int32(checked(slice.Length + _state.LackingBytes));
        _firstSlices.Bytes(slice.Written);
        _decisions = _machine.Store.DecisionsWhileFrozen;
        response.Int64(sessions.AppliedIndex);
        response.UInt64(sessions.AppliedTerm);
        response.UInt64(StateSnapshots.DigestOf(sessions));
        response.Int64(_machine.EncodedBytes + _firstSlices.Length);
        response.Byte(Math.Max((byte)inUse, (byte)_machine.Store.Level));
    }

    public int Number => _partition.Number;

    public bool IsLost => _state.IsAbandoned || _partition.Failure is not null;

    /// <summary>Gets whether no decision was applied since the state was frozen. That is known only until reading starts.</summary>
    public bool HasAllDecisions => !IsLost && _firstSlices.Length > 0 && _decisions == _machine.Store.DecisionsWhileFrozen;

    /// <summary>Returns the memory that only this copy needs. That is the whole state once the replica was moved or deleted.</summary>
    public long BytesAt(Member member) =>
        _firstSlices.Length
        + _state.AheadBytes
        + (_partition.Sessions.Serving || member.FindPartition(Number) == _partition ? 0 : _machine.EncodedBytes);

    /// <summary>Gets the bytes that the current response lacks, because a long slice is written over several turns.</summary>
    public int LackingBytes => _firstSlices.Length == 0 && _state.LackingBytes > 0 ? _state.LackingBytes + TrailerBytes : 0;

    /// <summary>Appends the next slices to a response. Returns true if they were the last.</summary>
    public bool Read(ByteWriter response)
    {
        int end = response.Length + ResponseBytes;
        response.Bytes(_firstSlices.Written);
        _firstSlices.Release();
        if (LackingBytes > 0)
            return false;
        bool isLast = false;
        while (!isLast && response.Length < end)
        {
            int start = response.Length;
            response.Int32(0);
            response.Byte(StateSnapshots.MachineSlice);
            isLast = _state.WriteSlice(SliceBytes, response);
            response.PatchInt32(start, response.Length - start - sizeof(int));
        }
        WriteTrailer(response, isLast);
        return isLast;
    }

    /// <summary>Appends the next of the <see cref="LackingBytes"/>.</summary>
    public void ContinueResponse(ByteWriter response)
    {
        _state.WriteSlice(ResponseBytes, response);
        if (LackingBytes == 0)
            WriteTrailer(response, isLast: false);
    }

    private static void WriteTrailer(ByteWriter response, bool isLast)
    {
        response.Int32(0);
        response.Bool(isLast);
    }

    public void Abandon() => _state.Abandon();
}
