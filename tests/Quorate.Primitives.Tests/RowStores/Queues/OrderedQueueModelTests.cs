using System.Globalization;
using Quorate.Wire;
using static Quorate.Primitives.Tests.RowStores.Queues.OrderedQueueRules;
using static Quorate.Primitives.Tests.RowStores.Queues.QueueCalls;

namespace Quorate.Primitives.Tests.RowStores.Queues;

/// <summary>
/// Judges random commands with <see cref="OrderedQueueRules"/>, while sessions end, the due list lags, leaders change and snapshots are
/// restored. Each run ends with an export, a load, and the check that a drained queue has no rows.
/// </summary>
[Trait("Tier", "Slow")]
public sealed class OrderedQueueModelTests
{
    [Theory, InlineData(false), InlineData(true)]
    public void Keys_and_ids_keep_their_invariants(bool isLeaderless)
    {
        var seen = new Dictionary<string, int>();
        int seeds = (int)Amounts.Of(30, 2_000);
        for (ulong seed = 1; seed <= (ulong)seeds; seed++)
        {
            var failure = Record.Exception(() =>
                new ModelRun(isLeaderless, seed, what => seen[what] = seen.GetValueOrDefault(what) + 1).Execute(500)
            );
            Assert.True(failure is null, $"seed {seed}: {failure}");
        }
        string[] expected =
        [
            "delivered",
            "duplicate",
            "id expired",
            "blocked",
            "continued",
            "revived",
            "Complete",
            "Remove",
            "Retry",
            "Lease",
            "Fenced",
            "Done",
            .. isLeaderless ? [] : (string[])["locked", "Finish"],
        ];
        Assert.All(expected, what =>
            Assert.True(seen.GetValueOrDefault(what) > seeds / 4, $"{what}: {seen.GetValueOrDefault(what)} times")
        );
    }

    private sealed class ModelRun
    {
        private const long Coordinator = 1_000_000;

        private readonly Partition _partition;
        private readonly OrderedQueueRules _rules;
        private readonly Action<string> _saw;
        private readonly List<long> _sessions = [2, 3, 4];
        private readonly Dictionary<string, long> _marks = [];
        private readonly int _keys;
        private Prng _prng;
        private long _lastNumber = 4;

        public ModelRun(bool isLeaderless, ulong seed, Action<string> saw)
        {
            (_prng, _saw, _keys) = (new Prng(seed), saw, 1 + (int)(seed % 3));
            _rules = new OrderedQueueRules(saw);
            _partition = new Partition { IsLeaderless = isLeaderless, Applied = _ => _rules.Check(_partition!) };
        }

        public void Execute(int steps)
        {
            for (int i = 0; i < steps; i++)
                Step();
            Settle();
            foreach (long number in _rules.Prepared.Keys.ToList())
                Finish(number);
            Settle();
            CheckExport();
            Drain();
        }

        private void Step()
        {
            var claim = _rules.Deliveries.Count == 0 ? null : _rules.Deliveries[^(1 + Below(Math.Min(_rules.Deliveries.Count, 4)))];
            var item = _rules.Present.Count == 0 ? null : _rules.Present[Below(_rules.Present.Count)];
            Action action = Below(130) switch
            {
                < 18 => Add,
                < 22 => Transact,
                < 27 when _rules.Prepared.Count > 0 => () => Finish(_rules.Prepared.Keys.First()),
                < 42 => () => Send(QueueOperation.Take, [AnyPart(), Sometimes(1_000), 1 + Below(2), Sometimes(500)]),
                < 52 when claim is not null => () => Complete(claim),
                < 62 when claim is not null && _sessions.Contains(claim.Session) => () =>
                    Send(QueueOperation.Leave, [claim.Number, Below(4) > 0], session: claim.Session),
                < 66 when claim is not null => () => Retry(claim),
                < 68 when claim is not null => () => Send(QueueOperation.Lease, [claim.Item.Id, claim.Token, 1L + Below(2_000)]),
                < 71 when claim is not null => () => Remove(QueueOperation.Remove, claim.Part, claim.Item.Id),
                < 76 when claim is { IsOrdered: true } => () => Mark(claim),
                < 78 when item is not null => () => Remove(QueueOperation.Remove, item.Part, item.Id),
                < 85 when item is not null => () =>
                    Send(QueueOperation.Requeue, [(_rules.Present.Find(static dead => dead.Part == QueuePart.DeadLetters) ?? item).Id]),
                < 88 => () => SetPolicy(Below(2) == 0),
                < 89 => () => Remove(QueueOperation.Clear, AnyPart()),
                < 90 when Below(3) == 0 => Forget,
                < 93 => EndSession,
                < 100 => () => _partition.ClockMillis += Below(3) == 0 ? Below(3_000) : Below(100),
                < 110 => () => RunDue(1 + Below(3)),
                < 112 => ChangeLeader,
                < 113 => () => _partition.Restore(1 + Below(2_000), Below(2)),
                _ => () => _partition.Apply(1 + Below(12), 1 + Below(4)),
            };
            action();
        }

