using Quorate.Wire;

namespace Quorate.Primitives.Tests.RowStores;

/// <summary>Compares lists with <see cref="List{T}"/>, with commands that are prepared ahead, leader changes and snapshots.</summary>
public sealed class ListModelTests
{
    private readonly List<int> _model = [];
    private Partition _partition = new();
    private int _next;

    private long Work => _partition.Leader.Store.RowsOf(PrimitiveKind.List, "steps"u8).Work;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_replicated_list_matches_a_list_in_memory(bool isLeaderless)
    {
        _partition = new Partition { IsLeaderless = isLeaderless };
        var prng = new Prng(isLeaderless ? 1UL : 2UL);
        foreach (int length in new[] { 3, 0, 40, 1, 70, 0, 1_500, 20, 100, 0 }) // 1,500 items need three levels of nodes
        {
            while (_model.Count != length)
                Step(ref prng, grows: _model.Count < length);
            _partition.Settle();
            Assert.Equal(_model, ReadAll());
        }
        Send(ListOperation.Clear);
        _partition.Settle();
        Assert.Empty(_partition.Watched);
    }

    [Fact, Trait("Tier", "Slow")]
    public void The_work_of_a_command_is_bounded_in_a_long_list_and_clearing_it_leaves_no_row()
    {
        for (int i = 0; i < 20_000; i++)
        {
            Send(ListOperation.Add);
            _partition.Apply();
        }
        foreach (var operation in new[] { ListOperation.Insert, ListOperation.Set, ListOperation.Remove, ListOperation.Clear })
        {
            long before = Work;
            Send(operation, index: 7);
            Assert.InRange(Work - before, 1, 200);
        }
        Send(ListOperation.Add); // the rows of the cleared list still exist
        _partition.Apply(int.MaxValue);
        Assert.Equal([_next], ReadAll());
        int entries = 0;
        for (; _partition.RunDue() > 0; entries++)
            _partition.Apply(int.MaxValue);
        Assert.True(entries > 10, $"{entries} entries");
        Assert.Equal([_next], ReadAll());
        Assert.Equal(2, _partition.Watched.Count); // the head and the new item
    }

    [Fact]
    public void Only_an_append_keeps_the_revision()
    {
        var revisions = new List<long>();
        foreach (
            var operation in new[]
            {
                ListOperation.Add,
                ListOperation.Add,
                ListOperation.Insert,
                ListOperation.Set,
                ListOperation.Remove,
                ListOperation.Clear,
                ListOperation.Add,
            }
        )
        {
            Send(operation);
            _partition.Apply();
            revisions.Add(ReadPage(0, []).Revision);
        }
        Assert.Equal(revisions[0], revisions[1]);
        Assert.Distinct(revisions.Skip(1));
    }

    private void Step(ref Prng prng, bool grows)
    {
        long index = prng.Below(4) switch
        {
            0 => 0,
            1 => _model.Count - 2 + prng.Below(4),
            _ => prng.Below(_model.Count + 1),
        };
        switch (prng.Below(100))
        {
            case < 20 when grows:
                Send(ListOperation.Add);
                break;
            case < 55:
                Send(grows ? ListOperation.Insert : ListOperation.Remove, index);
                break;
            case < 65:
                Send(grows ? ListOperation.Remove : ListOperation.Insert, index);
                break;
            case < 70:
                Send(ListOperation.Set, index);
                break;
            case < 71:
                _partition.ChangeLeader((int)prng.Below(3));
                break;
            case < 72 when _model.Count < 200:
                _partition.Restore(1 + (int)prng.Below(2000));
                break;
            case < 73 when _model.Count is > 4 and < 10:
                Send(ListOperation.Clear);
                break;
            case < 75:
                _partition.RunDue();
                break;
            case < 80 when _model.Count < 200:
                Assert.Equal(_model, ReadAll());
                break;
            default:
                _partition.Apply(1 + (int)prng.Below(8));
                break;
        }
    }

    private void Send(ListOperation operation, long index = 0)
    {
        int value = ++_next;
        _partition.Send(
            1,
            PrimitiveKind.List,
            "steps",
            (byte)operation,
            w =>
            {
                default(FenceMark).Write(w);
                if (operation is not (ListOperation.Add or ListOperation.Clear))
                    w.Int64(index);
                if (operation is not (ListOperation.Remove or ListOperation.Clear))
                    w.Sized(BitConverter.GetBytes(value));
            },
            answer => Assert.Equal(Apply(operation, (int)index, value) ? AnswerCode.Done : AnswerCode.No, answer.Code)
        );
    }

    private bool Apply(ListOperation operation, int index, int value)
    {
        if (operation == ListOperation.Add)
            _model.Add(value);
        else if (operation == ListOperation.Clear)
            _model.Clear();
        else if (index < 0 || index > _model.Count)
            return false;
        else if (operation == ListOperation.Insert)
            _model.Insert(index, value);
        else if (index == _model.Count)
            return false;
        else if (operation == ListOperation.Set)
            _model[index] = value;
        else
            _model.RemoveAt(index);
        return true;
    }

    private List<int> ReadAll()
    {
        var items = new List<int>();
        while (ReadPage(items.Count, items).Length > items.Count)
            Assert.NotEmpty(items);
        return items;
    }

    private (long Length, long Revision) ReadPage(long index, List<int> into)
    {
        var r = new ByteReader(_partition.Query(PrimitiveKind.List, "steps", (byte)ListOperation.Read, w =>
            {
                default(FenceMark).Write(w);
                w.Int64(index);
                w.Int32(int.MaxValue);
            }));
        Assert.Equal(AnswerCode.Done, (AnswerCode)r.Byte());
        var list = (r.Int64(), r.Int64());
        for (int left = r.Int32(); left > 0; left--)
            into.Add(BitConverter.ToInt32(r.Sized()));
        return list;
    }
}
