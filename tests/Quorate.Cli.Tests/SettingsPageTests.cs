using Quorate.Cli.Serve;

namespace Quorate.Cli.Tests;

/// <summary>Generates the table in docs/reference/settings.md from <see cref="Settings.All"/>.</summary>
public class SettingsPageTests
{
    private const string Head = "| setting | default | what it is for |\n";

    [Fact]
    public void The_settings_reference_has_the_table_of_settings()
    {
        string path = Checkout.PathOf("docs/reference/settings.md"),
            page = File.ReadAllText(path),
            table = SettingsCommand.Markdown();
        int begin = page.IndexOf(Head, StringComparison.Ordinal);
        Assert.True(begin >= 0, "docs/reference/settings.md has no table of settings");
        int end = page.IndexOf("\n\n", begin, StringComparison.Ordinal) + 1;
        if (Environment.GetEnvironmentVariable("QUORATE_REWRITE") == "1")
        {
            File.WriteAllText(path, page[..begin] + table + page[end..]);
            return;
        }
        Assert.True(
            page[begin..end] == table,
            "docs/reference/settings.md differs from Settings.cs. To regenerate its table: "
                + "QUORATE_REWRITE=1 dotnet test tests/Quorate.Cli.Tests --filter SettingsPage"
        );
    }
}
