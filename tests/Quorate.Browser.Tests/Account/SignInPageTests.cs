using System.Security.Claims;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Quorate.Shell;
using static Quorate.Browser.Tests.Account.SignInApiTests;

namespace Quorate.Browser.Tests.Account;

/// <summary>Signs in with a browser. Names that end with .test resolve to 127.0.0.1.</summary>
public sealed class SignInPageTests
{
    /// <summary>Adds to a counter through the console's own request code, and returns the status.</summary>
    private const string Write = """
        async () => {
          const { request } = await import(new URL('lib/api.js', document.querySelector('script[type=module]').src));
          return (await request('api/counters/c', { method: 'POST' }).catch(error => error)).status;
        }
        """;

    /// <summary>Requests a counter in every way that a page has, and returns what it could read.</summary>
    private const string RequestFromAnotherSite = """
        async base => {
          const url = base + 'api/counters/c', seen = [];
          const add = (tag, properties) => document.body.appendChild(Object.assign(document.createElement(tag), properties));
          const loads = element => new Promise(done => { element.onload = () => done(true); element.onerror = () => done(false); });
          for (const method of ['GET', 'POST'])
            for (const mode of ['cors', 'no-cors'])
              seen.push(await fetch(url, { method, mode, credentials: 'include' }).then(response => response.text(), () => ''));
          if (await loads(add('script', { src: url }))) seen.push('script');
          const posted = loads(add('iframe', { name: 'result' }));
          add('form', { action: url, method: 'POST', target: 'result' }).submit();
          await posted;
          await loads(add('iframe', { name: 'console', src: base }));
          return seen.join('');
        }
        """;

    [NeedsFact(Needs.Chromium)]
    public async Task A_sign_in_under_a_host_name_survives_a_restart_and_ends_with_its_user()
    {
        const string user = "<img/src=x>";
        using var cluster = new TestCluster(1);
        await cluster.StartAsync("users=" + WriteUsers(cluster.PathOf("users"), user + " read=* write=*"));
        await using var tab = await ConsoleTab.OpenAsync(Named(cluster.Url(), "console") + "#/maps");
        await Expect(tab.Main).ToContainTextAsync("This connection is not encrypted");
        await tab.Field("User").FillAsync(user);
        await tab.Field("Password").FillAsync("wrong");
        await tab.Button("Sign in").ClickAsync();
        await Expect(tab.Main.GetByRole(AriaRole.Alert)).ToContainTextAsync("the password is wrong");
        await tab.CheckAppearanceAsync("sign-in");
        await tab.SignInAsync(user);
        await Expect(tab.Main).ToBeFocusedAsync();

        cluster.Kill(1);
        await cluster.StartAsync();
        await tab.Page.ReloadAsync();
        await Expect(tab.Page.GetByRole(AriaRole.Banner)).ToContainTextAsync(user);
        Assert.Equal(200, await tab.Page.EvaluateAsync<int>(Write));
        Assert.Empty(await tab.Page.Context.CookiesAsync());
        await tab.CheckAppearanceAsync("signed-in");

        WriteUsers(cluster.PathOf("users"), "other read=*");
        await Expect(tab.Main).ToContainTextAsync("Your sign-in has ended");
        await tab.SignInWithKeyAsync(cluster);
        cluster.Kill(1);
        await tab.Button("Sign out").ClickAsync();
        await Expect(tab.Page.GetByText("This tab is signed out")).ToBeVisibleAsync();
    }

