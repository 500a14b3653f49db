namespace Quorate.Primitives.Tree;

/// <summary>
/// Encodes the children of a node for a direct client: an error code, followed on success by their number and their sorted names.
/// </summary>
internal static class ChildList
{
    /// <summary>The most children in a list. Every member sorts them in one turn.</summary>
    public const int MaxCount = 20_000;

    /// <summary>The limit for the names of a list.</summary>
    public const int MaxNameBytes = 1024 * 1024;

    /// <summary>The error for a list that exceeds a limit.</summary>
    public const int TooLong = TreeError.Marshalling;

    public static void Write(DataTree tree, in PublicKey asker, ReadOnlySpan<byte> path, ByteWriter answer)
    {
        int node = tree.Find(path);
        int error =
            node == 0 ? TreeError.NoNode
            : !tree.Allows(tree.Access(node), TreePerms.Read, Identities.Of(asker), IdentitySource.ClientSignature) ? TreeError.NoAuth
            : Fits(tree, node) ? TreeError.Ok
            : TooLong;
        answer.Int32(error);
        if (error != TreeError.Ok)
            return;
        answer.Int32(tree.ChildCount(node));
        foreach (int child in tree.SortedChildren(node))
            answer.Sized(tree.Name(child));
    }

    private static bool Fits(DataTree tree, int node)
    {
        if (tree.ChildCount(node) > MaxCount)
            return false;
        long bytes = 0;
        for (int child = tree.FirstChild(node); child != 0; child = tree.NextSibling(child))
            bytes += tree.Name(child).Length;
        return bytes <= MaxNameBytes;
    }
}
