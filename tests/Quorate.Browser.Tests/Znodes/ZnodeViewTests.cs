using Quorate.TestKit.Jute;

namespace Quorate.Browser.Tests.Znodes;

public sealed class ZnodeViewTests(ZnodeMember member) : IClassFixture<ZnodeMember>
{
    [NeedsFact(Needs.Chromium)]
    public async Task Children_are_paged_searched_and_updated_and_hostile_names_stay_text()
    {
        const string hostile = "<img src=x onerror=alert(1)> %2F?a=b&c#d+\"'\\";
        member.CreateMany("/list", 60);
        await using var tab = await OpenAsync("/");
        await EnterAsync(tab, "Go to path", "list/");
        await Expect(tab.Main).ToContainTextAsync("50 of 60 children");
        await tab.Button("Next").ClickAsync();
        await Expect(tab.Link("000059")).ToBeVisibleAsync();
        await Expect(tab.Button("Next")).ToBeFocusedAsync();
        await EnterAsync(tab, "Name contains", "%2F?");
        await Expect(tab.Main).ToContainTextAsync("No matching children");
        member.Create("/list/" + hostile, hostile, flags: 1);
        await tab.Link(hostile).ClickAsync();
        await Expect(tab.Field("Value")).ToHaveValueAsync(hostile);
        await Expect(tab.Main.Locator("img")).ToHaveCountAsync(0);
        string session = $"0x{member.Session.Handshake.SessionId:x}";
        await Expect(tab.Link(session)).ToHaveAttributeAsync("href", "#/clients?session=" + session);
        await tab.Button("Delete").ClickAsync();
        await tab.ChooseAsync("Delete");
        await Expect(tab.Main).ToContainTextAsync("50 of 60 children");
        await tab.Link("Root").ClickAsync();
        await Expect(tab.Link("zookeeper")).ToBeVisibleAsync();
    }

    [NeedsFact(Needs.Chromium)]
    public async Task Typing_survives_a_conflict_and_a_deletion()
    {
        member.Create("/edited", "first");
        await using var tab = await OpenAsync("/edited");
        await tab.Field("Value").FillAsync("mine");
        member.Delete("/edited");
        await Expect(tab.Main).ToContainTextAsync("This znode no longer exists");
        member.Create("/edited", "theirs");
        await tab.Button("Overwrite").ClickAsync();
        await tab.ChooseAsync("Overwrite");
        await Expect(tab.Page.GetByText("Saved.")).ToBeVisibleAsync();
        Assert.Equal("mine", member.Read("/edited"));
        await tab.Field("Value").FillAsync("again");
        await tab.Button("Save").ClickAsync();
        await member.Cluster.WaitUntilAsync(() => Task.FromResult(member.Read("/edited") == "again"), "the data is saved");
    }

    [NeedsFact(Needs.Chromium)]
    public async Task A_subtree_is_not_deleted_if_its_root_changed_before_it_was_counted()
    {
        member.Create("/counted", "shown");
        member.Create("/counted/child");
        await using var tab = await OpenAsync("/counted");
        await Expect(tab.Field("Value")).ToHaveValueAsync("shown");
        await tab.InterceptOnceAsync("/subtree", route =>
        {
            member.Delete("/counted/child");
            member.Delete("/counted");
            member.Create("/counted", "unseen");
            member.Create("/counted/child");
            return route.ContinueAsync();
        });
        await tab.Button("Delete").ClickAsync();
        await tab.ChooseAsync("Delete 2 znodes");
        await Expect(tab.Dialog).ToContainTextAsync("Another client has changed /counted");
        Assert.Equal("unseen", member.Read("/counted"));
    }

    [NeedsTheory(Needs.Chromium)]
    [InlineData("/leaf", "Delete")]
    [InlineData("/branch", "Delete 2 znodes")]
    public async Task The_member_refuses_a_delete_if_the_ACL_changed_while_the_request_was_sent(string path, string action)
    {
        member.Create(path, "kept");
        if (path == "/branch")
            member.Create("/branch/child");
        await using var tab = await OpenAsync(path);
        await Expect(tab.Field("Value")).ToHaveValueAsync("kept");
        await tab.Page.RouteAsync(
            static url => url.Contains("zxid=", StringComparison.Ordinal),
            route =>
            {
                member.Session.CallOrThrow(Op.SetAcl, Op.SetAclBody(path, Acl.Open, 0));
                return route.ContinueAsync();
            }
        );
        await tab.Button("Delete").ClickAsync();
        await tab.ChooseAsync(action);
        await Expect(tab.Dialog).ToContainTextAsync("Another client has changed " + path);
        Assert.Equal("kept", member.Read(path));
    }

