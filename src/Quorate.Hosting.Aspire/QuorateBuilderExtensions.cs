using System.Globalization;
using Aspire.Hosting.ApplicationModel;

namespace Aspire.Hosting;

/// <summary>Provides extension methods that add Quorate to an Aspire application.</summary>
public static class QuorateBuilderExtensions
{
    private const int MaxMembers = 9;

    /// <summary>Adds a Quorate member or cluster for local development. It keeps its data in memory by default.</summary>
    /// <param name="builder">The application's builder.</param>
    /// <param name="name">The name of the resource and of its connection string.</param>
    /// <param name="members">The number of members, from 1 to 9. A cluster of three tolerates the failure of one.</param>
    /// <param name="port">The client port of the first member, or <see langword="null"/> for any free port.</param>
    /// <returns>The builder of the resource, which is healthy when the first member is ready to serve clients.</returns>
    public static IResourceBuilder<QuorateResource> AddQuorate(
        this IDistributedApplicationBuilder builder,
        [ResourceName] string name,
        int members = 1,
        int? port = null
    )
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrEmpty(name);
        ArgumentOutOfRangeException.ThrowIfLessThan(members, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(members, MaxMembers);
        var cluster = new QuorateResource(name, "dotnet", builder.AppHostDirectory);
        var first = builder.AddResource(cluster);
        Configure(first, cluster, port);
        for (int id = 2; id <= members; id++)
        {
            var member = builder.AddExecutable($"{name}-{id}", cluster.Command, cluster.WorkingDirectory).WithParentRelationship(cluster);
            cluster.Members.Add(member.Resource);
            Configure(member, cluster, port: null);
        }
        return first;
    }

    /// <summary>Stores the data on disk, so that it outlasts the AppHost. The number of members must then stay the same.</summary>
    /// <param name="builder">The builder of the resource.</param>
    /// <param name="path">A directory, relative to the AppHost's directory. Each member gets a folder in it.</param>
    /// <returns>The builder.</returns>
    public static IResourceBuilder<QuorateResource> WithDataDirectory(this IResourceBuilder<QuorateResource> builder, string path)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrEmpty(path);
        builder.Resource.DataDirectory = Path.GetFullPath(path, builder.ApplicationBuilder.AppHostDirectory);
        return builder;
    }

    /// <summary>Members tell clients and each other their own addresses, so no endpoint has a proxy.</summary>
    private static void Configure<T>(IResourceBuilder<T> member, QuorateResource cluster, int? port)
        where T : ExecutableResource =>
        member
            .WithEndpoint(name: "client", scheme: "tcp", port: port, isProxied: false)
            .WithEndpoint(name: "peer", scheme: "tcp", isProxied: false)
            .WithHttpEndpoint(isProxied: false)
            .WithHttpHealthCheck("/health/ready")
            .WithUrlForEndpoint("http", static url => url.DisplayText = "Console")
            .WithUrlForEndpoint("peer", static url => url.DisplayLocation = UrlDisplayLocation.DetailsOnly)
            .WithArgs(context => ArgumentsOf(member.Resource, cluster).ForEach(context.Args.Add))
            .ExcludeFromManifest();

    private static List<object> ArgumentsOf(ExecutableResource member, QuorateResource cluster)
    {
        string id = (cluster.Members.IndexOf(member) + 1).ToString(CultureInfo.InvariantCulture);
        object[] storage = cluster.DataDirectory is { } data ? ["--data", Path.Combine(data, id)] : ["--set", "storage=memory"];
        object[] peers = ["--id", id, "--members", cluster.JoinAddresses("peer", static other => $"{other}=")];
        object[] ports = ["--zookeeper", QuorateResource.AddressOf(member, "client"), "--http", QuorateResource.AddressOf(member, "http")];
        return [Path.Combine(AppContext.BaseDirectory, "quorate", "Quorate.Cli.dll"), "serve", .. peers, .. ports, .. storage];
    }
}