        private int Below(int limit) => (int)_prng.Below(limit);

        private long Sometimes(int limit) => Below(3) == 0 ? 1 + Below(limit) : 0;

        private QueuePart AnyPart() => Below(5) == 0 ? QueuePart.DeadLetters : QueuePart.Items;

        private Action<Answer> AtThisTime(Action<Answer>? then)
        {
            long clock = _partition.ClockMillis;
            return answer =>
            {
                _rules.Clock = clock;
                then?.Invoke(answer);
            };
        }

        private void Send(Enum operation, object[] fields, Action<Answer>? then = null, long session = 0)
        {
            var check = AtThisTime(answer =>
            {
                Assert.Equal("", answer.Reason);
                if (answer.Code == AnswerCode.Done)
                    _saw(operation.ToString());
                then?.Invoke(answer);
            });
            if (operation is TransactionOperation step)
                _partition.Send(Coordinator, PrimitiveKind.Transaction, "transactions", (byte)step, w => w.Bytes(Encode(fields)), check);
            else
                _partition.Queue(session != 0 ? session : _sessions[Below(_sessions.Count)], (QueueOperation)operation, fields, check);
        }

        private void Remove(QueueOperation operation, params object[] fields) =>
            Send(operation, fields, answer => _rules.MayRemove = answer.Code == AnswerCode.Done);

        private (Item Item, object[] Fields) NewItem()
        {
            var item = new Item
            {
                Key = Below(6) == 0 ? "" : $"key{Below(_keys)}",
                DeduplicationId = Below(2) == 0 ? "" : $"id{Below(6)}",
                Window = Below(4) == 0 ? 0 : Below(4_000),
                Delay = Sometimes(2_000),
            };
            _rules.All.Add(item);
            return (
                item,
                [item.Key, item.DeduplicationId, item.Window, item.Delay, (_rules.All.Count - 1).ToString(CultureInfo.InvariantCulture)]
            );
        }

        private void Add()
        {
            var (item, fields) = NewItem();
            Send(QueueOperation.AddTagged, fields, answer =>
            {
                if (answer.Code == AnswerCode.Locked)
                {
                    Assert.True(_rules.IsLocked(item), "an addition waits for no prepared item");
                    _saw("locked");
                    return;
                }
                var r = answer.Fields;
                long id = r.Int64();
                bool isNew = r.Bool();
                Assert.True(isNew || (item.DeduplicationId != "" && _rules.MayKnow(item.DeduplicationId)), "a new item was not added");
                _rules.Check(_partition);
                Assert.Equal(isNew ? id : 0, item.Id);
                if (!isNew)
                    _saw("duplicate");
            });
        }

        private void Transact()
        {
            var added = Enumerable.Range(0, 1 + Below(2)).Select(_ => NewItem()).ToArray();
            var parts = new ByteWriter();
            parts.Int32(added.Length);
            foreach (var (_, fields) in added)
                new TransactionPart
                {
                    Kind = PrimitiveKind.WorkQueue,
                    Name = "mails"u8,
                    Operation = (byte)QueueOperation.AddTagged,
                    Arguments = Encode([false, .. fields]),
                }.Write(parts);
            long number = ++_lastNumber;
            if (_partition.IsLeaderless || Below(3) == 0)
                Send(TransactionOperation.Run, [parts.Written.ToArray()]);
            else
                Send(TransactionOperation.Prepare, [IdOf(number), false, parts.Written.ToArray()], answer =>
                {
                    if (answer.Code == AnswerCode.Done)
                        _rules.Prepared[number] = [.. added.Select(static one => one.Item)];
                });
        }

        private static byte[] IdOf(long number)
        {
            var w = new ByteWriter();
            new TransactionId(Coordinator, number).Write(w);
            return w.Written.ToArray();
        }

        private void Finish(long number)
        {
            bool commits = number % 4 != 0;
            Send(TransactionOperation.Finish, [IdOf(number), commits], _ =>
            {
                if (!_rules.Prepared.Remove(number, out var items))
                    return;
                _rules.Check(_partition);
                Assert.All(items, item => Assert.True(item.Id != 0 ? commits : !commits || _rules.MayKnow(item.DeduplicationId)));
            });
        }

        private void Complete(Claim claim) => Send(QueueOperation.Complete, [claim.Item.Id, claim.Token], answer =>
            {
                _rules.MayRemove = answer.Code == AnswerCode.Done;
                _rules.CheckGivenUp(claim, _partition);
            });

        private void Retry(Claim claim)
        {
            long delay = Sometimes(2_000);
            Send(QueueOperation.Retry, [claim.Item.Id, claim.Token, delay], answer =>
            {
                _rules.CheckGivenUp(claim, _partition);
                if (answer.Code == AnswerCode.Done && claim.Item.Part == QueuePart.Items)
                    claim.Item.NotBefore = _rules.Clock + delay;
            });
        }

