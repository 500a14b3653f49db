using Quorate.Primitives;
using Quorate.Simulation.Served;
using Quorate.Wire;

namespace Quorate.Simulation.Typed.Queues;

/// <summary>A caller that reads two maps, moves one unit between them, and counts the transfer in the same transaction.</summary>
internal sealed class TransferUser(ServedWorld world, TypedClient client, ulong seed) : Worker(world, client, seed)
{
    private readonly (long Value, long Version)[] _seen = new (long, long)[2];
    private bool _hasMoved;

    protected override bool HasFinished => _hasMoved;

    protected override void Ask() => Read(0);

    protected override void SendFinalRequest() => Read(0);

    private void Read(int account) =>
        Look(
            PrimitiveKind.Map,
            TransferChecker.Names[account],
            (byte)DataOperation.Get,
            w =>
            {
                default(FenceMark).Write(w);
                w.Sized([]);
            },
            (Outcome outcome, AnswerCode code, ref ByteReader rest) =>
            {
                if (outcome != Outcome.Answered)
                    return;
                long version = code == AnswerCode.Done ? rest.Int64() : 0;
                _seen[account] = (code == AnswerCode.Done ? DataRows.Number(rest.Sized()) : TransferChecker.Each, version);
                if (account == 0)
                    Read(1);
                else
                    Move((int)Random.Below(2));
            }
        );

    private void Move(int from)
    {
        Work.Transfers.Asked();
        Do(
            PrimitiveKind.Transaction,
            TransferChecker.Names[0],
            (byte)TransactionOperation.Run,
            w =>
            {
                w.Int32(5);
                for (int i = 0; i < 2; i++)
                    Write(
                        w,
                        i,
                        new DataChange
                        {
                            Action = DataAction.Check,
                            Condition = _seen[i].Version == 0 ? DataCondition.IsAbsent : DataCondition.HasVersion,
                            Version = _seen[i].Version,
                        }
                    );
                for (int i = 0; i < 2; i++)
                    Write(w, i, new DataChange { Action = DataAction.Set, Value = DataRows.Bytes(_seen[i].Value + (i == from ? -1 : 1)) });
                Write(w, 2, new DataChange { Action = DataAction.Add, Value = DataRows.Bytes(1) });
            },
            (Outcome outcome, AnswerCode code, ref ByteReader _) =>
            {
                if (outcome == Outcome.Answered)
                    Work.Transfers.Told(code == AnswerCode.Done);
                if (outcome == Outcome.Never)
                    Work.Transfers.Told(false);
                _hasMoved |= IsFinishing && outcome == Outcome.Answered && code == AnswerCode.Done;
            }
        );
    }

    private static void Write(ByteWriter into, int row, in DataChange change) =>
        WritePart(into, row == 2 ? PrimitiveKind.Counter : PrimitiveKind.Map, TransferChecker.Names[row], change);

    /// <summary>Writes a transaction part that makes one change without a fence.</summary>
    public static void WritePart(ByteWriter into, PrimitiveKind kind, ReadOnlySpan<byte> name, in DataChange change)
    {
        var arguments = new ByteWriter();
        default(FenceMark).Write(arguments);
        arguments.Int32(1);
        change.Write(arguments);
        new TransactionPart
        {
            Kind = kind,
            Name = name,
            Operation = (byte)DataOperation.Change,
            Arguments = arguments.Written,
        }.Write(into);
    }
}

/// <summary>
/// Checks transfers. AllOrNothing: the total of the two maps is the same at every version, and each transaction moves one unit.
/// ExactlyOnce: the number of transfers is at least the number acknowledged and at most the number requested.
/// </summary>
internal sealed class TransferChecker(WorkStats stats)
{
    public const long Each = 1_000;
    public static readonly byte[][] Names = ["bank:a"u8.ToArray(), "bank:b"u8.ToArray(), "bank:moves"u8.ToArray()];

    private readonly SortedDictionary<long, long[]> _states = new() { [0] = [Each, Each, 0] };
    private long _asked;

    public void Asked() => _asked++;

    public void Told(bool done)
    {
        if (done)
            stats.Moves++;
        else
            (_asked, stats.Conflicts) = (_asked - 1, stats.Conflicts + 1);
    }

    public void Applied(in RowChange change)
    {
        int row = -1;
        for (int i = 0; i < Names.Length; i++)
            if (change.Name.SequenceEqual(Names[i]))
                row = i;
        if (row < 0 || change.Version < _states.Keys.Last())
            return;
        if (!_states.TryGetValue(change.Version, out long[]? state))
            _states.Add(change.Version, state = [.. _states.Values.Last()]);
        state[row] = DataRows.Number(change.Value);
    }

    public void Check()
    {
        long moves = 0;
        foreach (var (version, state) in _states)
            if (state[0] + state[1] != 2 * Each || state[2] != moves++)
                throw new BreachException("AllOrNothing", $"at 0x{version:x} there are {state[0]} and {state[1]} after {state[2]} moves");
        if (--moves < stats.Moves || moves > _asked)
            throw new BreachException(
                "ExactlyOnce",
                $"{moves} transfers took effect, but {stats.Moves} were acknowledged and {_asked} requested"
            );
    }
}