    [NeedsFact(Needs.Chromium)]
    public async Task A_subtree_is_created_exported_deleted_and_loaded_again()
    {
        member.Create("/app", """{"replicas": 3}""", [.. Acl.Open, new(1, "ip", "10.0.0.0/8")]);
        member.Create("/app/leader", flags: 1);
        await using var tab = await OpenAsync("/app");
        foreach (string mode in (string[])["persistent", "sequential", "container"])
        {
            await Expect(tab.Link("leader")).ToBeVisibleAsync();
            await tab.Button("New znode").ClickAsync();
            await tab.Field("Name").FillAsync(mode);
            await tab.Field("Type").SelectOptionAsync(mode);
            await tab.Dialog.GetByLabel("Value", new() { Exact = true }).FillAsync("7");
            if (mode == "container")
                await tab.CheckAppearanceAsync("znodes-create");
            await tab.ChooseAsync("Create");
            await Expect(tab.Main.Locator("h1")).ToContainTextAsync(mode);
            await Expect(tab.Row("ip:10.0.0.0/8")).ToContainTextAsync("Read");
            await tab.Link("app").ClickAsync();
        }
        await Expect(tab.Row("container").Locator(".badge")).ToHaveTextAsync("container");
        await tab.CheckAppearanceAsync("znodes");
        var export = await tab.Page.RunAndWaitForDownloadAsync(() => tab.Button("Export page").ClickAsync());

        await tab.Button("Delete").ClickAsync();
        await Expect(tab.Dialog).ToContainTextAsync("Delete 5 znodes?");
        member.Create("/app/late");
        await tab.ChooseAsync("Delete 5 znodes");
        await Expect(tab.Dialog).ToContainTextAsync("Another client has changed /app");
        await tab.ChooseAsync("Cancel");
        await tab.Button("Delete").ClickAsync();
        await tab.ChooseAsync("Delete 6 znodes");
        await Expect(tab.Link("zookeeper")).ToBeVisibleAsync();
        Assert.Null(member.Read("/app"));

        var (code, _, error) = TestedCommand.Run("load", await export.PathAsync(), "--servers", member.Cluster.Servers);
        Assert.True(code == 0, error);
        Assert.Equal(("7", null), (member.Read("/app/sequential0000000002"), member.Read("/app/leader")));
    }

    [NeedsFact(Needs.Chromium)]
    public async Task An_export_names_the_protected_znodes_before_it_omits_them()
    {
        member.Create("/mixed");
        member.Create("/mixed/masked", "", [new(1, "world", "anyone"), new(31, "digest", "ann:hash")]);
        member.Create("/mixed/unreadable", "", [new(31, "digest", "ann:hash")]);
        await using var tab = await OpenAsync("/mixed");
        await Expect(tab.Link("masked")).ToBeVisibleAsync();
        await tab.Button("Export page").ClickAsync();
        await Expect(tab.Dialog).ToContainTextAsync("will not contain masked, unreadable,");
        await tab.Page.RunAndWaitForDownloadAsync(() => tab.ChooseAsync("Export the rest"));
    }

    [NeedsFact(Needs.Chromium)]
    public async Task An_edited_ACL_keeps_the_user_out_until_an_identity_is_added()
    {
        member.Create("/guarded", "secret");
        await using var tab = await OpenAsync("/guarded");
        await tab.Button("Edit ACL").ClickAsync();
        await tab.ChooseAsync("Review");
        member.Session.CallOrThrow(Op.SetAcl, Op.SetAclBody("/guarded", Acl.Open, 0));
        await tab.ChooseAsync("Replace ACL");
        await Expect(tab.Dialog).ToContainTextAsync("Another client has changed /guarded");
        await tab.ChooseAsync("Cancel");
        await Expect(tab.Dialog).ToContainTextAsync("This ACL has changed");
        await tab.ChooseAsync("Cancel");

        await tab.Button("Edit ACL").ClickAsync();
        await tab.ChooseAsync("Add entry");
        await tab.Field("ID").FillAsync("zoë");
        await tab.Field("Password").FillAsync("a:b, c");
        await tab.Button("Remove").First.ClickAsync();
        await tab.Field("Write").UncheckAsync();
        await tab.ChooseAsync("Review");
        await tab.CheckAppearanceAsync("znodes-acl");
        await tab.ChooseAsync("Replace ACL");
        await Expect(tab.Main).ToContainTextAsync("does not grant the read permission");

        await tab.Button("Add identity").ClickAsync();
        await tab.Field("User").FillAsync("zoë");
        await tab.Field("Password").FillAsync("a:b, c");
        await tab.Field("Scheme").SelectOptionAsync("sasl");
        await tab.ChooseAsync("Add");
        await Expect(tab.Dialog).ToContainTextAsync("no SASL users");
        await tab.CheckAppearanceAsync("znodes-identity");
        await tab.Field("Scheme").SelectOptionAsync("digest");
        await tab.ChooseAsync("Add");
        await Expect(tab.Field("Value")).ToHaveValueAsync("secret");
        await Expect(tab.Field("Value")).Not.ToBeEditableAsync();
        await tab.Button("Forget identities").ClickAsync();
        await Expect(tab.Field("Value")).ToHaveCountAsync(0);
    }

    private Task<ConsoleTab> OpenAsync(string path) => ConsoleTab.OpenAsync($"{member.Cluster.Url()}#/znodes?path={path}");

    private static async Task EnterAsync(ConsoleTab tab, string label, string text)
    {
        await tab.Field(label).FillAsync(text);
        await tab.Field(label).PressAsync("Enter");
    }
}
