namespace Quorate;

/// <summary>The content of a znode, as read by <see cref="QuorateDirectClient.GetAsync"/>.</summary>
/// <param name="Data">The data.</param>
/// <param name="Version">The version of the data. It is 0 for a new znode, and increases by one with every change.</param>
/// <param name="ChildCount">The number of children.</param>
public sealed record ZnodeEntry(ReadOnlyMemory<byte> Data, int Version, int ChildCount);
