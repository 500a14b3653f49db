namespace Quorate.Interop.Tests.Conformance;

/// <summary>Selects the server on which a row runs. Starting one takes seconds, so rows share servers where they can.</summary>
internal enum ServerKind
{
    /// <summary>A single server with a tick of 2000 ms. Rows run one at a time, so that their zxids can be compared.</summary>
    Shared,

    /// <summary>The server of <see cref="Shared"/>, before any other row has changed the tree.</summary>
    Fresh,

    /// <summary>A single server with a tick and a sweep interval of 1000 ms. Its rows mostly wait, so they run concurrently.</summary>
    Slow,

    /// <summary>Three servers.</summary>
    Quorum,

    /// <summary>A dedicated server, which the row may stop.</summary>
    Own,
}

/// <summary>One row of zookeeper.md §7: a script of requests and expected responses.</summary>
internal sealed record Row(string Id, string What, ServerKind ServerKind, Action<RowContext> Script)
{
    /// <summary>Gets the options of the row's dedicated server.</summary>
    public ClusterOptions? Options { get; init; }

    public override string ToString() => Id + " " + What;
}
