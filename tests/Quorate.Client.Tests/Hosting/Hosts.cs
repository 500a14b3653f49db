using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Quorate.Client.Tests.Hosting;

/// <summary>Instances of an application, as users make them.</summary>
internal static class Hosts
{
    /// <summary>Its configuration has this connection string; the application may add others.</summary>
    public static HostApplicationBuilder With(string? connectionString, params string[] arguments)
    {
        string[] all = connectionString is null ? arguments : ["--ConnectionStrings:quorate=" + connectionString, .. arguments];
        var builder = Host.CreateApplicationBuilder(
            new HostApplicationBuilderSettings
            {
                Args = all,
                EnvironmentName = Environments.Development, // which checks scopes
            }
        );
        builder.Services.AddQuorateClient();
        return builder;
    }
}