    [NeedsFact(Needs.Chromium)]
    public async Task Unsaved_text_returns_only_to_its_author_and_not_after_a_sign_out()
    {
        using var cluster = new TestCluster(1);
        await cluster.StartAsync("users=" + WriteUsers(cluster.PathOf("users"), "ann read=* write=*", "bob read=* write=*"));
        var bob = new ApiCaller(cluster, await cluster.SignInAsync("bob"));
        await bob.ExpectAsync(200, "PUT", "maps/m/k", "[1]");
        await using var tab = await ConsoleTab.OpenAsync(cluster.Url() + "#/maps?name=m&key=k");
        async Task RevokeAsync() =>
            await new ApiCaller(cluster, await tab.Page.EvaluateAsync<string>("sessionStorage['quorate:/:token']")).ExpectAsync(
                204,
                "DELETE",
                "login"
            );
        await tab.SignInAsync("ann");
        await tab.Field("Value").FillAsync("[1, unfinished");
        await RevokeAsync();
        await bob.ExpectAsync(200, "PUT", "maps/m/k", "2");
        await tab.SignInAsync("ann");
        await Expect(tab.Field("Value")).ToHaveValueAsync("[1, unfinished");
        await Expect(tab.Field("Current value")).ToHaveValueAsync("2");

        await RevokeAsync();
        await tab.SignInAsync("bob");
        await Expect(tab.Field("Value")).ToHaveValueAsync("2");
        await tab.Field("Value").FillAsync("3");
        await tab.Button("Sign out").ClickAsync();
        await tab.SignInAsync("bob");
        await Expect(tab.Field("Value")).ToHaveValueAsync("2");
    }

    [NeedsFact(Needs.Chromium)]
    public async Task The_operator_signs_in_from_the_header_and_signs_out()
    {
        using var cluster = new TestCluster(1);
        await cluster.StartAsync("httpChanges=operator", "users=" + WriteUsers(cluster.PathOf("users"), "ann read=*"));
        await using var tab = await ConsoleTab.OpenAsync(cluster.Url());
        await tab.Button("Sign in").ClickAsync();
        await Expect(tab.Dialog).ToContainTextAsync("httpChanges=users");
        await Expect(tab.Dialog).Not.ToContainTextAsync("not encrypted");
        await tab.Field("Operator key").FillAsync("wrong");
        await tab.ChooseAsync("Sign in");
        await Expect(tab.Dialog).ToContainTextAsync("not the operator's key");
        await tab.CheckAppearanceAsync("sign-in-dialog");
        await tab.SignInWithKeyAsync(cluster);
        var copy = new ApiCaller(cluster, await tab.Page.EvaluateAsync<string>("sessionStorage['quorate:/:token']"));
        await copy.ExpectAsync(200, "GET", "sessions");
        await tab.Button("Sign out").ClickAsync();
        await Expect(tab.Page.GetByText("You are signed out.")).ToBeVisibleAsync();
        await Expect(tab.Button("Sign in")).ToBeVisibleAsync();
        await copy.ExpectAsync(403, "GET", "sessions");
    }

    [NeedsFact(Needs.Chromium)]
    public async Task An_open_member_serves_neither_another_site_nor_an_unknown_host_name()
    {
        using var cluster = new TestCluster(1);
        await cluster.StartAsync();
        await using (var tab = await ConsoleTab.OpenAsync(Named(cluster.Url(), "rebound") + "#/maps"))
        {
            await Expect(tab.Main).ToContainTextAsync("under this host name");
            Assert.Equal(403, await tab.Page.EvaluateAsync<int>(Write));
            Assert.Equal(403, await tab.Page.EvaluateAsync<int>("fetch('api/counters/c').then(response => response.status)"));
            await tab.SignInWithKeyAsync(cluster);
            Assert.Equal(200, await tab.Page.EvaluateAsync<int>(Write));
            await VisitOtherSitesAsync(tab, cluster.Url());
        }
        Assert.Equal(1, (int)(await cluster.GetAsync("api/counters/c"))["value"]!);
    }

