namespace Quorate.Wire;

/// <summary>What a member with <c>join</c> states about its cluster at the end of a handshake response (primitives.md §13).</summary>
/// <param name="AllowsLowerTokens">Whether the clients of a lost cluster may switch to this one, whatever its tokens are.</param>
internal sealed record ClusterLabel(string Name, bool AllowsLowerTokens)
{
    /// <summary>Returns null if the member has a list of members, or runs release 0.3.0 or earlier.</summary>
    public static ClusterLabel? Read(scoped ref ByteReader r) => r.AtEnd ? null : new(r.Text(), r.Bool());

    public void Write(ByteWriter into)
    {
        into.Text(Name);
        into.Bool(AllowsLowerTokens);
    }

    /// <summary>Ends a Welcome that refuses, in which the list of a partition's replicas precedes the label.</summary>
    public void WriteInRefusal(ByteWriter into)
    {
        into.Text("");
        Write(into);
    }

    /// <summary>Returns why a client that requires a name must not use a member, or null. A missing name matches any other.</summary>
    public static string? Mismatch(string? stated, string required) =>
        string.IsNullOrEmpty(stated) || required.Length == 0 || required == stated
            ? null
            : $"the member belongs to the cluster \"{stated}\", but the client's clusterName is \"{required}\"";
}
