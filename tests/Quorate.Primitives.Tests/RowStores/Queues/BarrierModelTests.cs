using Quorate.Wire;

namespace Quorate.Primitives.Tests.RowStores.Queues;

/// <summary>Compares random arrivals at a barrier with a list, while participants cancel, sessions end and leaders change.</summary>
[Trait("Tier", "Slow")]
public sealed class BarrierModelTests
{
    private sealed class Arrival
    {
        public long Session,
            Number,
            Phase;
        public bool HasEnded;
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_barrier_releases_exactly_its_number_of_participants_together(bool isLeaderless)
    {
        int opened = 0,
            canceled = 0,
            ended = 0;
        int seeds = (int)Amounts.Of(12, 40),
            least = seeds * 5 / 2;
        for (ulong seed = 1; seed <= (ulong)seeds; seed++)
        {
            var run = new ModelRun(isLeaderless, seed);
            run.Execute(400);
            (opened, canceled, ended) = (opened + run.Opened, canceled + run.Canceled, ended + run.Ended);
        }
        Assert.True(
            opened > least && canceled > least && ended > least,
            $"{opened} releases, {canceled} cancellations, {ended} ended sessions"
        );
    }

    private sealed class ModelRun
    {
        private const int Participants = 3;
        private readonly Partition _partition;
        private readonly List<Arrival> _arrivals = [];
        private readonly List<long> _sessions = [1, 2, 3, 4];
        private Prng _prng;
        private long _nextSession = 5;
        public int Opened,
            Canceled,
            Ended;

        public ModelRun(bool isLeaderless, ulong seed)
        {
            _prng = new Prng(seed);
            _partition = new Partition { IsLeaderless = isLeaderless, Applied = Check };
        }

        public void Execute(int steps)
        {
            for (int i = 0; i < steps; i++)
                Step();
            Settle();
            Assert.True(_arrivals.Count(a => a.Phase == 0) < Participants, "enough participants have arrived, but they still wait");
            foreach (long session in _sessions)
                _partition.End(session);
            Settle();
            Assert.Empty(_partition.Watched);
        }

        private void Settle()
        {
            do _partition.Apply(int.MaxValue);
            while (RunDue(100) > 0);
        }

        private void Step()
        {
            switch (_prng.Below(100))
            {
                case < 35:
                    Arrive();
                    break;
                case < 50 when _arrivals.Count > 0:
                    Leave(_arrivals[(int)_prng.Below(_arrivals.Count)]);
                    break;
                case < 58:
                    EndSession();
                    break;
                case < 78:
                    RunDue(1 + (int)_prng.Below(3));
                    break;
                case < 80:
                    foreach (var lost in _partition.ChangeLeader((int)_prng.Below(3)))
                        if (lost.Transaction is null)
                            _sessions.Add(lost.Session);
                    break;
                default:
                    _partition.Apply(1 + (int)_prng.Below(8));
                    break;
            }
        }

        private void Arrive()
        {
            long session = _sessions[(int)_prng.Below(_sessions.Count)];
            _partition.Send(
                session,
                PrimitiveKind.Barrier,
                "gate",
                (byte)BarrierOperation.Arrive,
                w => w.Int32(Participants),
                answer =>
                {
                    Assert.Equal(AnswerCode.Done, answer.Code);
                    _arrivals.Add(new Arrival { Session = session, Number = answer.Number });
                }
            );
        }

        private void Leave(Arrival arrival)
        {
            if (!_sessions.Contains(arrival.Session))
                return;
            const byte Operation = (byte)BarrierOperation.Leave;
            _partition.Send(
                arrival.Session,
                PrimitiveKind.Barrier,
                "gate",
                Operation,
                w => w.Int64(arrival.Number),
                answer =>
                {
                    Assert.Equal(_arrivals.Remove(arrival) ? AnswerCode.Done : AnswerCode.NotHeld, answer.Code);
                    if (answer.Code == AnswerCode.Done)
                        Assert.Equal(arrival.Phase, answer.Fields.Int64());
                    if (arrival.Phase == 0)
                        Canceled++;
                }
            );
        }

        private void EndSession()
        {
            int i = (int)_prng.Below(_sessions.Count);
            _partition.End(_sessions[i]);
            _sessions[i] = _nextSession++;
        }

        private int RunDue(int most)
        {
            var requests = new List<byte[]>();
            if (_partition.Leader.HasDue(_partition.ClockMillis))
                _partition.Leader.CollectDue(most, requests);
            foreach (byte[] request in requests)
                _partition.Prepare(0, request, answer => ApplyDueRequest(request, answer.Zxid));
            return requests.Count;
        }

        private void ApplyDueRequest(byte[] request, long zxid)
        {
            var r = new ByteReader(request);
            r.Int32();
            RowKeys.TrySplit(RowKeys.OfDue(r.Sized()), out _, out _, out var key);
            if (key.Length > 1)
            {
                long session = System.Buffers.Binary.BinaryPrimitives.ReadInt64BigEndian(key[1..]);
                long number = System.Buffers.Binary.BinaryPrimitives.ReadInt64BigEndian(key[9..]);
                Ended += _arrivals.RemoveAll(a => a.Session == session && a.Number == number);
                return;
            }
            var first = _arrivals.Where(a => a.Phase == 0).Take(Participants).ToList();
            if (first.Count < Participants)
                return;
            foreach (var arrival in first)
                arrival.Phase = zxid;
            Opened++;
        }

        private void Check(Answer answer)
        {
            if (answer.Entry.Transaction is null)
                foreach (var arrival in _arrivals.Where(a => a.Session == answer.Entry.Session))
                    arrival.HasEnded = true;
            foreach (var arrival in _arrivals.Where(a => !a.HasEnded))
            {
                byte[] key = new byte[17];
                key[0] = 2;
                System.Buffers.Binary.BinaryPrimitives.WriteInt64BigEndian(key.AsSpan(1), arrival.Session);
                System.Buffers.Binary.BinaryPrimitives.WriteInt64BigEndian(key.AsSpan(9), arrival.Number);
                Assert.True(_partition.Leader.Store.TryGetRow(PrimitiveKind.Barrier, "gate"u8, key, out var row));
                Assert.Equal(arrival.Phase, new ByteReader(row.Value).Int64());
            }
        }
    }
}
