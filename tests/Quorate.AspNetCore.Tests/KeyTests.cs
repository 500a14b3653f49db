using System.Security.Cryptography;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.DataProtection.KeyManagement;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace Quorate.AspNetCore.Tests;

public class KeyTests : IAsyncLifetime
{
    private readonly Instances _instances = new();

    public Task InitializeAsync() => _instances.InitializeAsync();

    public Task DisposeAsync() => _instances.DisposeAsync();

    private WebApplicationBuilder Begin()
    {
        var builder = _instances.Begin();
        builder.Services.AddDataProtection().SetApplicationName("shop").PersistKeysToQuorate();
        return builder;
    }

    [Fact]
    public async Task All_instances_read_each_others_protected_data_even_if_they_started_together()
    {
        var apps = await Task.WhenAll(Enumerable.Range(0, 4).Select(_ => Task.Run(() => _instances.StartAsync(Begin()))));
        var protectors = apps.Select(a => a.Services.GetRequiredService<IDataProtectionProvider>().CreateProtector("cookies")).ToArray();
        foreach (var one in protectors)
        {
            string secret = one.Protect("user 7");
            Assert.All(protectors, other => Assert.Equal("user 7", other.Unprotect(secret)));
        }
        var next = (await _instances.StartAsync(Begin())).Services.GetRequiredService<IDataProtectionProvider>().CreateProtector("cookies");
        Assert.Equal("user 7", next.Unprotect(protectors[0].Protect("user 7")));
        Assert.Equal(1, await _instances.Member.GetMap<string, byte[]>("data-protection").CountAsync());
    }

    [Fact]
    public async Task Of_two_instances_that_find_no_key_only_one_stores_its_own()
    {
        await using var first = Begin().Build();
        await using var second = Begin().Build();
        IKeyManager[] managers = [first.Services.GetRequiredService<IKeyManager>(), second.Services.GetRequiredService<IKeyManager>()];
        Assert.All(managers, manager => Assert.Empty(manager.GetAllKeys()));

        var created = managers.Select(manager => manager.CreateNewKey(DateTimeOffset.UtcNow, DateTimeOffset.MaxValue).KeyId).ToList();

        Assert.All(managers, manager => Assert.Equal(created[0], Assert.Single(manager.GetAllKeys()).KeyId));
    }

    [Fact]
    public async Task A_revoked_key_is_unusable_and_a_deleted_one_is_gone()
    {
        var services = (await _instances.StartAsync(Begin())).Services;
        string secret = services.GetRequiredService<IDataProtectionProvider>().CreateProtector("cookies").Protect("user 7");
        var manager = Assert.IsType<XmlKeyManager>(services.GetRequiredService<IKeyManager>());
        var key = Assert.Single(manager.GetAllKeys());
        manager.RevokeKey(key.KeyId, "a test");
        var later = (await _instances.StartAsync(Begin())).Services;
        var protector = later.GetRequiredService<IDataProtectionProvider>().CreateProtector("cookies");
        Assert.Throws<CryptographicException>(() => protector.Unprotect(secret));

        Assert.True(manager.CanDeleteKeys);
        Assert.True(manager.DeleteKeys(k => k.KeyId == key.KeyId));
        Assert.DoesNotContain(manager.GetAllKeys(), k => k.KeyId == key.KeyId);
    }

    /// <summary>Simulates a load balancer. Data Protection protects the cookie, and the cache holds the session.</summary>
    [Fact]
    public async Task A_session_continues_at_another_instance()
    {
        async Task<Uri> StartAsync()
        {
            var builder = Begin();
            builder.Services.AddQuorateCache(o => o.Timeout = Wait.Timeout);
            builder.Services.AddSession();
            var app = await _instances.StartAsync(builder, app =>
            {
                app.UseSession();
                app.MapGet("/", (HttpContext context) =>
                {
                    int visits = (context.Session.GetInt32("visits") ?? 0) + 1;
                    context.Session.SetInt32("visits", visits);
                    return visits;
                });
            });
            return new Uri(app.Urls.First());
        }
        Uri one = await StartAsync(),
            two = await StartAsync();
        using var browser = new HttpClient(); // its cookies apply to every port of the host
        Assert.Equal("1", await browser.GetStringAsync(one));
        Assert.Equal("2", await browser.GetStringAsync(two));
        Assert.Equal("3", await browser.GetStringAsync(one));
    }
}