    [NeedsFact(Needs.Chromium)]
    public async Task An_application_lets_users_sign_in_or_authorizes_them_itself()
    {
        using var directory = new TemporaryDirectory();
        using var authority = new Authority();
        using var certificate = X509Certificate2.CreateFromPemFile(authority.Issue("proxy"));
        var builder = Builder();
        builder.WebHost.ConfigureKestrel(server => server.Listen(System.Net.IPAddress.Loopback, 0, port => port.UseHttps(certificate)));
        builder.Services.AddAuthorization().AddAuthentication().AddCookie();
        builder.Services.AddDataProtection().PersistKeysToFileSystem(new DirectoryInfo(Path.Join(directory.Path, "keys")));
        string users = WriteUsers(Path.Join(directory.Path, "users"), "ann read=* write=*");
        builder.Services.AddQuorate(o =>
            (o.Storage, o.ZooKeeper, o.Data, o.Users, o.HttpChanges) = ("memory", "127.0.0.1:0", directory.Path, users, "users")
        );
        await using var app = builder.Build();
        app.Use(
            (context, next) =>
            {
                // This is what a member sees behind a TLS proxy that does not preserve the host.
                if (context.Request.Host.Host == "proxy.test")
                    (context.Request.Scheme, context.Request.Host) = ("http", new("backend:80"));
                return next(context);
            }
        );
        app.MapQuorate("/ops/cluster");
        app.MapQuorate("/staff").RequireAuthorization();
        app.MapGet("/enter", context => context.SignInAsync(new ClaimsPrincipal(new ClaimsIdentity([new(ClaimTypes.Name, "bob")], "app"))));
        await app.StartAsync();
        await app.Services.GetRequiredService<QuorateMember>().Serving;
        string url = app.Urls.Single(bound => bound.StartsWith("https", StringComparison.Ordinal));

        await using var tab = await ConsoleTab.OpenAsync(Named(url, "proxy") + "/ops/cluster/#/maps");
        Assert.Equal(403, await tab.Page.EvaluateAsync<int>(Write));
        await tab.SignInAsync("ann");
        Assert.Equal(200, await tab.Page.EvaluateAsync<int>(Write));

        url = Named(app.Urls.Single(bound => bound != url), "app");
        await tab.Page.GotoAsync(url + "/enter");
        await tab.Page.GotoAsync(url + "/staff/#/maps");
        await Expect(tab.Page.GetByRole(AriaRole.Banner)).ToContainTextAsync("bob");
        await Expect(tab.Button("Sign out")).ToHaveCountAsync(0);
        Assert.Equal(200, await tab.Page.EvaluateAsync<int>(Write));
        await VisitOtherSitesAsync(tab, url + "/staff/");
        Assert.Equal(2, await tab.Page.EvaluateAsync<int>("fetch('api/counters/c').then(r => r.json()).then(counter => counter.value)"));

        await tab.Page.Context.ClearCookiesAsync();
        await Expect(tab.Link("Sign in again in a new tab")).ToHaveAttributeAsync("href", url + "/staff/#/maps");
        await tab.Page.EvaluateAsync("fetch('/enter')");
        await Expect(tab.Main).Not.ToContainTextAsync("sign-in");
        await app.StopAsync();
    }

    /// <summary>Uses a foreign host, and another port of the application's host, whose requests carry its cookie.</summary>
    private static async Task VisitOtherSitesAsync(ConsoleTab tab, string console)
    {
        await using var site = Builder().Build();
        site.MapGet("/", () => Results.Content("<p>Another site", "text/html"));
        await site.StartAsync();
        var page = await tab.Page.Context.NewPageAsync();
        foreach (string host in (string[])["other", "app"])
        {
            await page.GotoAsync(Named(site.Urls.Single(), host));
            Assert.Equal("", await page.EvaluateAsync<string>(RequestFromAnotherSite, console));
            await Expect(page.FrameLocator("[name=result]").Locator("body")).Not.ToContainTextAsync("\"value\"");
            await Expect(page.FrameLocator("[name=console]").Locator("#app")).ToHaveCountAsync(0);
        }
        await page.CloseAsync();
    }

    private static string Named(string url, string name) => url.Replace("127.0.0.1", name + ".test", StringComparison.Ordinal);

    private static WebApplicationBuilder Builder()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(server => server.Listen(System.Net.IPAddress.Loopback, 0));
        return builder;
    }
}
