using Quorate.Primitives.Tree;

namespace Quorate.Primitives.Tests.Tree;

/// <summary>
/// Compares the tree with <see cref="NaiveTree"/>, with requests that are prepared ahead, session ends, sweeps, snapshots during changes,
/// replicas that only apply, and restored replicas.
/// </summary>
[Trait("Tier", "Slow")]
public sealed class ModelTests
{
    private static ulong Seeds => Amounts.Of(20, 250);
    private const int Steps = 400;

    [Fact]
    public void Random_requests_match_the_naive_tree()
    {
        for (ulong seed = 0; seed < Seeds; seed++)
            new ModelRun(seed).Execute(Steps);
    }

    /// <summary>Holds a prepared transaction with the result and the events that the naive tree expects.</summary>
    private sealed record Prepared(
        long Sequence,
        byte[] Transaction,
        long Session,
        bool EndsSession,
        long Time,
        string Expected,
        IReadOnlyList<NaiveEvent> Events
    );

    private sealed class ModelRun(ulong seed)
    {
        private readonly NaiveTree _naive = new();
        private readonly RequestGenerator _generator = new(seed);
        private readonly DataTree _leader = new();
        private readonly List<DataTree> _followers = [new(), new()];
        private readonly Queue<Prepared> _pending = new();
        private readonly List<Prepared> _log = [];
        private readonly ByteWriter _result = new(),
            _transaction = new();
        private readonly List<byte[]> _slices = [];
        private long _sequence,
            _time = 1000;
        private bool _snapshotting;
        private int _lacking;
        private int _snapshotAt;
        private string _snapshotDump = "";
        private ulong _snapshotDigest;
        private long _snapshotRows;

        public void Execute(int steps)
        {
            for (int step = 0; step < steps; step++)
            {
                long dice = _generator.Prng.Below(100);
                if (dice < 55)
                    PrepareRequest();
                else if (dice < 58)
                    PrepareEnd();
                else if (dice < 92)
                    ApplyOldest();
                else if (dice < 94)
                    Release();
                else if (dice < 95)
                    Sweep();
                else if (dice < 98)
                    Snapshot();
                else
                    LoseLeadership();
            }
            while (_pending.Count > 0)
                ApplyOldest();
            Compare();
            Release();
            Assert.Equal(0, _leader.PendingCount);
        }

        private void PrepareRequest(NaiveOp? op = null, long session = -1)
        {
            _time += _generator.Prng.Below(50);
            if (session < 0)
                session = 0x0100_0000_0000_0000 + 1 + _generator.Prng.Below(4);
            op ??= _generator.Next(session);
            var ids = _generator.Ids();
            long sequence = ++_sequence;
            _transaction.Clear();
            _leader.Prepare(new PrepareContext(sequence, session, _time, 1 << 20), TreeText.Encode(op, ids), _transaction);
            string expected = _naive.Execute(op, session, ids, sequence, _time);
            _pending.Enqueue(new Prepared(sequence, _transaction.Written.ToArray(), session, false, _time, expected, [.. _naive.Events]));
        }

        private void PrepareEnd()
        {
            long session = 0x0100_0000_0000_0000 + 1 + _generator.Prng.Below(4),
                sequence = ++_sequence;
            _leader.PrepareSessionEnd(sequence, session);
            _naive.EndSession(session, sequence);
            _pending.Enqueue(new Prepared(sequence, [], session, true, _time, "", [.. _naive.Events]));
        }

        private void ApplyOldest()
        {
            if (!_pending.TryDequeue(out var p))
                return;
            ApplyTo(_leader, p, wantsResult: true);
            foreach (var follower in _followers)
            {
                ApplyTo(follower, p, wantsResult: _generator.Prng.Below(2) == 0);
                Assert.Equal(_leader.Digest, follower.Digest);
            }
            _log.Add(p);
            if (_generator.Prng.Below(3) > 0)
                _leader.ReleasePending(p.Sequence);
            if (_snapshotting && _generator.Prng.Below(3) == 0)
                Slice();
        }

