using System.Diagnostics.CodeAnalysis;

namespace Quorate;

/// <summary>
/// Messages between clients, by topics: quick, stored nowhere, and each delivered at most once. Who is not there does not get them. What
/// must not be lost belongs into a work queue or a log.
/// </summary>
[Experimental("QUORATE001")]
public abstract class QuorateMessages
{
    /// <summary>To all who subscribe now. Returns when the member has passed it on.</summary>
    public virtual Task PublishAsync<T>(string topic, T value, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>To one subscriber; all get their turn. Returns when it waits for him.</summary>
    /// <param name="topic">Where he subscribes.</param>
    /// <param name="value">The message.</param>
    /// <param name="to">
    /// A <see cref="QuoratePeer.Id"/>: only to this client, or to one that is connected to this member. Null: anybody.
    /// </param>
    /// <param name="cancellationToken">It may arrive all the same.</param>
    /// <exception cref="QuorateUnavailableException">Nobody is there; nobody got it.</exception>
    public virtual Task SendAsync<T>(string topic, T value, string? to = null, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>Asks one who answers, and returns his reply.</summary>
    /// <param name="topic">Where he answers.</param>
    /// <param name="request">The question.</param>
    /// <param name="to">As in <see cref="SendAsync"/>.</param>
    /// <param name="patience">How long the reply may take; 10 seconds by default.</param>
    /// <param name="cancellationToken">The question may be answered all the same.</param>
    /// <exception cref="QuorateUnavailableException">Nobody is there who answers; nobody got it.</exception>
    /// <exception cref="QuorateOutcomeUnknownException">Whoever had it is gone, or too slow.</exception>
    public virtual Task<TReply> AskAsync<TRequest, TReply>(
        string topic, TRequest request, string? to = null, TimeSpan? patience = null, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>
    /// Returns when everything that is published from now on will come. To be read once. Who reads slowly misses messages, and the next one
    /// says how many.
    /// </summary>
    public virtual Task<IAsyncEnumerable<Message<T>>> SubscribeAsync<T>(string topic, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>
    /// Answers questions, one after the other, until it is cancelled. Call it several times to answer several at once. What the handler
    /// throws is told to whoever asked.
    /// </summary>
    public virtual Task AnswerAsync<TRequest, TReply>(
        string topic, Func<TRequest, CancellationToken, Task<TReply>> handler, CancellationToken cancellationToken) =>
        throw new NotSupportedException();
}

/// <summary>What a topic promises.</summary>
[Experimental("QUORATE001")]
public enum TopicKind
{
    /// <summary>Every message has its place in one order, and is acknowledged by a majority.</summary>
    Ordered,

    /// <summary>As <see cref="QuorateMessages"/>: no member stores it, and each subscriber gets it at most once.</summary>
    Quick,
}
