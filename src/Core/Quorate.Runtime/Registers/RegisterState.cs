using Quorate.Primitives.Registers;
using Quorate.Runtime.Replica;

namespace Quorate.Runtime.Registers;

/// <summary>
/// The state of a register replica: its own durable records and the callers that await a change. Records are applied in the order of the
/// local log, so snapshots and recovery work as for every other protocol.
/// </summary>
internal sealed class RegisterState : IReplicaState
{
    private const byte HostSlice = 1;
    private const byte RecordSlice = 2;
    private readonly SortedDictionary<long, Action<AnswerKind, Payload>> _waiting = [];
    private ConfigurationAt _configuration = new(0, ClusterConfiguration.None);
    private long _lastProposal;

    public RegisterTable Table { get; } = new();
    public long AppliedIndex { get; private set; }
    public ulong AppliedTerm { get; private set; }
    public List<Proposal> Proposals { get; } = [];
    public bool LowSpace { get; set; }
    public bool MayPrepare { get; set; } = true;

    /// <summary>Gets the number of changes that wait for their answer.</summary>
    public int Waiting => _waiting.Count;

    public long Answered { get; private set; }

    /// <summary>Proposes a change, which is answered once. If the disk is full, the answer is Busy and nothing changes.</summary>
    public void Change(in Payload change, Action<AnswerKind, Payload> answer)
    {
        if (LowSpace || !MayPrepare)
        {
            answer(AnswerKind.Busy, Payload.Empty);
            return;
        }
        long id = --_lastProposal;
        _waiting.Add(id, answer);
        Proposals.Add(new Proposal(id, ProposalKind.Change, change));
    }

    public void Begin(ClusterConfiguration formed) => _configuration = new ConfigurationAt(0, formed);

    public void Apply(in EntryView entry)
    {
        Invariant.That(entry.Index == AppliedIndex + 1, "ApplyInOrder", $"record {entry.Index} after {AppliedIndex}");
        AppliedIndex = entry.Index;
        AppliedTerm = entry.Term;
        if (entry.Kind == EntryKind.Command)
            Table.Put(entry.Payload);
        else if (entry.Kind == EntryKind.Configuration)
            _configuration = new ConfigurationAt(entry.Index, ClusterConfiguration.Decode(entry.Payload)!);
    }

    public void OnAnswer(long proposal, AnswerKind answer, long position, in Payload result)
    {
        if (!_waiting.Remove(proposal, out var waiting))
            return;
        Answered++;
        waiting(answer, result);
    }

    public IReadOnlyList<Payload> Records => Table.Records();
    public ulong Digest => Table.Digest;
    public long EncodedBytes => Table.EncodedBytes;
    public long RowCount => Table.Count;

    public int BeginSnapshot(ByteWriter first, ByteWriter second, int max)
    {
        first.Clear();
        first.Byte(HostSlice);
        first.Int64(_configuration.Index);
        first.Sized(_configuration.Configuration.Encode());
        second.Clear();
        second.Byte(RecordSlice);
        Table.BeginSnapshot();
        return 0;
    }

    public bool WriteSnapshotSlice(int bytes, ByteWriter into)
    {
        into.Clear();
        into.Byte(RecordSlice);
        return Table.WriteSlice(bytes, into);
    }

    public void AbandonSnapshot() => Table.AbandonSnapshot();

    public void BeginRestore() => Table.BeginRestore();

    public bool RestoreSome(ReadOnlySpan<byte> slice, ref int taken, ref ConfigurationAt? configuration)
    {
        taken = slice.Length;
        if (slice.Length == 0)
            return false;
        if (slice[0] == RecordSlice)
            return Table.RestoreSlice(slice[1..]);
        var r = new ByteReader(slice[1..]);
        long index = r.Int64();
        var members = ClusterConfiguration.Decode(r.Sized());
        if (slice[0] != HostSlice || r.Failed || members is null)
            return false;
        configuration = _configuration = new ConfigurationAt(index, members);
        return true;
    }

    public void EndInstall(in SnapshotIdentity snapshot, ConfigurationAt configuration)
    {
        AppliedIndex = snapshot.Index;
        AppliedTerm = snapshot.Term;
    }

    /// <summary>Completes pending changes with an unknown outcome, because the member is stopping.</summary>
    public void Stop()
    {
        var waiting = _waiting.Values.ToArray();
        _waiting.Clear();
        foreach (var answer in waiting)
            answer(AnswerKind.Unknown, Payload.Empty);
    }
}
