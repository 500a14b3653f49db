using System.Collections.Concurrent;
using Deque.AxeCore.Commons;

namespace Quorate.Browser.Tests.Support;

/// <summary>
/// A Chromium tab with its own storage. Disposing it fails the test if the page threw an exception or violated its security policy.
/// </summary>
internal sealed class ConsoleTab : IAsyncDisposable
{
    /// <summary>The browser that all tests share. It exits with the test process.</summary>
    private static readonly Lazy<Task<IBrowser>> s_browser = new(LaunchAsync);

    /// <summary>Runs axe-core, and describes each violation. It skips the details of passed checks, which are expensive.</summary>
    private const string FindViolations = """
        async () => (await axe.run({ resultTypes: ['violations'] })).violations.map(v => `${v.id}: ${v.help}: ${v.nodes[0].html}`)
        """;

    private static readonly string s_axe = new BundledAxeScriptProvider().GetScript();
    private static readonly string? s_screenshots = Environment.GetEnvironmentVariable("QUORATE_SCREENSHOTS") is [_, ..] folder
        ? folder
        : null;

    private readonly ConcurrentQueue<string> _errors = new();

    private ConsoleTab(IPage page)
    {
        Page = page;
        page.PageError += (_, error) => _errors.Enqueue(error);
        page.Console += (_, message) =>
        {
            if (message.Text.Contains("Content Security Policy", StringComparison.Ordinal))
                _errors.Enqueue(message.Text);
        };
    }

    public IPage Page { get; }

    public ILocator Main => Page.GetByRole(AriaRole.Main);

    /// <summary>Gets the topmost dialog.</summary>
    public ILocator Dialog => Page.Locator("dialog[open]").Last;

    /// <summary>Opens a tab. With QUORATE_CONSOLE_FROM_SOURCE=1, it loads scripts and styles from the source tree.</summary>
    public static async Task<ConsoleTab> OpenAsync(string url, string locale = "en-US")
    {
        var tab = new ConsoleTab(await (await NewContextAsync(locale)).NewPageAsync());
        if (Environment.GetEnvironmentVariable("QUORATE_CONSOLE_FROM_SOURCE") == "1")
            await tab.Page.RouteAsync("**/console/*/**/*.{js,css}", route =>
                route.FulfillAsync(
                    new()
                    {
                        Path = Path.Join(
                            Checkout.Root,
                            "src/Quorate/Http/WebConsole/assets",
                            route.Request.Url.Split("/console/")[^1].Split('/', 2)[1]
                        ),
                    }
                )
            );
        await tab.Page.GotoAsync(url);
        return tab;
    }

    public static async Task<IBrowserContext> NewContextAsync(string locale = "en-US") =>
        await (await s_browser.Value).NewContextAsync(
            new()
            {
                ViewportSize = new() { Width = 1280, Height = 800 },
                ReducedMotion = ReducedMotion.Reduce,
                Locale = locale,
                IgnoreHTTPSErrors = true,
            }
        );

    public ILocator Button(string name) => Page.GetByRole(AriaRole.Button, new() { Name = name, Exact = true });

    public ILocator Link(string name) => Page.GetByRole(AriaRole.Link, new() { Name = name, Exact = true });

    public ILocator Field(string label) => Page.GetByLabel(label, new() { Exact = true });

    public ILocator Row(string text) => Main.GetByRole(AriaRole.Row).Filter(new() { HasText = text });

    /// <summary>Clicks a button of the topmost dialog.</summary>
    public Task ChooseAsync(string name) => Dialog.GetByRole(AriaRole.Button, new() { Name = name, Exact = true }).ClickAsync();

    /// <summary>Handles the next request whose URL contains the specified string.</summary>
    /// <remarks>
    /// Do not use Playwright's Times option or remove a route. Removing the last route turns interception off in the background. A request
    /// at that moment can hang (microsoft/playwright#41802), and a route that is added at that moment can be bypassed.
    /// </remarks>
    public Task InterceptOnceAsync(string urlPart, Func<IRoute, Task> handle)
    {
        int requests = 0;
        return Page.RouteAsync(
            url => url.Contains(urlPart, StringComparison.Ordinal),
            route => Interlocked.Increment(ref requests) == 1 ? handle(route) : route.FallbackAsync()
        );
    }

    /// <summary>
    /// Checks accessibility, and that the page fits a phone. If QUORATE_SCREENSHOTS names a folder, saves screenshots there.
    /// </summary>
    /// <param name="bothThemes">Whether every run checks the dark theme too. Otherwise, only <c>--full</c> does.</param>
    public async Task CheckAppearanceAsync(string name, bool bothThemes = false)
    {
        await Page.SetViewportSizeAsync(375, 800);
        await SaveScreenshotAsync(name + "-narrow");
        await Page.WaitForFunctionAsync("() => document.documentElement.scrollWidth <= innerWidth");
        await Page.SetViewportSizeAsync(1280, 800);
        if (!await Page.EvaluateAsync<bool>("'axe' in window"))
            await Page.EvaluateAsync(s_axe);
        if (bothThemes || Amounts.Full || s_screenshots is not null)
            await CheckAccessibilityAsync(name, "dark", ColorScheme.Dark);
        await CheckAccessibilityAsync(name, "light", ColorScheme.Light);
    }

    public async ValueTask DisposeAsync()
    {
        await Page.Context.CloseAsync();
        Assert.True(_errors.IsEmpty, string.Join('\n', _errors));
    }

    private async Task CheckAccessibilityAsync(string name, string theme, ColorScheme scheme)
    {
        await Page.EmulateMediaAsync(new() { ColorScheme = scheme });
        await SaveScreenshotAsync($"{name}-{theme}");
        string[] problems = await Page.EvaluateAsync<string[]>(FindViolations);
        Assert.True(problems.Length == 0, $"{name} is not accessible in the {theme} theme:\n{string.Join('\n', problems)}");
    }

    private async Task SaveScreenshotAsync(string name)
    {
        if (s_screenshots is not null)
            await Page.ScreenshotAsync(
                new()
                {
                    Path = Path.Join(s_screenshots, name + ".png"),
                    FullPage = true,
                    Caret = ScreenshotCaret.Initial,
                }
            );
    }

    private static async Task<IBrowser> LaunchAsync()
    {
        SetDefaultExpectTimeout(30_000);
        return await (await Playwright.CreateAsync()).Chromium.LaunchAsync(
            new()
            {
                ExecutablePath = Prerequisites.Chromium,
                Args =
                [
                    "--disable-gpu",
                    "--host-resolver-rules=MAP *.test 127.0.0.1, MAP * ~NOTFOUND, EXCLUDE 127.0.0.1, EXCLUDE localhost",
                ],
            }
        );
    }
}
