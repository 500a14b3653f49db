using Quorate.Wire.Platform;

namespace Quorate.Transport.Sockets;

/// <summary>
/// Collects the operations that complete in a turn, and measures them at its end, when their responses have been sent. Consecutive
/// operations that began in the same turn share a slot, so an operation allocates nothing and does not read the clock.
/// </summary>
internal sealed class TurnLatencies
{
    internal const int Slots = 1024;

    private readonly LatencyHistogram[] _histograms = [.. Enum.GetValues<TimedOperation>().Select(static _ => new LatencyHistogram())];
    private readonly (long Since, int Count, TimedOperation Operation)[] _completed = new (long, int, TimedOperation)[Slots];
    private int _used;

    public LatencyHistogram Of(TimedOperation operation) => _histograms[(int)operation];

    public void Add(TimedOperation operation, long sinceMicros)
    {
        if (_used > 0 && _completed[_used - 1].Since == sinceMicros && _completed[_used - 1].Operation == operation)
        {
            _completed[_used - 1].Count++;
            return;
        }
        if (_used == Slots)
            Measure(BootClock.Micros());
        _completed[_used++] = (sinceMicros, 1, operation);
    }

    /// <summary>Adds the collected operations to their histograms.</summary>
    public void Measure(long nowMicros)
    {
        foreach (var (since, count, operation) in _completed.AsSpan(0, _used))
            Of(operation).Add(nowMicros - since, count);
        _used = 0;
    }
}
