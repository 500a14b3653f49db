using Quorate.Client;
using Quorate.Client.Core;
using Quorate.Simulation.Served;
using Quorate.Wire;

namespace Quorate.Simulation.Typed.Queues;

/// <summary>A caller that signals, resets and waits for a countdown. The count must reach zero at the end.</summary>
internal sealed class CountdownUser(ServedWorld world, TypedClient client, ulong seed) : Worker(world, client, seed)
{
    public const long Initial = 3;
    private static readonly byte[] s_name = "start"u8.ToArray();

    private Waiting? _waiting;
    private int _next;

    protected override bool HasFinished => _next == 2;

    protected override void Ask()
    {
        if (Random.Chance(0.5))
            Change(CountdownOperation.Signal, Initial, _ => { });
        else if (Random.Chance(0.3))
            Change(CountdownOperation.Reset, Random.Between(1, 4), _ => { });
        else
            Await(Random.Below(3_000_000));
    }

    protected override void SendFinalRequest()
    {
        if (_next == 0)
            Change(CountdownOperation.Reset, 0, done => _next += done ? 1 : 0);
        else
            Await(Instant.Never);
    }

    protected override void OnTimeout()
    {
        if (_waiting is not { } waiting)
            return;
        Client.Core.Follows.Pause(waiting);
        End(waiting, isZero: false);
    }

    private void Change(CountdownOperation operation, long count, Action<bool> then)
    {
        var asked = new SimCountdownOperation { Reset = operation == CountdownOperation.Reset ? count : null };
        Work.Countdown.Asked(asked);
        CallbackCommand? command = null;
        command = Do(
            PrimitiveKind.Countdown,
            s_name,
            (byte)operation,
            w =>
            {
                default(FenceMark).Write(w);
                w.Int64(count);
            },
            (Outcome outcome, AnswerCode _, ref ByteReader rest) =>
            {
                asked.IsNever = outcome == Outcome.Never;
                if (outcome == Outcome.Answered)
                    Work.Countdown.Told(asked, rest.Int64(), command!.Version);
                then(outcome == Outcome.Answered);
            }
        );
    }

    private void Await(long timeout)
    {
        _waiting = new Waiting(this, Client.Core.Zxid) { WaitsIndefinitely = WaitsIndefinitely };
        Wait(timeout);
        Client.Core.Follows.Begin(_waiting);
    }

    private void End(Waiting waiting, bool isZero)
    {
        if (waiting != _waiting)
            return;
        _waiting = null;
        if (isZero && IsFinishing)
            _next++;
        Over();
    }

    /// <summary>One wait for the count to reach zero.</summary>
    private sealed class Waiting(CountdownUser user, long seen) : Follow(PrimitiveKind.Countdown, s_name, [], [])
    {
        private readonly CountdownTracker _tracker = new(Initial);
        private readonly ByteWriter _news = new();
        private long _begun;

        protected internal override void OnChange(ReadOnlySpan<byte> key, long version, bool isThere, ReadOnlySpan<byte> value) =>
            new RowEvent
            {
                Kind = isThere ? RowEventKind.Present : RowEventKind.Removed,
                Key = key,
                Value = value,
            }.Write(_news);

        protected internal override void OnConsistent(long version)
        {
            new RowEvent { Kind = RowEventKind.Complete }.Write(_news);
            bool isZero = _tracker.HasEnded(_news);
            _news.Clear();
            if (_begun == 0)
                _begun = version;
            if (version < seen)
                throw new BreachException(
                    "WaitersHearZero",
                    $"a client that had seen 0x{seen:x} began to wait at the older version 0x{version:x}"
                );
            user.Work.Countdown.Heard(_begun, version, isZero);
            if (!isZero)
                return;
            user.Client.Core.Follows.Pause(this);
            user.Work.Stats.Counted++;
            user.End(this, isZero: true);
        }

        protected internal override void OnRefused(string reason) =>
            throw new BreachException("AnswersFit", $"a client may not wait for the countdown: {reason}");

        protected internal override void OnUnavailable(string reason) => user.End(this, isZero: false);
    }
}
