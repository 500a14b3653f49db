using System.Net;

namespace Quorate.Browser.Tests.Coordination;

public sealed class CoordinationAccessTests
{
    [Fact]
    public async Task A_user_sees_only_its_names_and_no_clients_and_its_polls_are_not_audited()
    {
        using var cluster = new TestCluster(1);
        cluster.AddUser("app", "read=* write=* hold=*");
        cluster.AddUser("ann", "read=mail hold=jobs/");
        await cluster.StartAsync("auditLog=" + cluster.PathOf("audit"));
        await using var app = QuorateClient.Create(
            new QuorateClientOptions
            {
                ConnectionString = cluster.Servers,
                ClientName = "app-1",
                User = "app",
                Password = TestCluster.PasswordOf("app"),
            }
        );
        var grant = await app.GetLock("jobs/1").AcquireAsync();
        await using var hidden = await app.GetLock("secret").AcquireAsync();
        foreach (string name in new[] { "mail", "jobs/secret" })
            await app.GetWorkQueue<string>(name).DeadLetters.AddAsync("letter");

        await using var tab = await ConsoleTab.OpenAsync(cluster.Url() + "#/locks");
        await tab.SignInAsync("ann");
        await Expect(tab.Row("jobs/1")).ToContainTextAsync("app-1");
        await Expect(tab.Row("secret").Or(tab.Row("127.0.0.1"))).ToHaveCountAsync(0);
        await tab.Link("jobs/1").ClickAsync();
        await Expect(tab.Button("Break the grant of app-1")).ToBeDisabledAsync();
        await tab.Link("Clients").ClickAsync();
        await Expect(tab.Main).ToContainTextAsync("Only an administrator can see clients");
        await tab.Link("Queues").ClickAsync();
        await Expect(tab.Row("mail")).ToBeVisibleAsync();
        await Expect(tab.Row("secret")).ToHaveCountAsync(0);
        await tab.Link("1").ClickAsync();
        await tab.Button("Discard all").ClickAsync();
        await tab.ChooseAsync("Discard all");
        await Expect(tab.Dialog).ToContainTextAsync("Permission denied");
        string audit = "";
        await cluster.WaitUntilAsync(
            async () => (audit = await File.ReadAllTextAsync(cluster.PathOf("audit"))).Contains("/api/queues/", StringComparison.Ordinal),
            "the refusal is audited"
        );
        Assert.DoesNotMatch("/api/coordination|inventory |sessions ", audit);

        cluster.Http.DefaultRequestHeaders.Add("Quorate-Token", await cluster.SignInAsync("ann"));
        foreach (string route in new[] { "lock?name=secret", "queue?name=jobs/secret", "clients", "client?session=0x1" })
        {
            using var read = await cluster.Http.GetAsync($"{cluster.Url()}api/coordination/{route}");
            Assert.Equal((route, HttpStatusCode.Forbidden), (route, read.StatusCode));
        }
        using var broken = await cluster.Http.PostAsync($"{cluster.Url()}api/break/lock/jobs/1?token={grant.Fence.Token}", null);
        Assert.Equal(HttpStatusCode.Forbidden, broken.StatusCode);
    }
}
