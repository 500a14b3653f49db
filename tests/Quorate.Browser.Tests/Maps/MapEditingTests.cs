using System.Text;
using Quorate.Http.Data;

namespace Quorate.Browser.Tests.Maps;

/// <summary>Tests the value editor and the version checks, with map entries.</summary>
public sealed class MapEditingTests(MapCluster cluster) : IClassFixture<MapCluster>
{
    [NeedsFact(Needs.Chromium)]
    public async Task A_conflict_keeps_both_values_until_the_user_decides()
    {
        var map = cluster.Client.GetMap<string, string>("theme");
        await map.SetAsync("color", "red");
        await using var tab = await cluster.OpenAsync("name=theme&key=color");
        await Expect(tab.Field("Value")).ToHaveValueAsync("\"red\"");
        await map.SetAsync("color", "green");
        await Expect(tab.Field("Value")).ToHaveValueAsync("\"green\"");
        await tab.Field("Value").FillAsync("\"mine\"");
        await InterceptSaveAsync(tab, async route =>
        {
            await map.SetAsync("color", "theirs");
            await route.ContinueAsync();
        });
        await Expect(tab.Field("Current value")).ToHaveValueAsync("\"theirs\"");
        await Expect(tab.Field("Value")).ToHaveValueAsync("\"mine\"");
        await tab.CheckAppearanceAsync("maps-conflict", bothThemes: true);
        await tab.Button("Overwrite").ClickAsync();
        await map.SetAsync("color", "unseen");
        await Expect(tab.Field("Current value")).ToHaveValueAsync("\"unseen\"");
        Assert.Equal(412, await ChangeAsync(tab, () => tab.ChooseAsync("Overwrite")));
        await tab.Button("Overwrite").ClickAsync();
        Assert.Equal(200, await ChangeAsync(tab, () => tab.ChooseAsync("Overwrite")));
        Assert.Equal("mine", (await map.GetAsync("color"))!.Value);

        await tab.Field("Value").FillAsync("\"draft\"");
        await tab.Button("Delete").ClickAsync();
        await map.SetAsync("color", "kept");
        await tab.ChooseAsync("Delete");
        await Expect(tab.Dialog).ToContainTextAsync("changed or removed");
        await tab.ChooseAsync("Cancel");
        await Expect(tab.Field("Current value")).ToHaveValueAsync("\"kept\"");
        await tab.Button("Discard changes").ClickAsync();
        await Expect(tab.Field("Value")).ToHaveValueAsync("\"kept\"");
        await tab.Field("Value").FillAsync("\"late\"");
        Assert.True(await map.RemoveAsync("color"));
        await Expect(tab.Main).ToContainTextAsync("no longer exists");
        await Expect(tab.Field("Value")).ToHaveValueAsync("\"late\"");
        await Expect(tab.Field("Value")).ToBeFocusedAsync();
    }

    [NeedsFact(Needs.Chromium)]
    public async Task Leaving_an_edited_value_needs_confirmation()
    {
        await cluster.Client.GetMap<string, string>("drafts").SetAsync("a", "old");
        await using var tab = await cluster.OpenAsync("name=drafts&key=a");
        await tab.Field("Value").FillAsync("\"new\"");
        string url = tab.Page.Url;
        var declined = new TaskCompletionSource();
        tab.Page.Dialog += async (_, question) => await (declined.TrySetResult() ? question.DismissAsync() : question.AcceptAsync());
        await tab.Link("Queues").ClickAsync();
        await declined.Task.WaitAsync(TimeSpan.FromSeconds(30));
        await Expect(tab.Page).ToHaveURLAsync(url);
        await Expect(tab.Field("Value")).ToHaveValueAsync("\"new\"");
        await tab.Link("Queues").ClickAsync();
        await Expect(tab.Link("Queues")).ToHaveAttributeAsync("aria-current", "page");
    }

