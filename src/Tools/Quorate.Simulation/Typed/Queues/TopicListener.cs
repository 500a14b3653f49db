using Quorate.Client.Core;
using Quorate.Simulation.Served;
using Quorate.Wire;

namespace Quorate.Simulation.Typed.Queues;

/// <summary>
/// A caller that listens to a topic across connections and sessions, sometimes slowly. It checks FollowersSeeStates: messages arrive once
/// and in order, and every gap is reported.
/// </summary>
internal sealed class TopicListener(ServedWorld world, TypedClient client, ulong seed) : ITypedUser
{
    private Prng _prng = new(seed);
    private Listening? _follow;
    private bool _isPaused,
        _finishing,
        _hasMissed;
    private long _last;

    public long ActsAt { get; private set; }

    public bool Done => _finishing && _follow is { HasBegun: true } && !_isPaused && (_hasMissed || _last >= world.Work.Topic.LastTold);

    public override string ToString() => $"listens, and heard {_last} of {world.Work.Topic.LastTold}";

    public void Act(Instant now)
    {
        if (now.Micros < ActsAt)
            return;
        ActsAt = _finishing ? Instant.Never : now.Micros + _prng.Below(2_000_000);
        if (_follow is null)
        {
            (_isPaused, _hasMissed) = (false, true); // a new subscription starts at the current position
            _follow = new Listening(this) { IsListable = false, WaitsIndefinitely = _finishing || _prng.Chance(0.7) };
            client.Core.Follows.Begin(_follow);
        }
        else if (_isPaused || (!_finishing && _prng.Chance(0.3)))
        {
            _isPaused = !_isPaused;
            if (_isPaused)
                client.Core.Follows.Pause(_follow);
            else
                client.Core.Follows.Resume(_follow);
        }
    }

    public void Finish()
    {
        _finishing = true;
        ActsAt = 0;
    }

    public void Verify()
    {
        if (!Done)
            throw new BreachException("SeesEnough", $"client {client.Number} {this} at the end");
    }

    private void Receive(long position, long value)
    {
        world.Work.Topic.Seen(position, value);
        world.Work.Stats.Messages++;
        if (position <= _last || (position > _last + 1 && !_hasMissed))
            throw new BreachException("FollowersSeeStates", $"client {client.Number} received message {position} after message {_last}");
        (_last, _hasMissed) = (position, false);
    }

    /// <summary>One subscription to the topic.</summary>
    private sealed class Listening(TopicListener user) : Follow(PrimitiveKind.Topic, RecordUser.Name, [], [])
    {
        protected internal override void OnChange(ReadOnlySpan<byte> key, long version, bool isThere, ReadOnlySpan<byte> value) =>
            user.Receive(DataRows.Number(value), DataRows.Number(value[(2 * sizeof(long))..]));

        protected internal override void OnConsistent(long version)
        {
            // Each version has one message, so there is nothing more to check.
        }

        protected internal override void OnMissed(long version) => user._hasMissed = true;

        protected internal override void OnRefused(string reason) =>
            throw new BreachException("AnswersFit", $"a client may not listen to the topic: {reason}");

        protected internal override void OnUnavailable(string reason) => (user._follow, user.ActsAt) = (null, user.Now + 1_000);
    }

    private long Now => client.Now.Micros;
}
