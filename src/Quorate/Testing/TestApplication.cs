using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Quorate.Custom;

namespace Quorate.Testing;

/// <summary>Connects an application under test to an in-memory cluster, and gives that cluster what the application declares.</summary>
internal sealed class TestApplication(QuorateInMemoryCluster cluster, bool ownsCluster) : IAsyncDisposable, IDisposable
{
    public QuorateInMemoryCluster Cluster => cluster;

    /// <summary>Refuses to add a real member, which would use the application's ports and files.</summary>
    public static void ThrowIfRegistered(IServiceCollection services)
    {
        if (services.Any(static service => service.ServiceType == typeof(TestApplication)))
            throw new InvalidOperationException("AddQuorate was called after UseQuorateInMemory. Call UseQuorateInMemory last.");
    }

    public static TestApplication WithOwnCluster(IServiceProvider services, Action<QuorateInMemoryOptions>? configure)
    {
        var options = new QuorateInMemoryOptions();
        configure?.Invoke(options);
        var own = QuorateInMemoryCluster.StartAsync(options, members: 1, hasSockets: false, default).GetAwaiter().GetResult();
        return new TestApplication(own, ownsCluster: true).Adopt(services);
    }

    public static TestApplication In(QuorateInMemoryCluster cluster, IServiceProvider services) =>
        new TestApplication(cluster, ownsCluster: false).Adopt(services);

    public ValueTask DisposeAsync() => ownsCluster ? cluster.DisposeAsync() : default;

    public void Dispose() => DisposeAsync().AsTask().GetAwaiter().GetResult();

    private TestApplication Adopt(IServiceProvider services)
    {
        try
        {
            cluster.Members.UseTime(services.GetService<TimeProvider>());
            foreach (var kind in services.GetServices<CustomKind>())
                cluster.Members.Add(kind);
            var declared = services.GetRequiredService<IOptions<QuorateOptions>>().Value;
            if (declared.CheckGroups() is { } wrong)
                throw new QuorateConfigurationException(wrong);
            if (Hosting.AuthenticationSettings.IsHttpOpen(declared))
                cluster.FirstMember.Options.HttpWriters = QuorateHttpWriters.Anyone;
            cluster.Groups.CreateAsync(declared.WantedGroups()).GetAwaiter().GetResult();
            return this;
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    /// <summary>Points every client of the application at the cluster.</summary>
    internal sealed class Clients(TestApplication application) : IPostConfigureOptions<QuorateClientOptions>
    {
        public void PostConfigure(string? name, QuorateClientOptions options)
        {
            options.Tls = null;
            options.ClientKey = options.ClusterName = options.User = options.Password = "";
            application.Cluster.Redirect(options);
        }
    }
}