    [NeedsFact(Needs.Chromium)]
    public async Task An_unknown_outcome_is_reported_until_the_value_is_seen()
    {
        await cluster.Client.GetMap<string, int>("unknown").SetAsync("k", 1);
        await using var tab = await cluster.OpenAsync("name=unknown&key=k");
        await tab.Field("Value").FillAsync("2");
        await InterceptSaveAsync(tab, route => route.AbortAsync());
        await Expect(tab.Main).ToContainTextAsync("The outcome is unknown");
        await InterceptSaveAsync(tab, async route =>
        {
            await cluster.Client.GetMap<string, int>("unknown").SetAsync("k", 2);
            await route.FulfillAsync(new() { Status = 504 });
        });
        await Expect(tab.Page.GetByText("The stored value now equals yours.")).ToBeVisibleAsync();
        await Expect(tab.Main).Not.ToContainTextAsync("The outcome is unknown");
        await tab.Button("Hex").ClickAsync();
        await cluster.Client.GetMap<string, int>("unknown").SetAsync("k", 3);
        await Expect(tab.Field("Value")).ToHaveValueAsync("33"); // the editor follows the entry again, in the chosen format
    }

    [NeedsFact(Needs.Chromium)]
    public async Task A_save_changes_only_what_was_edited()
    {
        (
            string Stored,
            string Shown,
            string Typed,
            string Saved
        )[] cases = // stored bytes are written in Latin-1
        [
            ("[9007199254740993, 1.0]", "[9007199254740993, 1.0]", "[9007199254740993, 2.0]", "[9007199254740993, 2.0]"),
            ("\u00ef\u00bb\u00bfa\r\nb", "a\nb", "a\nb\nc", "\u00ef\u00bb\u00bfa\r\nb\r\nc"),
            ("a\r\n\n", "61 0d 0a 0a", "62 0d 0a 0a", "b\r\n\n"),
            ("\u00ff\0", "ff 00", "ff00 01", "\u00ff\0\u0001"),
            ("", "", " x ", " x "),
            ("x", "x", "", ""),
        ];
        var map = cluster.Client.GetMap<int, byte[]>("exact");
        await using var tab = await cluster.OpenAsync("");
        await tab.Page.EvaluateAsync(DelaySaveResponses);
        foreach (var (key, (stored, shown, typed, saved)) in cases.Index())
        {
            await map.SetAsync(key, Encoding.Latin1.GetBytes(stored));
            await cluster.GoAsync(tab, $"name=exact&key={key}");
            await Expect(tab.Field("Value")).ToHaveValueAsync(shown);
            await tab.Field("Value").FillAsync(typed);
            await SaveAsync(tab);
            Assert.Equal(saved, Encoding.Latin1.GetString((await map.GetAsync(key))!.Value));
        }
        await tab.Button("JSON").ClickAsync();
        await Expect(tab.Main).ToContainTextAsync("not valid JSON");
        await tab.Field("Value").FillAsync("""{"2":1e400,"1":"\", [\\","1":[]}""");
        await tab.Button("Indent").ClickAsync();
        await Expect(tab.Field("Value")).ToHaveValueAsync("{\n  \"2\": 1e400,\n  \"1\": \"\\\", [\\\\\",\n  \"1\": []\n}");
        await SaveAsync(tab);
        await tab.Button("Text").ClickAsync();
        await tab.Field("Value").FillAsync("ab");
        await Expect(tab.Main).ToContainTextAsync("The stored value is a JSON object, and this value is not.");
        await tab.Button("Hex").ClickAsync();
        await Expect(tab.Field("Value")).ToHaveValueAsync("61 62");
        await tab.Field("Value").FillAsync("6 162");
        await Expect(tab.Button("Save")).ToBeDisabledAsync();
    }

