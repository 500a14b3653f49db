using System.Text.Json;

namespace Quorate;

/// <summary>
/// What Quorate could not do. Misuse is ArgumentException or InvalidOperationException; OperationCanceledException only comes of the
/// caller's own token.
/// </summary>
public class QuorateException(string message, Exception? inner = null) : Exception(message, inner)
{
    /// <summary>The same call may work later, and repeating it can do no harm.</summary>
    public virtual bool IsTransient => false;
}

/// <summary>A setting, an address or a data directory cannot be used; nothing was touched. One clear line.</summary>
public sealed class QuorateConfigurationException(string message, Exception? inner = null) : QuorateException(message, inner);

/// <summary>
/// The members refused it: this client's user lacks a right, or is none. Nothing happened. The message says which right for which name.
/// </summary>
public sealed class QuorateNotAllowedException(string message, Exception? inner = null) : QuorateException(message, inner);

/// <summary>Nobody who could answer was reached; nothing happened.</summary>
public sealed class QuorateUnavailableException(string message, Exception? inner = null) : QuorateException(message, inner)
{
    public override bool IsTransient => true;

    /// <summary>Gets whether no member has answered. Otherwise the members have refused the call for now.</summary>
    internal bool IsOutage { get; init; }
}

/// <summary>
/// The session ended, or the client gave up, before the answer to a write came: it happened once or not at all. Look before you repeat it.
/// </summary>
public sealed class QuorateOutcomeUnknownException(string message, Exception? inner = null) : QuorateException(message, inner)
{
    /// <summary>
    /// Of a transaction that the members can still be asked about (<see cref="QuorateClient.GetOutcomeAsync"/>); else null.
    /// </summary>
    public string? TransactionId { get; init; }
}

/// <summary>What this call relied on is no longer held.</summary>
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
