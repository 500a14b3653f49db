using System.Text.RegularExpressions;

namespace Quorate.Browser.Tests.Overview;

/// <summary>Finds the parts of the overview, and waits for their text.</summary>
internal static class OverviewPage
{
    public static ILocator Health(ConsoleTab tab, string level) => tab.Main.Locator($".overview-health.{level} p");

    public static ILocator Member(ConsoleTab tab, int id) => tab.Field("Members").GetByRole(AriaRole.Row).Nth(id);

    public static Task Matches(ILocator element, string pattern) => Expect(element).ToContainTextAsync(new Regex(pattern));
}
