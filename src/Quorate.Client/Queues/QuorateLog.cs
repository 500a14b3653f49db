using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Text;
using Quorate.Client;

namespace Quorate;

/// <summary>Represents a message of a topic or a record of a log.</summary>
/// <param name="Value">The value that was published or appended.</param>
/// <param name="Position">The sequence number, starting at 1.</param>
/// <param name="Time">The time of the message by the cluster's clock. It is informational only.</param>
/// <param name="Missed">The number of messages that this reader missed immediately before this one.</param>
public sealed record Message<T>(T Value, long Position, DateTimeOffset Time, long Missed)
{
    /// <summary>Gets the value.</summary>
    /// <exception cref="QuorateUnreadableException">
    /// The value cannot be deserialized as this type. Later messages are not affected.
    /// </exception>
    public T Value
    {
        get => Decoded.Value;
        init => Decoded = new(value);
    }

    /// <summary>Gets the sequence number, starting at 1.</summary>
    /// <remarks>For a quick topic (<see cref="TopicKind.Quick"/>), each subscription numbers its messages from 1.</remarks>
    public long Position { get; init; } = Position;

    /// <summary>Gets the time of the message by the cluster's clock. It is informational only.</summary>
    public DateTimeOffset Time { get; init; } = Time;

    /// <summary>
    /// Gets the number of messages that this reader missed immediately before this one. A reader misses messages that are trimmed or
    /// dropped before it receives them.
    /// </summary>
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

/// <summary>Represents a publish-subscribe topic that delivers messages to its current subscribers.</summary>
public abstract class QuorateTopic<T> : QuorateData<QuorateTopic<T>>
{
    /// <summary>Publishes a message to all current subscribers.</summary>
    /// <param name="value">The message.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    public virtual Task PublishAsync(T value, CancellationToken cancellationToken = default) => throw new NotSupportedException();

    /// <summary>Subscribes to the topic. The task completes when the subscription is active.</summary>
    /// <param name="cancellationToken">A token that ends the subscription.</param>
    /// <returns>
    /// A stream of messages that can be enumerated once. A reader that is slow or stays disconnected for a long time loses messages, and
    /// <see cref="Message{T}.Missed"/> reports how many.
    /// </returns>
    public virtual Task<IAsyncEnumerable<Message<T>>> SubscribeAsync(CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>Returns the messages of an ordered topic with positions, from which a later subscriber can resume.</summary>
    /// <remarks>
    /// Without a position, and after a <see cref="WatchEventKind.Gap"/>, it returns the messages that follow
    /// <see cref="WatchEventKind.Synchronized"/>. A quick topic does not support it.
    /// </remarks>
    /// <param name="after">The position of the last event that was processed, or <see langword="null"/> to start without one.</param>
    /// <param name="cancellationToken">A token that ends the stream.</param>
    /// <returns>An endless stream of events. Once the stream has started, it continues through outages.</returns>
    /// <exception cref="ArgumentException">The position belongs to a watch of other data.</exception>
    public virtual IAsyncEnumerable<WatchEvent<Message<T>>> WatchEventsAsync(
        WatchPosition? after = null,
        CancellationToken cancellationToken = default
    ) => throw new NotSupportedException();
}

/// <summary>
/// Represents a replicated append-only log. Records have consecutive positions from 1, and are kept until they are trimmed.
/// </summary>
public abstract class QuorateLog<T> : QuorateData<QuorateLog<T>>
{
    /// <summary>Appends a record.</summary>
    /// <param name="value">The value to store.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <returns>The record's position.</returns>
    public virtual Task<long> AppendAsync(T value, CancellationToken cancellationToken = default) => throw new NotSupportedException();

    /// <summary>Gets the record at a position, or <see langword="null"/> if it was trimmed or has not been appended.</summary>
    /// <param name="position">The position of the record.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    public virtual Task<Message<T>?> GetAsync(long position, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>Gets the position of the last record that was appended, even if it was trimmed. It is 0 for a new log.</summary>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    public virtual Task<long> GetLastPositionAsync(CancellationToken cancellationToken = default) => throw new NotSupportedException();

    /// <summary>Gets the position that a watch must reach to have every record.</summary>
    /// <param name="watched">The position of an event from <see cref="WatchEventsAsync"/>.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <exception cref="QuorateClusterReplacedException">The cluster was replaced since that event, or the log now ends before it.</exception>
    public virtual Task<long> GetLastPositionAsync(WatchPosition watched, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>Reads the records starting at the specified position, and then waits for new records.</summary>
    /// <remarks>A restored log issues positions again. To store a position elsewhere, use <see cref="WatchEventsAsync"/>.</remarks>
    /// <param name="from">The position of the first record to read.</param>
    /// <param name="cancellationToken">A token that ends the stream.</param>
    /// <returns>
    /// An endless stream of records. <see cref="Message{T}.Missed"/> reports how many records were skipped because they had been trimmed.
    /// </returns>
    /// <exception cref="QuorateClusterReplacedException">The cluster was replaced, so positions are no longer valid.</exception>
    public virtual IAsyncEnumerable<Message<T>> ReadAsync(long from, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>Returns the records with positions that are recognized after a restore, and then waits for new records.</summary>
    /// <remarks>
    /// Without a position, it starts at the oldest record. A <see cref="WatchEventKind.Gap"/> reports that unread records were trimmed, or
    /// that the data was replaced. In both cases the stream continues with the oldest record that the log has.
    /// </remarks>
    /// <param name="after">The position of the last event that was processed, or <see langword="null"/> to start without one.</param>
    /// <param name="cancellationToken">A token that ends the stream.</param>
    /// <returns>An endless stream of events. Once the stream has started, it continues through outages.</returns>
    /// <exception cref="ArgumentException">The position belongs to a watch of other data.</exception>
    public virtual IAsyncEnumerable<WatchEvent<Message<T>>> WatchEventsAsync(
        WatchPosition? after = null,
        CancellationToken cancellationToken = default
    ) => throw new NotSupportedException();

    /// <summary>Gets a counter in which a group of consumers can store the position of the last record that the group processed.</summary>
    /// <remarks>Update the counter only while you hold a lock that the consumers in the group share.</remarks>
    /// <param name="readers">The name of the consumer group.</param>
    /// <returns>
    /// The counter named <c>LOG/READERS</c>, where LOG is the log's name and READERS is the consumer group's name. The counter has the same
    /// fence and read consistency as this log object.
    /// </returns>
    public virtual QuorateCounter GetPosition(string readers) => throw new NotSupportedException();

    /// <summary>Removes the records before a position.</summary>
    /// <param name="before">The position of the first record to keep.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    public virtual Task TrimAsync(long before, CancellationToken cancellationToken = default) => throw new NotSupportedException();
}
