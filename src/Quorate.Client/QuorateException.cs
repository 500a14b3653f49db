using System.Text.Json;

namespace Quorate;

/// <summary>
/// The exception that is thrown when a Quorate operation fails. Invalid requests throw <see cref="ArgumentException"/> or
/// <see cref="InvalidOperationException"/> instead, and only the caller's own token causes an <see cref="OperationCanceledException"/>.
/// </summary>
/// <param name="message">The error message.</param>
/// <param name="inner">The exception that caused this one, if any.</param>
public class QuorateException(string message, Exception? inner = null) : Exception(message, inner)
{
    /// <summary>Gets whether the call is safe to retry and may succeed later.</summary>
    public virtual bool IsTransient => false;
}

/// <summary>The exception that is thrown when a setting, an address or a data directory cannot be used. Nothing was changed.</summary>
/// <param name="message">The error message.</param>
/// <param name="inner">The exception that caused this one, if any.</param>
public sealed class QuorateConfigurationException(string message, Exception? inner = null) : QuorateException(message, inner);

/// <summary>
/// The exception that is thrown when authentication fails or the user lacks a permission, which the message names. The call had no effect.
/// </summary>
/// <param name="message">The error message.</param>
/// <param name="inner">The exception that caused this one, if any.</param>
public sealed class QuorateNotAllowedException(string message, Exception? inner = null) : QuorateException(message, inner);

/// <summary>
/// The exception that is thrown when no member answers in time, or the cluster temporarily cannot accept the call. The call had no effect
/// and can be retried.
/// </summary>
/// <param name="message">The error message.</param>
/// <param name="inner">The exception that caused this one, if any.</param>
public sealed class QuorateUnavailableException(string message, Exception? inner = null) : QuorateException(message, inner)
{
    /// <inheritdoc/>
    public override bool IsTransient => true;

    /// <summary>Gets whether no member has answered. Otherwise the members have refused the call for now.</summary>
    internal bool IsOutage { get; init; }
}

/// <summary>
/// The exception that is thrown when a write was sent, but the session ended or the call timed out before the answer arrived. The write
/// took effect once or not at all, so check the data before you retry it.
/// </summary>
/// <param name="message">The error message.</param>
/// <param name="inner">The exception that caused this one, if any.</param>
public sealed class QuorateOutcomeUnknownException(string message, Exception? inner = null) : QuorateException(message, inner)
{
    /// <summary>
    /// Gets the id to pass to <see cref="QuorateClient.GetOutcomeAsync"/>, or <see langword="null"/> if the call was not a transaction that
    /// has an id.
    /// </summary>
    public string? TransactionId { get; init; }
}

/// <summary>The exception that is thrown when a call relies on a lock, leadership, work item or fence that is no longer held.</summary>
/// <param name="message">The error message.</param>
/// <param name="inner">The exception that caused this one, if any.</param>
public sealed class QuorateLostException(string message, Exception? inner = null) : QuorateException(message, inner);

/// <summary>
/// The exception that is thrown when a call depends on data of a cluster that was wiped, recovered or restored since. The call had no
/// effect. Read the data again, because versions and positions of the earlier cluster mean nothing in the new one.
/// </summary>
public sealed class QuorateClusterReplacedException(string message, Exception? inner = null) : QuorateException(message, inner)
{
    internal static QuorateClusterReplacedException Of(object subject) =>
        new($"Cannot continue with {subject}: the cluster was wiped, recovered or restored since this call began. Read its data again.");
}

/// <summary>
/// The exception that is thrown when a stored value cannot be deserialized as the requested type. The value stays stored. The inner
/// exception is that of the serializer.
/// </summary>
public sealed class QuorateUnreadableException(string message, Exception? inner = null) : JsonException(message, inner)
{
    /// <summary>Gets the name of the primitive that holds the value.</summary>
    public string Primitive { get; init; } = "";

    /// <summary>Gets the key, position or item id of the value, or <see langword="null"/> if it has none.</summary>
    public object? Key { get; init; }

    /// <summary>Gets the stored bytes.</summary>
    public ReadOnlyMemory<byte> Bytes { get; init; }
}
