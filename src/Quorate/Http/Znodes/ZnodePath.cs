using System.Text;
using Quorate.Primitives.Tree;

namespace Quorate.Http.Znodes;

/// <summary>A valid path of a znode, or the prefix of a sequential znode's path.</summary>
internal sealed class ZnodePath
{
    private ZnodePath(string text)
    {
        Text = text;
        Bytes = Encoding.UTF8.GetBytes(text);
    }

    public string Text { get; }

    public byte[] Bytes { get; }

    public ZnodePath Parent => new(Encoding.UTF8.GetString(TreePaths.EventParent(Bytes)));

    public static ZnodePath Parse(string text, bool isSequential = false) =>
        TreePaths.IsValid(Encoding.UTF8.GetBytes(isSequential ? text + "0" : text))
            ? new(text)
            : throw new FormatException(
                "the path is invalid: it must begin with a slash, and a name must not be empty, '.' or '..', "
                    + "or contain control characters, private-use characters or emoji"
            );

    /// <summary>Finds the znode, or throws if it does not exist.</summary>
    public int Find(DataTree tree) => tree.Find(Bytes) is not 0 and var node ? node : throw ZnodeErrors.Missing(Text);

    /// <summary>Finds the znode, and throws unless its ACL grants one of the permissions.</summary>
    public int Find(DataTree tree, int permissions, byte[] identities)
    {
        int node = Find(tree);
        return tree.Allows(tree.Access(node), permissions, identities) ? node : throw ZnodeErrors.Denied(Text, permissions);
    }

    public override string ToString() => Text;
}
