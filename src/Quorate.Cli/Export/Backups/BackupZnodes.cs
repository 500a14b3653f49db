using System.Text;
using Quorate.Primitives.Tree;

namespace Quorate.Cli.Export;

/// <summary>Reads the znodes of a backup. ACLs do not apply, because the owner of the file can read all of it.</summary>
internal sealed class BackupZnodes(DataTree tree) : IZnodeSource
{
    public bool LacksTypes => false;

    public Task<List<Znode>> ReadAsync(string[] paths) => Task.FromResult<List<Znode>>([.. paths.Select(Read).OfType<Znode>()]);

    public Task<(string[] Names, int Sequence)?> ListChildrenAsync(string path)
    {
        int node = Find(path);
        string[] names = Array.ConvertAll(tree.SortedChildren(node).ToArray(), child => Encoding.UTF8.GetString(tree.Name(child)));
        return Task.FromResult<(string[], int)?>((names, SequenceOf(node)));
    }

    private int Find(string path) => tree.Find(Encoding.UTF8.GetBytes(path));

    private int SequenceOf(int node) => Znode.SequenceOf(tree.Stat(node).Cversion, tree.ChildCount(node));

    private Znode? Read(string path) =>
        Find(path) is not 0 and var node
            ? new(path, tree.DataIsNull(node) ? null : tree.KeepData(node), ZnodeAcl.Read(tree, node))
            {
                Owner = tree.OwnerOf(node),
                IsEphemeral = tree.Stat(node).EphemeralOwner != 0,
                Sequence = SequenceOf(node),
                HasChildren = tree.ChildCount(node) > 0,
            }
            : null;
}
