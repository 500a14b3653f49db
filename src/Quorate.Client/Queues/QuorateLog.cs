using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Text;
using Quorate.Client;

namespace Quorate;

/// <param name="Value">What was published or appended.</param>
/// <param name="Position">1 at first, and one more each time.</param>
/// <param name="Time">By the members' clock, for people.</param>
/// <param name="Missed">How many before this one came too late for you.</param>
[Experimental("QUORATE001")]
public sealed record Message<T>(T Value, long Position, DateTimeOffset Time, long Missed)
{
    /// <summary>Gets the value.</summary>
    /// <exception cref="QuorateUnreadableException">The value has another type. Later messages are not affected.</exception>
    public T Value
    {
        get => Decoded.Value;
        init => Decoded = new(value);
    }

    public long Position { get; init; } = Position;
    public DateTimeOffset Time { get; init; } = Time;
    public long Missed { get; init; } = Missed;
    internal Decoded<T> Decoded { get; init; } = new(Value);

    /// <summary>Gets the value, or returns <see langword="false"/> if it cannot be read as this type.</summary>
    public bool TryGetValue([MaybeNullWhen(false)] out T value) => Decoded.TryGet(out value);

    private bool PrintMembers(StringBuilder builder)
    {
        builder.Append(CultureInfo.CurrentCulture, $"Value = {Decoded}, Position = {Position}, Time = {Time}, Missed = {Missed}");
        return true;
    }
}

/// <summary>For whoever listens now.</summary>
[Experimental("QUORATE001")]
public abstract class QuorateTopic<T> : QuorateData<QuorateTopic<T>>
{
    public virtual Task PublishAsync(T value, CancellationToken cancellationToken = default) => throw new NotSupportedException();

    /// <summary>
    /// Returns when everything that is published from now on will come. To be read once. Who reads slowly, or is cut off for long, misses
    /// messages, and the next one says how many.
    /// </summary>
    public virtual Task<IAsyncEnumerable<Message<T>>> SubscribeAsync(CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();
}

/// <summary>Kept, in one order, until trimmed.</summary>
[Experimental("QUORATE001")]
public abstract class QuorateLog<T> : QuorateData<QuorateLog<T>>
{
    /// <summary>Answers with its position.</summary>
    public virtual Task<long> AppendAsync(T value, CancellationToken cancellationToken = default) => throw new NotSupportedException();

    /// <summary>From this position on, then whatever is appended.</summary>
    public virtual IAsyncEnumerable<Message<T>> ReadAsync(long from, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>
    /// Where a group of readers stands: read it, go on behind it, and commit under the group's lock. It is the counter "LOG/READERS",
    /// with the fence and the read consistency of this view.
    /// </summary>
    public virtual QuorateCounter GetPosition(string readers) => throw new NotSupportedException();

    /// <summary>Removes what stands before this position.</summary>
    public virtual Task TrimAsync(long before, CancellationToken cancellationToken = default) => throw new NotSupportedException();
}
