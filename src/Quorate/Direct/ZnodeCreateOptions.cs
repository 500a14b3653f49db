namespace Quorate;

/// <summary>Specifies how <see cref="QuorateDirectClient.CreateAsync"/> creates a znode.</summary>
public sealed class ZnodeCreateOptions
{
    /// <summary>Gets or sets whether a number of ten digits, which increases for each child of the parent, is appended to the path.</summary>
    public bool Sequential { get; set; }

    /// <summary>
    /// Gets or sets the <see cref="QuorateDirectClient.Identity"/> of each client that may change the znode, and create and delete its
    /// children. If the list is empty, which is the default, every client and every member may.
    /// </summary>
    public IReadOnlyList<string> Owners { get; set; } = [];
}
