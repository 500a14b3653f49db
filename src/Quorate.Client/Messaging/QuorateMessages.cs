namespace Quorate;

/// <summary>Sends messages between connected clients by topic. Messages are not stored, and are delivered at most once.</summary>
/// <remarks>Use a work queue or a log for messages that must not be lost.</remarks>
public abstract class QuorateMessages
{
    /// <summary>Sends a message to all current subscribers of a topic.</summary>
    /// <param name="topic">The name of the topic.</param>
    /// <param name="value">The message. Its serialized size must not exceed 256 KiB.</param>
    /// <param name="cancellationToken">A token that cancels the wait. The message may still be delivered.</param>
    /// <returns>A task that completes when the connected member has forwarded the message.</returns>
    public virtual Task PublishAsync<T>(string topic, T value, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>Sends a message to one subscriber of a topic. Subscribers are chosen round-robin.</summary>
    /// <param name="topic">The name of the topic.</param>
    /// <param name="value">The message. Its serialized size must not exceed 256 KiB.</param>
    /// <param name="to">
    /// The <see cref="QuoratePeer.Id"/> of the recipient, or <see langword="null"/> for any client. If you pass a member's id, the
    /// recipient is one of the clients that are connected to that member.
    /// </param>
    /// <param name="cancellationToken">A token that cancels the wait. The message may still be delivered.</param>
    /// <returns>A task that completes when the message is queued for the subscriber.</returns>
    /// <exception cref="QuorateUnavailableException">No subscriber can accept the message, so it was not delivered.</exception>
    public virtual Task SendAsync<T>(string topic, T value, string? to = null, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>
    /// Sends a request to one of the clients that handle a topic with <see cref="AnswerAsync"/>, and waits for the reply.
    /// </summary>
    /// <param name="topic">The name of the topic.</param>
    /// <param name="request">The request. Its serialized size must not exceed 256 KiB.</param>
    /// <param name="to">
    /// The <see cref="QuoratePeer.Id"/> of the recipient, or <see langword="null"/> for any client. If you pass a member's id, the
    /// recipient is one of the clients that are connected to that member.
    /// </param>
    /// <param name="patience">How long to wait for the reply. The default is 10 seconds.</param>
    /// <param name="cancellationToken">A token that cancels the wait. The message may still be delivered.</param>
    /// <returns>The reply.</returns>
    /// <exception cref="QuorateUnavailableException">No handler can accept the request, so it was not delivered.</exception>
    /// <exception cref="QuorateOutcomeUnknownException">
    /// The handler disconnected, or did not reply within <paramref name="patience"/>.
    /// </exception>
    /// <exception cref="QuorateException">The handler threw an exception, or its reply was too large.</exception>
    public virtual Task<TReply> AskAsync<TRequest, TReply>(
        string topic,
        TRequest request,
        string? to = null,
        TimeSpan? patience = null,
        CancellationToken cancellationToken = default
    ) => throw new NotSupportedException();

    /// <summary>Subscribes to a topic. The task completes when the subscription is active.</summary>
    /// <param name="topic">The name of the topic.</param>
    /// <param name="cancellationToken">A token that ends the subscription.</param>
    /// <returns>
    /// A stream of messages that can be enumerated once. A slow reader loses messages, and <see cref="Message{T}.Missed"/> reports how
    /// many.
    /// </returns>
    public virtual Task<IAsyncEnumerable<Message<T>>> SubscribeAsync<T>(string topic, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>Handles the requests that clients send with <see cref="AskAsync"/>, until the token is canceled.</summary>
    /// <remarks>
    /// Each call of this method handles one request at a time. To handle requests concurrently, call the method several times.
    /// </remarks>
    /// <param name="topic">The name of the topic.</param>
    /// <param name="handler">The function that computes a reply. If it throws, the requester receives the exception's message.</param>
    /// <param name="cancellationToken">A token that stops the handler.</param>
    public virtual Task AnswerAsync<TRequest, TReply>(
        string topic,
        Func<TRequest, CancellationToken, Task<TReply>> handler,
        CancellationToken cancellationToken
    ) => throw new NotSupportedException();

    /// <summary>Returns a view for subscribers and handlers that recover from a missed message, or can do without it.</summary>
    /// <remarks>
    /// The client of an embedded member reconnects to return to that member, and can miss a message meanwhile. Other subscriptions and
    /// handlers therefore postpone the return until they end. Those of this view do not.
    /// </remarks>
    public virtual QuorateMessages WithLossTolerance() => this;
}

/// <summary>Specifies the delivery guarantees of a topic.</summary>
public enum TopicKind
{
    /// <summary>A majority of the members acknowledges each message, and all subscribers receive messages in the same order.</summary>
    Ordered,

    /// <summary>Messages are not stored, and each subscriber receives them at most once. See <see cref="QuorateMessages"/>.</summary>
    Quick,
}