        /// <summary>Uses a delivery as a fence for a map, which must pass unless a later delivery of its key was used.</summary>
        private void Mark(Claim claim)
        {
            byte[] name = FenceNameOf(claim.Item.Key);
            var fence = Encode(PrimitiveKind.WorkQueue, name.Length, name, claim.Token);
            _partition.Send(
                Coordinator,
                PrimitiveKind.Map,
                "sent",
                (byte)DataOperation.Mark,
                w => w.Bytes(fence),
                answer =>
                {
                    long mark = _marks.GetValueOrDefault(claim.Item.Key);
                    Assert.Equal(claim.Token >= mark ? AnswerCode.Done : AnswerCode.Fenced, answer.Code);
                    _marks[claim.Item.Key] = Math.Max(mark, claim.Token);
                    _saw(answer.Code.ToString());
                }
            );
        }

        private void SetPolicy(bool continues) => Send(QueueOperation.SetPolicy, [continues], _ => _rules.Continues = continues);

        private void Forget() => Send(QueueOperation.Forget, [], _ =>
            {
                _rules.Continues = false;
                _rules.ForgetIds();
            });

        private void EndSession()
        {
            int i = Below(_sessions.Count);
            long session = _sessions[i];
            _sessions[i] = ++_lastNumber;
            _partition.End(session);
        }

        private void ChangeLeader()
        {
            foreach (var lost in _partition.ChangeLeader(Below(3)))
                if (lost.Transaction is null)
                    _sessions.Add(lost.Session); // the end of this session was lost
        }

        private int RunDue(int most)
        {
            var requests = new List<byte[]>();
            if (_partition.Leader.HasDue(_partition.ClockMillis))
                _partition.Leader.CollectDue(most, requests);
            foreach (byte[] request in requests)
                _partition.Prepare(0, request, AtThisTime(null));
            return requests.Count;
        }

        private void Settle()
        {
            do _partition.Apply(int.MaxValue);
            while (RunDue(100) > 0);
        }

        /// <summary>Checks that a loaded copy has the same entries, and delivers each key's items in order up to its blocking dead letter.</summary>
        private void CheckExport()
        {
            var entries = _partition.Export(ExportOperation.ExportTagged, 1 + Below(5))!;
            bool usesTags = entries.Exists(static entry => entry.Key.Length > 0) || _rules.IsAnyKeyHeld(_partition);
            Assert.Equal(usesTags, _partition.Export(ExportOperation.Export, 5) is null);
            var copy = new Partition();
            copy.LoadTagged(entries);
            Assert.Equal(entries.Select(Describe), copy.Export(ExportOperation.ExportTagged, 1_000)!.Select(Describe));
            var delivered = new List<Item>();
            for (int round = 0; round < 2 * entries.Count; round++)
            {
                copy.ClockMillis += 10_000;
                copy.Settle();
                if (copy.Take() is not { Token: not 0 } taken)
                    continue;
                delivered.Add(_rules.All[int.Parse(taken.Value, CultureInfo.InvariantCulture)]);
                copy.Run(QueueOperation.Complete, taken.Id, taken.Token);
            }
            foreach (
                var ofKey in _rules
                    .Present.Where(static item => item.Key != "")
                    .OrderBy(static item => item.Id)
                    .GroupBy(static item => item.Key)
            )
                Assert.Equal(
                    ofKey.TakeWhile(static item => !item.Blocks).Where(static item => item.Part == QueuePart.Items),
                    delivered.Where(item => item.Key == ofKey.Key)
                );

            static string Describe(ExportEntry entry) =>
                Convert.ToHexString(Encode(entry.Key, entry.Value, entry.Error, entry.Attempts, entry.IsDeadLetter, entry.RemainingMillis));
        }

        /// <summary>Ends all sessions, and checks that every item can be completed, and that no row remains after the last window.</summary>
        private void Drain()
        {
            _sessions.ForEach(_partition.End);
            for (int round = 0; round < 10 || _rules.Present.Count > 0; round++)
            {
                Assert.True(round < 1_000, "the queue cannot be drained");
                _partition.ClockMillis += 10_000;
                Settle();
                long session = ++_lastNumber;
                int before = _rules.Deliveries.Count;
                foreach (var part in (QueuePart[])[QueuePart.Items, QueuePart.DeadLetters])
                    Send(QueueOperation.Take, [part, 0L, 1, 0L], session: session);
                Settle();
                foreach (var claim in _rules.Deliveries[before..])
                    Send(QueueOperation.Complete, [claim.Item.Id, claim.Token], _ => _rules.MayRemove = true, session);
                _partition.End(session);
                Settle();
                round = _rules.Present.Count == 0 && _rules.Deliveries.Count > before ? 0 : round; // lets the last windows end
            }
            Send(QueueOperation.SetPolicy, [false], session: Coordinator);
            Settle();
            Assert.Empty(_partition.Watched);
            Assert.False(_partition.Leader.Store.HasPrepared);
        }
    }
}
