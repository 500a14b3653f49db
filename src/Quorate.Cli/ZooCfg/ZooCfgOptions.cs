using System.CommandLine;
using Quorate.Cli.Serve;
using Quorate.Commands;

namespace Quorate.Cli.ZooCfg;

/// <summary>The options with which a command reads a member's settings as <c>serve</c> does.</summary>
internal sealed class ZooCfgOptions
{
    private readonly Option<string?> _zooCfg = Flag.Optional<string?>(
        "--zoo-cfg",
        "FILE",
        $"ZooKeeper's configuration file, which all other settings override; default: {EnvironmentSettings.ZooCfg}"
    );

    private readonly Option<string?> _config = Flag.Optional<string?>("--config", "FILE", "JSON settings file");

    private readonly Option<string[]> _set = Flag.Repeated(
        "--set",
        "KEY=VALUE",
        "Set any setting listed by `quorate settings`; if a key is repeated, the last value wins"
    );

    public ZooCfgOptions(Command command)
    {
        foreach (var option in new Option[] { _zooCfg, _config, _set })
            command.Options.Add(option);
    }

    /// <summary>Returns whether the command line has any of these options.</summary>
    public bool IsGiven(ParseResult parsed) =>
        (parsed.GetValue(_zooCfg) ?? parsed.GetValue(_config)) is not null || parsed.GetValue(_set) is { Length: > 0 };

    /// <summary>Reads the settings. Throws <see cref="CommandException"/> if they are invalid.</summary>
    public QuorateOptions Read(ParseResult parsed) => Load(parsed, []).Valid();

    /// <summary>Reads the settings, and lists the reasons for which <c>serve</c> would refuse them.</summary>
    public QuorateOptions Read(ParseResult parsed, out IReadOnlyList<string> problems)
    {
        var loaded = Load(parsed, []);
        problems = loaded.Problems;
        return loaded.Options;
    }

    /// <param name="unused">A setting that is not read from the environment.</param>
    public LoadedSettings Load(ParseResult parsed, IEnumerable<GivenSetting> flags, string unused = "") =>
        ServeSettings.Load(
            parsed.GetValue(_config),
            ServeCommand.Environment().Where(v => !EnvironmentSettings.Of([v]).Any(given => Settings.Find(given.Name)?.Name == unused)),
            parsed.GetValue(_set) ?? [],
            flags,
            parsed.GetValue(_zooCfg)
        );
}
