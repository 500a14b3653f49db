using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Quorate.Client.Tests.Hosting;

/// <summary>Creates application hosts as an application does.</summary>
internal static class Hosts
{
    /// <summary>Creates a builder whose configuration has the specified connection string and arguments.</summary>
    public static HostApplicationBuilder With(string? connectionString, params string[] arguments)
    {
        string[] all = connectionString is null ? arguments : ["--ConnectionStrings:quorate=" + connectionString, .. arguments];
        var builder = Host.CreateApplicationBuilder(
            new HostApplicationBuilderSettings
            {
                Args = all,
                EnvironmentName = Environments.Development, // validates scopes
            }
        );
        builder.Services.AddQuorateClient();
        return builder;
    }
}
