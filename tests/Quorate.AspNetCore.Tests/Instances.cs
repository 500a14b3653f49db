using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Quorate.AspNetCore.Tests;

/// <summary>Runs a real member, and instances of an application that share it.</summary>
public sealed class Instances : IAsyncLifetime
{
    private readonly List<WebApplication> _started = [];
    private readonly string _connectionString;

    public Instances() => Member = QuorateInMemory.Start(out _connectionString);

    /// <summary>Gets the client of the in-memory member. Disposing it stops the member.</summary>
    public QuorateClient Member { get; }

    public string ConnectionString => _connectionString;

    /// <summary>Creates the builder of an instance that listens on a free port.</summary>
    public WebApplicationBuilder Begin()
    {
        var builder = WebApplication.CreateBuilder(["--ConnectionStrings:quorate=" + _connectionString]);
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Logging.ClearProviders();
        builder.Services.AddQuorateClient();
        return builder;
    }

    public async Task<WebApplication> StartAsync(WebApplicationBuilder builder, Action<WebApplication>? configure = null)
    {
        var app = builder.Build();
        configure?.Invoke(app);
        await app.StartAsync();
        _started.Add(app);
        return app;
    }

    /// <summary>Compiles the path of a write and a read, which on a busy machine takes longer than the adapters' timeout.</summary>
    public async Task InitializeAsync()
    {
        var map = Member.GetMap<string, byte[]>("warm-up");
        await map.SetAsync("key", [1]);
        await map.GetAsync("key");
        await map.RemoveAsync("key");
    }

    public async Task DisposeAsync()
    {
        foreach (var app in _started)
            await app.DisposeAsync();
        await Member.DisposeAsync();
    }
}
