using Quorate.Primitives.Tree;

namespace Quorate;

/// <summary>Specifies why the state of the tree prevents a change. The values are ZooKeeper's error codes.</summary>
public enum ZnodeError
{
    /// <summary>The znode does not exist, or the parent of a new znode does not.</summary>
    NoNode = TreeError.NoNode,

    /// <summary>The znode does not have the expected version.</summary>
    BadVersion = TreeError.BadVersion,

    /// <summary>The parent of a new znode is ephemeral.</summary>
    NoChildrenForEphemerals = TreeError.NoChildrenForEphemerals,

    /// <summary>The znode already exists.</summary>
    NodeExists = TreeError.NodeExists,

    /// <summary>The znode has children.</summary>
    NotEmpty = TreeError.NotEmpty,

    /// <summary>The change would exceed a hard quota.</summary>
    QuotaExceeded = TreeError.QuotaExceeded,
}

/// <summary>The exception that is thrown when the state of the tree prevents a change of a znode. The call had no effect.</summary>
/// <param name="error">The reason.</param>
/// <param name="message">The error message.</param>
public sealed class QuorateZnodeException(ZnodeError error, string message) : QuorateException(message)
{
    /// <summary>Gets the reason.</summary>
    public ZnodeError Error { get; } = error;
}
