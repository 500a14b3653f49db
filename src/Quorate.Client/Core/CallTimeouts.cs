namespace Quorate.Client.Core;

/// <summary>Tracks the calls that fail when no member has served the client for one session timeout, in the order of their start.</summary>
internal sealed class CallTimeouts(SessionChannel channel, long timeoutMicros)
{
    private readonly LinkedList<Call> _calls = [];

    public Call? First => _calls.First?.Value;

    /// <summary>Gets the oldest call if it has timed out. It stays in the list until <see cref="Stop"/> is called.</summary>
    public Call? FirstExpired => NextWake <= channel.Now ? First : null;

    public long NextWake =>
        First is { } call && channel.UnservedSince != Instant.Never
            ? Math.Max(call.StartedAt, channel.UnservedSince) + timeoutMicros
            : Instant.Never;

    public void Clear() => _calls.Clear();

    public void Start(Call call)
    {
        call.StartedAt = channel.Now;
        if (!call.WaitsIndefinitely)
            _calls.AddLast(call.TimeoutNode ??= new LinkedListNode<Call>(call));
    }

    public void Stop(Call call)
    {
        if (call.TimeoutNode is { List: not null } node)
            _calls.Remove(node);
    }
}
