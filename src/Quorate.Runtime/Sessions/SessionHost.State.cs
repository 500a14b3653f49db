using Quorate.Runtime.Replica;

namespace Quorate.Runtime.Sessions;

/// <summary>The sessions and the machine behind them as the state of a replica.</summary>
internal sealed partial class SessionHost : IReplicaState
{
    void IReplicaState.TakeProposals() => TakeNumbers();

    bool IReplicaState.HasClients => Table.Sessions.Count > 0;

    void IReplicaState.CoreWoke()
    {
        _beatsIn = Now.Micros;
        // First the beat: a member reports then, and its acknowledgement claims that report (decision 0005).
        if (_prepare.IsOpen && !_standing.OrdersRequests) Lead();
    }

    void IReplicaState.OnAnswer(long proposal, AnswerKind answer, long position, in Payload result) => OnReadAnswer(proposal, answer, position);

    bool IReplicaState.HasApplied(ReplicaId member, long index) => ReportOf(member).Applied >= index;

    void IReplicaState.TrimBuffers(int most)
    {
        _window.Trim(most);
        foreach (var stream in KnownStreams) stream?.Queue.Trim(most);
        _scratch.Trim(most);
        _result.Trim(most);
        (Machine as IMeasuredState)?.TrimBuffers(most);
    }

    IReadOnlyList<Payload>? IReplicaState.Records => null;

    ulong IReplicaState.Digest => StateSnapshots.DigestOf(this);

    long IReplicaState.EncodedBytes => Machine.EncodedBytes;

    long IReplicaState.RowCount => Machine.RowCount;

    void IReplicaState.BeginSnapshot(ByteWriter first, ByteWriter second) => StateSnapshots.WriteFirst(this, first, second);

    bool IReplicaState.WriteSnapshotSlice(int bytes, ByteWriter into) => StateSnapshots.WriteNext(this, bytes, into);

    void IReplicaState.AbandonSnapshot() => Machine.AbandonSnapshot();

    void IReplicaState.BeginRestore() => Machine.BeginRestore();

    bool IReplicaState.RestoreSlice(ReadOnlySpan<byte> slice, ref ConfigurationAt? configuration)
    {
        int taken = 0;
        return StateSnapshots.Restore(this, slice, ref taken, int.MaxValue, ref configuration);
    }

    bool IReplicaState.RestoreSome(ReadOnlySpan<byte> slice, ref int taken, ref ConfigurationAt? configuration) =>
        StateSnapshots.Restore(this, slice, ref taken, StateSnapshots.SessionsAtOnce, ref configuration);

    bool IReplicaState.EndRestore() => Machine.EndRestore();
}