    [NeedsFact(Needs.Chromium)]
    public async Task Compact_JSON_is_shown_indented_and_colored_and_stays_compact_when_a_key_saves_it()
    {
        var map = cluster.Client.GetMap<string, byte[]>("pretty");
        await map.SetAsync("k", """{"a b":" x\": ","n":[9007199254740993,true]}"""u8.ToArray());
        await using var tab = await cluster.OpenAsync("name=pretty&key=k");
        const string Shown = "{\n  \"a b\": \" x\\\": \",\n  \"n\": [\n    9007199254740993,\n    true\n  ]\n}";
        await Expect(tab.Field("Value")).ToHaveValueAsync(Shown);
        await Expect(tab.Button("Save")).ToBeDisabledAsync();
        await Expect(tab.Main.Locator(".json-name")).ToHaveTextAsync(["\"a b\":", "\"n\":"]);
        await Expect(tab.Main.Locator(".json-literal")).ToHaveTextAsync(["9007199254740993", "true"]);
        await tab.CheckAppearanceAsync("maps-json", bothThemes: true);

        await tab.Field("Value").FillAsync(Shown.Replace("true", "null", StringComparison.Ordinal));
        Assert.Equal(200, await ChangeAsync(tab, () => tab.Field("Value").PressAsync("Control+Enter")));
        Assert.Equal("""{"a b":" x\": ","n":[9007199254740993,null]}""", Encoding.UTF8.GetString((await map.GetAsync("k"))!.Value));
    }

    [NeedsFact(Needs.Chromium)]
    public async Task Selected_entries_are_deleted_unless_they_have_changed()
    {
        var map = cluster.Client.GetMap<string, int>("bulk");
        await MapCluster.FillAsync(cluster.Client, "bulk", ["a", "b", "changed", "unselected"]);
        await using var tab = await cluster.OpenAsync("name=bulk");
        await tab.Field("Select page").CheckAsync();
        await tab.Field("Select unselected").UncheckAsync();
        await tab.CheckAppearanceAsync("maps-selection");
        await tab.Button("Delete 3 selected").ClickAsync();
        await map.SetAsync("changed", 2);
        await tab.ChooseAsync("Delete");
        await Expect(tab.Dialog).ToContainTextAsync("Deleted 2 of 3 entries. The rest were changed");
        Assert.Equal(["changed", "unselected"], await map.ReadAllAsync().Select(static entry => entry.Key).ToListAsync());

        await tab.ChooseAsync("Cancel");
        await Expect(tab.Row("changed")).ToContainTextAsync("changed2");
        await tab.Button("Delete 1 selected").ClickAsync();
        await tab.ChooseAsync("Delete");
        await Expect(tab.Page.GetByText("Deleted 1 entry.")).ToBeVisibleAsync();
        Assert.Equal(1, await map.CountAsync());
    }

    [NeedsFact(Needs.Chromium)]
    public async Task The_largest_value_is_uploaded_and_downloaded()
    {
        var map = cluster.Client.GetMap<string, byte[]>("files");
        await map.SetAsync("k", [0]);
        byte[] largest = [.. Enumerable.Range(0, MapApi.MaxBodyBytes).Select(i => (byte)i)];
        await using var tab = await cluster.OpenAsync("name=files&key=k");
        await UploadAsync([.. largest, 0]);
        await Expect(tab.Main).ToContainTextAsync("The value has 1,048,577 bytes.");
        await UploadAsync(largest);
        await SaveAsync(tab);
        Assert.Equal(largest, (await map.GetAsync("k"))!.Value);
        await tab.Page.ReloadAsync();
        var download = await tab.Page.RunAndWaitForDownloadAsync(() => tab.Button("Download").ClickAsync());
        Assert.Equal(largest, await File.ReadAllBytesAsync(await download.PathAsync()));

        async Task UploadAsync(byte[] bytes)
        {
            var chooser = await tab.Page.RunAndWaitForFileChooserAsync(() => tab.Button("Upload").ClickAsync());
            await chooser.SetFilesAsync(
                new FilePayload
                {
                    Name = "file",
                    MimeType = "application/octet-stream",
                    Buffer = bytes,
                }
            );
        }
    }

