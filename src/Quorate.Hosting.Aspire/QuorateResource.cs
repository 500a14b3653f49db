namespace Aspire.Hosting.ApplicationModel;

/// <summary>Represents a Quorate cluster, and runs its first member. Any further members are child resources.</summary>
/// <remarks>Aspire derives the type of an Orleans provider from the name of this class.</remarks>
public sealed class QuorateResource : ExecutableResource, IResourceWithConnectionString
{
    internal QuorateResource(string name, string command, string workingDirectory)
        : base(name, command, workingDirectory) => Members = [this];

    /// <summary>Gets the connection string, which lists the client addresses of all members.</summary>
    public ReferenceExpression ConnectionStringExpression => JoinAddresses("client", static _ => "");

    /// <summary>Gets the members in the order of their ids, which start at 1.</summary>
    internal List<ExecutableResource> Members { get; }

    /// <summary>Gets or sets the directory that has a folder for each member, or null to keep the data in memory.</summary>
    internal string? DataDirectory { get; set; }

    /// <summary>Lists one endpoint of every member, each after a prefix for the member's id.</summary>
    internal ReferenceExpression JoinAddresses(string endpoint, Func<int, string> prefixOf)
    {
        var list = new ReferenceExpressionBuilder();
        for (int id = 1; id <= Members.Count; id++)
        {
            list.AppendLiteral((id == 1 ? "" : ",") + prefixOf(id));
            list.AppendFormatted(AddressOf(Members[id - 1], endpoint));
        }
        return list.Build();
    }

    internal static ReferenceExpression AddressOf(ExecutableResource member, string endpoint) =>
        ReferenceExpression.Create(
            $"{member.GetEndpoint(endpoint).Property(EndpointProperty.IPV4Host)}:{member.GetEndpoint(endpoint).Property(EndpointProperty.Port)}"
        );
}