        private void ApplyTo(DataTree tree, Prepared p, bool wantsResult)
        {
            var events = new EventLog { Tree = tree };
            var context = new ApplyContext(p.Sequence, p.Sequence, p.Time, p.Session, wantsResult);
            _result.Clear();
            if (p.EndsSession)
                tree.ApplySessionEnd(context, p.Session, events);
            else
                for (int at = 0; (at = tree.ApplySome(context, p.Transaction, at, p.Sequence % 3 * Work.Change, events, _result)) != 0; )
                { }
            Assert.True(
                p.Events.SequenceEqual(events.Events),
                $"seed {seed} seq {p.Sequence}: events\n{string.Join("\n", p.Events)}\nbut\n{string.Join("\n", events.Events)}"
            );
            if (p.EndsSession)
                return;
            if (wantsResult)
                Assert.True(
                    p.Expected == TreeText.ResultText(_result.Written),
                    $"seed {seed} seq {p.Sequence}: expected {p.Expected}, got {TreeText.ResultText(_result.Written)}"
                );
            else
                Assert.Equal(0, _result.Length);
        }

        private void Release()
        {
            if (_log.Count > 0)
                _leader.ReleasePending(_log[^1].Sequence);
        }

        private void Sweep()
        {
            while (_pending.Count > 0)
                ApplyOldest();
            _time += _generator.Prng.Below(1500);
            var requests = new List<byte[]>();
            _leader.CollectSweep(TreeDriver.ExpiredAt(_time), 3, requests);
            foreach (var request in requests)
            {
                var r = new ByteReader(request);
                r.Sized();
                r.Byte();
                string path = System.Text.Encoding.UTF8.GetString(r.Sized());
                PrepareRequest(new NaiveOp(TreeOp.DeleteContainer, path), session: 0);
                Assert.Equal("DeleteContainer 0", _pending.Last().Expected);
                if (_generator.Prng.Below(3) == 0)
                    PrepareRequest();
            }
        }

        private void Snapshot()
        {
            if (_snapshotting)
            {
                if (_generator.Prng.Below(4) > 0)
                    return;
                _leader.AbandonSnapshot();
            }
            _slices.Clear();
            _snapshotting = true;
            _snapshotAt = _log.Count;
            (_snapshotDump, _snapshotDigest, _snapshotRows) = (TreeText.Dump(_leader), _leader.Digest, _leader.RowCount);
            var w = new ByteWriter();
            _lacking = _leader.BeginSnapshot(w, _log.Count % 4 * 40);
            _slices.Add(w.Written.ToArray());
        }

        private void Slice()
        {
            var w = new ByteWriter();
            bool finished = _leader.WriteSnapshotSlice((int)_generator.Prng.Between(1, 600), w);
            if (_lacking > 0)
                (_slices[0], _lacking) = ([.. _slices[0], .. w.Written], _lacking - w.Length);
            else
                _slices.Add(w.Written.ToArray());
            Assert.InRange(_lacking, 0, finished ? 0 : int.MaxValue);
            if (!finished)
                return;
            _snapshotting = false;
            var restored = new DataTree();
            if (_generator.Prng.Below(2) == 0)
                restored = _followers[1]; // restore over an existing state
            restored.BeginRestore();
            foreach (byte[] slice in _slices)
                for (int at = 0, taken; at < slice.Length; at += taken)
                    Assert.InRange(taken = restored.RestoreSome(slice.AsSpan(at), 1 + _log.Count % 100), 1, slice.Length);
            Assert.True(restored.EndRestore());
            Assert.Equal(_snapshotDigest, restored.Digest);
            Assert.Equal(_snapshotRows, restored.RowCount);
            Assert.Equal(_snapshotDump, TreeText.Dump(restored));
            for (int i = _snapshotAt; i < _log.Count; i++)
                ApplyTo(restored, _log[i], wantsResult: true);
            _followers[1] = restored;
            CompareCounts(restored);
            Assert.Equal(_leader.Digest, restored.Digest);
            Assert.Equal(TreeText.Dump(_leader), TreeText.Dump(restored));
        }

        private void LoseLeadership()
        {
            // The new leader still commits what was prepared, and only the pending changes are dropped. So everything is applied first.
            if (_generator.Prng.Below(4) > 0)
                return;
            while (_pending.Count > 0)
                ApplyOldest();
            _leader.ResetPending();
            Assert.Equal(0, _leader.PendingCount);
        }

        private void Compare()
        {
            Assert.Equal(_naive.Dump(), TreeText.Dump(_leader));
            foreach (var follower in _followers)
            {
                Assert.Equal(_naive.Dump(), TreeText.Dump(follower));
                CompareCounts(follower);
            }
        }

        private void CompareCounts(DataTree other)
        {
            Assert.Equal(_leader.NodeCount, other.NodeCount);
            Assert.Equal(_leader.EphemeralCount, other.EphemeralCount);
            Assert.Equal(_leader.EphemeralSessions, other.EphemeralSessions);
            Assert.Equal(_leader.DataBytes, other.DataBytes);
        }
    }
}