    [NeedsFact(Needs.Chromium)]
    public async Task An_edit_keeps_the_time_to_live_and_asks_before_it_detaches_a_session()
    {
        var map = cluster.Client.GetMap<string, int>("lifetimes");
        await map.SetAsync("expiring", 1, TimeSpan.FromHours(1));
        await using var registered = await map.RegisterAsync("registered", 1);
        await using var tab = await cluster.OpenAsync("name=lifetimes&key=expiring");
        await tab.Field("Value").FillAsync("2");
        await SaveAsync(tab);
        Assert.Equal(3_600_000, (int)(await cluster.Members.GetAsync("api/entries/lifetimes/expiring"))["ttlMs"]!);
        await cluster.GoAsync(tab, "name=lifetimes&key=registered");
        await Expect(tab.Field("Value")).Not.ToBeEditableAsync();
        await tab.Field("Edit it and make it permanent").CheckAsync();
        await tab.Field("Value").FillAsync("2");
        await SaveAsync(tab);
        await Expect(tab.Main).ToContainTextAsync("Never");
    }

    [NeedsFact(Needs.Chromium)]
    public async Task A_time_to_live_is_changed_or_removed_only_for_the_version_that_was_shown()
    {
        var map = cluster.Client.GetMap<string, int>("seats");
        await map.SetAsync("a1", 1, TimeSpan.FromHours(1));
        await using var tab = await cluster.OpenAsync("name=seats&key=a1");
        await tab.Field("Value").FillAsync("2");
        await tab.Field("Save as permanent").CheckAsync();
        await tab.CheckAppearanceAsync("maps-expiry");
        await SaveAsync(tab);
        await Expect(tab.Main).ToContainTextAsync("Never");

        await tab.Button("Change expiry").ClickAsync();
        await ApplyAsync("soon");
        await Expect(tab.Dialog).ToContainTextAsync("must be a duration");
        await ApplyAsync("2h");
        await Expect(tab.Main).ToContainTextAsync("In about");
        await tab.Button("Change expiry").ClickAsync();
        await Expect(tab.Field("Time to live")).ToHaveValueAsync("7200s");
        await ApplyAsync("");
        await Expect(tab.Main).ToContainTextAsync("Never");

        await tab.Button("Change expiry").ClickAsync();
        await map.SetAsync("a1", 3);
        await ApplyAsync("1h");
        await Expect(tab.Dialog).ToContainTextAsync("expired or changed");
        Assert.Equal(new(null, null), await map.GetTimeToLiveAsync("a1"));

        async Task ApplyAsync(string time)
        {
            await tab.Field("Time to live").FillAsync(time);
            await tab.ChooseAsync("Apply");
        }
    }

    /// <summary>Makes the page process the response to a save late, as it does on a busy machine.</summary>
    private const string DelaySaveResponses = """
        () => {
          const send = fetch;
          window.fetch = async (url, options) => {
            const response = await send(url, options);
            if (options?.method === 'PUT') await new Promise(resolve => setTimeout(resolve, 300));
            return response;
          };
        }
        """;

    /// <summary>Saves, and waits until the page has processed the response. Before that, it would ask to confirm a navigation.</summary>
    private async Task SaveAsync(ConsoleTab tab)
    {
        const string MayLeave = "dispatchEvent(new Event('beforeunload', { cancelable: true }))";
        Assert.Equal(200, await ChangeAsync(tab, () => tab.Button("Save").ClickAsync()));
        await cluster.Members.WaitUntilAsync(() => tab.Page.EvaluateAsync<bool>(MayLeave), "the page has no unsaved changes");
    }

    private static async Task<int> ChangeAsync(ConsoleTab tab, Func<Task> click) =>
        (await tab.Page.RunAndWaitForResponseAsync(click, response => response.Request.Method == "PUT")).Status;

    private static async Task InterceptSaveAsync(ConsoleTab tab, Func<IRoute, Task> handle)
    {
        await tab.InterceptOnceAsync("/api/maps/", handle);
        await tab.Button("Save").ClickAsync();
    }
}
