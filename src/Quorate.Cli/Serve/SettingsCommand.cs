using System.CommandLine;
using System.Globalization;
using System.Text;
using Quorate.Commands;
using Spectre.Console;

namespace Quorate.Cli.Serve;

/// <summary>Implements <c>quorate settings</c>, and generates the settings table of the documentation.</summary>
internal static class SettingsCommand
{
    public static Command Create()
    {
        var word = new Argument<string?>("WORD")
        {
            Description = "Show only settings whose name or description contains this word", Arity = ArgumentArity.ZeroOrOne,
        };
        var config = Flag.Optional<string?>("--config", "FILE", "JSON settings file to validate and apply as `serve` would");
        var markdown = new Option<bool>("--markdown") { Description = "Print the settings table of the documentation", Hidden = true };
        var command = new Command("settings",
            "List all settings and their effective values. The values are those that `serve` would use in the current environment.")
            { word, config, markdown };
        command.SetAction(parsed =>
        {
            if (parsed.GetValue(markdown))
            {
                Console.Write(Markdown());
                return 0;
            }
            var options = ServeSettings.Read(parsed.GetValue(config), ServeCommand.Environment(), [], []);
            var warnings = parsed.GetValue(config) is null ? [] : SettingFiles.Check(options);
            var table = new Table().Border(TableBorder.None).AddColumns("setting", "value", "format", "description");
            foreach (var setting in Settings.All.Where(s => Has(s, parsed.GetValue(word) ?? "")))
                table.AddRow([.. new[] { setting.Name, setting.Show(options), setting.Value, setting.About }.Select(Markup.Escape)]);
            if (table.Rows.Count == 0) throw new CommandException($"no setting matches '{parsed.GetValue(word)}'", 1);
            AnsiConsole.Write(table);
            foreach (string line in options.Notices.Select(static n => n.Text).Concat(warnings)) Console.WriteLine(line);
            return 0;
        });
        return command;
    }

    /// <summary>Returns the settings table of the documentation.</summary>
    public static string Markdown()
    {
        var page = new StringBuilder("| setting | default | what it is for |\n|---|---|---|\n");
        foreach (var setting in Settings.All)
        {
            string value = setting.Get(ServeSettings.Defaults), about = setting.About + FormatHint(setting);
            page.Append(CultureInfo.InvariantCulture, $"| {setting.Name} | {(value.Length > 0 ? $"`{value}`" : "none")} | ");
            page.Append(about.Replace("|", "\\|", StringComparison.Ordinal)).Append(" |\n");
        }
        return page.ToString();
    }

    private static string FormatHint(Setting setting) => setting.Value switch
    {
        "MS" => " (milliseconds, or with a unit, as in 2s or 5min)",
        "BYTES" => " (bytes, or with a unit, as in 64MiB)",
        var value when value.Contains('|', StringComparison.Ordinal) => $" (`{value}`)",
        _ => "",
    };

    private static bool Has(Setting setting, string word) =>
        setting.Name.Contains(word, StringComparison.OrdinalIgnoreCase) || setting.About.Contains(word, StringComparison.OrdinalIgnoreCase);
}
