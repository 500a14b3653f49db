using Quorate.Primitives.Tree;
using Quorate.Wire;

namespace Quorate.Primitives.Tests.RowStores;

/// <summary>
/// Checks that a primitive sees the rows with all pending changes (primitives.md §2). A test primitive changes rows at random and returns
/// what it sees, which must match a sorted dictionary that follows the log.
/// </summary>
public sealed class ViewTests
{
    private const PrimitiveKind Kind = PrimitiveKind.Map;
    private const string Name = "scribbles";

    /// <summary>Executes each command as a list of steps, and answers with the row that each step finds.</summary>
    private sealed class ScriptedPrimitive : IPrimitive
    {
        public const byte Put = 1,
            SetValue = 2,
            Delete = 3,
            Get = 4,
            From = 5,
            After = 6,
            Refuse = 7;

        public AnswerCode Command(byte operation, ref ByteReader arguments, Rows rows, ByteWriter answer)
        {
            while (!arguments.AtEnd && !arguments.Failed)
            {
                byte step = arguments.Byte();
                var key = arguments.Sized();
                var value = arguments.Sized();
                var row = default(Row);
                bool found = step switch
                {
                    Get => rows.TryGet(key, out row),
                    From => rows.TryGetFrom(key, out row),
                    After => rows.TryGetAfter(key, out row),
                    _ => false,
                };
                if (step == Put)
                    rows.Put(key, value, value.Length % 2 == 0 ? rows.Session : 0);
                if (step == SetValue)
                    rows.SetValue(key, value);
                if (step == Delete)
                    rows.Delete(key);
                if (step == Refuse)
                    throw new FunctionException("no more");
                answer.Bool(found);
                if (!found)
                    continue;
                answer.Sized(row.Key);
                answer.Sized(row.Value);
                answer.Int64(row.Version);
                answer.Int64(row.Created);
                answer.Int64(row.Owner);
            }
            return AnswerCode.Done;
        }

        public AnswerCode Read(byte operation, ref ByteReader arguments, Rows rows, ByteWriter answer) =>
            Command(operation, ref arguments, rows, answer);

        public void Ended(in Row row, Rows rows) => throw new InvalidOperationException("no row requested a notification");
    }

    private sealed record StoredValue(byte[] Value, long Version, long Created, long Owner);

    private sealed class KeyOrder : IComparer<byte[]>
    {
        public int Compare(byte[]? x, byte[]? y) => x.AsSpan().SequenceCompareTo(y);
    }

    private static PartitionStateMachine Machine() => new(new DataTree(), new RowStore(new() { [Kind] = new ScriptedPrimitive() }));

    private readonly SortedDictionary<byte[], StoredValue> _model = new(new KeyOrder());
    private Prng _prng;

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    public void Functions_see_the_rows_with_all_pending_changes(ulong seed)
    {
        _prng = new Prng(seed);
        var partition = new Partition(Machine(), Machine());
        partition.Applied = answer =>
        {
            if (answer.Entry.Transaction is not null)
                return;
            foreach (byte[] key in _model.Where(m => m.Value.Owner == answer.Entry.Session).Select(m => m.Key).ToList())
                _model.Remove(key);
        };
        var sessions = new List<long> { 1, 2, 3 };
        long next = 4;
        int refused = 0,
            seen = 0;
        for (int i = 0; i < 4000; i++)
        {
            int index = (int)_prng.Below(sessions.Count);
            long session = sessions[index];
            if (_prng.Below(100) == 0)
            {
                partition.End(session);
                sessions[index] = next++;
            }
            else if (_prng.Below(300) == 0)
            {
                foreach (var lost in partition.ChangeLeader((int)_prng.Below(4)))
                    if (lost.Transaction is null)
                        sessions.Add(lost.Session);
            }
            else
            {
                var steps = Steps();
                partition.Send(
                    session,
                    Kind,
                    Name,
                    0,
                    w => Write(steps, w),
                    answer =>
                    {
                        byte[]? expected = Expect(steps, session, answer.Zxid);
                        Assert.Equal(expected is null ? AnswerCode.Invalid : AnswerCode.Done, answer.Code);
                        if (expected is null)
                            refused++;
                        else
                            Assert.Equal(expected, answer.Bytes[9..]);
                        seen++;
                    }
                );
            }
            if (_prng.Below(3) == 0)
                partition.Apply((int)_prng.Below(7));
        }
        partition.Settle();
        Assert.True(seen > 3000 && refused > 30, $"{seen} commands, {refused} refused");
        Assert.Equal(_model.Count, partition.Watched.Count);
    }

