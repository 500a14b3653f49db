using System.Text.Json;

namespace Quorate;

/// <summary>The exception that is thrown when a Quorate operation fails.</summary>
/// <remarks>
/// An invalid request throws <see cref="ArgumentException"/> or <see cref="InvalidOperationException"/> instead. A call throws
/// <see cref="OperationCanceledException"/> only if the caller's token is canceled.
/// </remarks>
/// <param name="message">The error message.</param>
/// <param name="inner">The exception that caused this one, if any.</param>
public class QuorateException(string message, Exception? inner = null) : Exception(message, inner)
{
    /// <summary>Gets whether the call is safe to retry and may succeed later.</summary>
    public virtual bool IsTransient =>
        ChangeFailure is Quorate.ChangeFailure.Busy or Quorate.ChangeFailure.Draining or Quorate.ChangeFailure.NotLeader;

    /// <summary>Gets why an administrative call of a member has not completed, or <see langword="null"/> for any other error.</summary>
    public ChangeFailure? ChangeFailure { get; internal init; }
}

/// <summary>The exception that is thrown when a setting, an address or a data directory cannot be used. Nothing was changed.</summary>
/// <param name="message">The error message.</param>
/// <param name="inner">The exception that caused this one, if any.</param>
public sealed class QuorateConfigurationException(string message, Exception? inner = null) : QuorateException(message, inner);

/// <summary>The exception that is thrown when authentication fails or the user lacks a permission. The call had no effect.</summary>
/// <remarks>If a permission is missing, the message names it.</remarks>
/// <param name="message">The error message.</param>
/// <param name="inner">The exception that caused this one, if any.</param>
public sealed class QuorateNotAllowedException(string message, Exception? inner = null) : QuorateException(message, inner)
{
    /// <summary>Gets whether the member did not accept the user name and password.</summary>
    internal bool IsWrongLogin { get; init; }
}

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

    /// <summary>Gets whether no member has answered in time.</summary>
    public bool IsOutage { get; internal init; }

    /// <summary>Gets whether the members have refused the call for lack of memory or disk space.</summary>
    public bool IsFull { get; internal init; }
}

/// <summary>
/// The exception that is thrown when a write was sent, but the session ended or the call timed out before the answer arrived. The write
/// took effect once or not at all, so check the data before you retry it.
/// </summary>
/// <param name="message">The error message.</param>
/// <param name="inner">The exception that caused this one, if any.</param>
public sealed class QuorateOutcomeUnknownException(string message, Exception? inner = null) : QuorateException(message, inner)
{
    /// <summary>Gets the id of the transaction, which you can pass to <see cref="QuorateClient.GetOutcomeAsync"/>.</summary>
    /// <remarks>The value is <see langword="null"/> if the call was not a transaction, or if the transaction has no id.</remarks>
    public string? TransactionId { get; init; }
}

/// <summary>The exception that is thrown when a call relies on a lock, leadership, work item or fence that is no longer held.</summary>
/// <param name="message">The error message.</param>
/// <param name="inner">The exception that caused this one, if any.</param>
public sealed class QuorateLostException(string message, Exception? inner = null) : QuorateException(message, inner);

/// <summary>
/// The exception that is thrown when the cluster was wiped, recovered or restored, and a call depends on data of the old cluster.
/// </summary>
/// <remarks>
/// The call had no effect. Versions and log positions from the old cluster are not valid in the new cluster, so read the data again.
/// </remarks>
public sealed class QuorateClusterReplacedException(string message, Exception? inner = null) : QuorateException(message, inner)
{
    internal static QuorateClusterReplacedException Of(object subject) =>
        new($"Cannot continue with {subject}: the cluster was wiped, recovered or restored since this call began. Read the data again.");
}

/// <summary>The exception that is thrown when a stored value cannot be deserialized as the requested type.</summary>
/// <remarks>The stored value is not changed. The inner exception is the exception that the serializer threw.</remarks>
public sealed class QuorateUnreadableException(string message, Exception? inner = null) : JsonException(message, inner)
{
    /// <summary>Gets the name of the primitive that holds the value.</summary>
    public string Primitive { get; init; } = "";

    /// <summary>
    /// Gets the map key, log position or item id of the unreadable value, or <see langword="null"/> if the value has none of these.
    /// </summary>
    public object? Key { get; init; }

    /// <summary>Gets the stored bytes that could not be deserialized.</summary>
    public ReadOnlyMemory<byte> Bytes { get; init; }
}
