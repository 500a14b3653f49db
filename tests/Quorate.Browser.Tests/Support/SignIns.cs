using System.Net.Http.Json;
using System.Text.Json.Nodes;

namespace Quorate.Browser.Tests.Support;

/// <summary>Signs in through the console's form, or through the HTTP API.</summary>
internal static class SignIns
{
    /// <summary>Fills in the visible form, and waits until the user is signed in.</summary>
    public static async Task SignInAsync(this ConsoleTab tab, string user)
    {
        await tab.Field("User").FillAsync(user);
        await SubmitAsync(tab, "Password", TestCluster.PasswordOf(user));
    }

    public static async Task SignInWithKeyAsync(this ConsoleTab tab, TestCluster cluster, int id = 1)
    {
        await Expect(tab.Page.Locator("input[type=password]")).ToBeVisibleAsync();
        if (await tab.Field("Password").IsVisibleAsync())
            await tab.Button("Use the operator key").ClickAsync();
        await SubmitAsync(tab, "Operator key", (await File.ReadAllTextAsync(cluster.KeyFile(id))).Trim());
    }

    /// <summary>Returns a token for the header Quorate-Token.</summary>
    public static async Task<string> SignInAsync(this TestCluster cluster, string user, int id = 1)
    {
        var credentials = new { user, password = TestCluster.PasswordOf(user) };
        using var response = await cluster.Http.PostAsJsonAsync(cluster.Url(id) + "api/login", credentials);
        return (string)(await response.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<JsonNode>())!["token"]!;
    }

    public static string KeyFile(this TestCluster cluster, int id = 1) => Path.Join(cluster[id].Data, "operator.key");

    private static async Task SubmitAsync(ConsoleTab tab, string field, string secret)
    {
        await tab.Field(field).FillAsync(secret);
        await tab.Field(field).PressAsync("Enter");
        await Expect(tab.Button("Sign out")).ToBeVisibleAsync();
    }
}