    private List<(byte Step, byte[] Key, byte[] Value)> Steps()
    {
        var steps = new List<(byte, byte[], byte[])>();
        for (long n = 1 + _prng.Below(5); n > 0; n--)
        {
            byte step = _prng.Below(60) == 0 ? ScriptedPrimitive.Refuse : (byte)(1 + _prng.Below(6));
            byte[] key = [.. Enumerable.Range(0, (int)_prng.Below(4)).Select(_ => (byte)(_prng.Below(3) * 127))];
            steps.Add((step, key, new byte[_prng.Below(30)]));
        }
        return steps;
    }

    private static void Write(List<(byte Step, byte[] Key, byte[] Value)> steps, ByteWriter w)
    {
        foreach (var (step, key, value) in steps)
        {
            w.Byte(step);
            w.Sized(key);
            w.Sized(value);
        }
    }

    /// <summary>Applies the steps to the model and returns the expected answer, or null if the command must be refused.</summary>
    private byte[]? Expect(List<(byte Step, byte[] Key, byte[] Value)> steps, long session, long zxid)
    {
        if (steps.Exists(s => s.Step == ScriptedPrimitive.Refuse))
            return null;
        var w = new ByteWriter();
        foreach (var (step, key, value) in steps)
        {
            _model.TryGetValue(key, out var stored);
            if (step == ScriptedPrimitive.Put)
                _model[key] = new StoredValue(value, zxid, stored?.Created ?? zxid, value.Length % 2 == 0 ? session : 0);
            if (step == ScriptedPrimitive.SetValue)
                _model[key] = new StoredValue(value, zxid, stored?.Created ?? zxid, stored?.Owner ?? 0);
            if (step == ScriptedPrimitive.Delete)
                _model.Remove(key);
            var found = step switch
            {
                ScriptedPrimitive.Get when stored is not null => key,
                ScriptedPrimitive.From => _model.Keys.FirstOrDefault(k => k.AsSpan().SequenceCompareTo(key) >= 0),
                ScriptedPrimitive.After => _model.Keys.FirstOrDefault(k => k.AsSpan().SequenceCompareTo(key) > 0),
                _ => null,
            };
            w.Bool(found is not null);
            if (found is null)
                continue;
            w.Sized(found);
            w.Sized(_model[found].Value);
            w.Int64(_model[found].Version);
            w.Int64(_model[found].Created);
            w.Int64(_model[found].Owner);
        }
        return w.Written.ToArray();
    }

    /// <summary>
    /// A client reads version 100 at a member that applied it before the leader did, and then sends a change that is conditional on version
    /// 100 (primitives.md §2).
    /// </summary>
    [Fact]
    public void A_version_is_known_before_it_is_applied()
    {
        var partition = new Partition(Machine(), Machine());
        partition.Send(1, Kind, Name, 0, w => Write([(ScriptedPrimitive.Put, [1], new byte[3])], w));
        partition.Send(
            2,
            Kind,
            Name,
            0,
            w => Write([(ScriptedPrimitive.Get, [1], [])], w),
            answer =>
            {
                var r = answer.Fields;
                Assert.True(r.Bool());
                r.Sized();
                r.Sized();
                Assert.Equal(answer.Zxid - 1, r.Int64());
            }
        );
        Assert.Equal(2, partition.PendingEntries);
        partition.Settle();
    }
}
