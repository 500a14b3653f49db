using Quorate.Client;

namespace Quorate.Cli.Export;

/// <summary>The data that an export reads: that of a running cluster, or that of a backup.</summary>
internal interface IExportSource
{
    IZnodeSource Znodes { get; }

    Task<IGroupSource> OpenGroupAsync(string name);
}

/// <summary>Reads the stored bytes of a group's primitives.</summary>
internal interface IGroupSource
{
    string Name { get; }

    bool IsGossip { get; }

    /// <summary>Gets the command that shows which primitives there are.</summary>
    string ListCommand { get; }

    /// <summary>Gets the partitions whose data the source is known to lack.</summary>
    IEnumerable<int> MissingPartitions => [];

    /// <summary>Lists the primitives by kind and name.</summary>
    IAsyncEnumerable<(QuoratePrimitiveKind Kind, string Name)> ListAsync();

    IAsyncEnumerable<EntryPage> ReadAsync(PrimitiveHeading primitive, int pageEntries);
}

/// <summary>Reads znodes.</summary>
internal interface IZnodeSource
{
    /// <summary>Gets whether a node was read whose type the source does not report.</summary>
    bool LacksTypes { get; }

    /// <summary>Reads the nodes that exist. Of an ephemeral node, only the path and <see cref="Znode.IsEphemeral"/> count.</summary>
    Task<List<Znode>> ReadAsync(string[] paths);

    /// <summary>Gets the sorted names of a node's children and its next sequence number, or null if it was deleted.</summary>
    Task<(string[] Names, int Sequence)?> ListChildrenAsync(string path);
}

/// <summary>Reads from a running cluster.</summary>
internal sealed class ClusterSource(ConnectedClient client, ZnodeSession session) : IExportSource
{
    public IZnodeSource Znodes { get; } = new ClusterZnodes(session);

    public async Task<IGroupSource> OpenGroupAsync(string name) => await GroupData.OpenAsync(client, name);
}
