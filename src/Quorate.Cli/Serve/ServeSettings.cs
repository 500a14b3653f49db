using Quorate.Backups;
using Quorate.Commands;

namespace Quorate.Cli.Serve;

/// <summary>
/// Reads the <see cref="Settings"/> of <c>serve</c>. In increasing precedence, the sources are the defaults, the JSON file, the
/// environment, --set and flags.
/// </summary>
internal static class ServeSettings
{
    /// <summary>Gets the defaults of <c>serve</c>. Its HTTP port is meant for operators, so it accepts cluster changes.</summary>
    public static QuorateOptions Defaults => new() { Http = "127.0.0.1:8080", HttpChanges = "anyone" };

    /// <summary>Reads and validates the settings. Throws <see cref="CommandException"/> if they are invalid.</summary>
    public static QuorateOptions Read(string? configFile, IEnumerable<KeyValuePair<string, string>> environment, IEnumerable<string> sets,
        IEnumerable<GivenSetting> flags)
    {
        var options = Defaults;
        var variables = environment.ToArray();
        configFile ??= variables.FirstOrDefault(v => v.Key == EnvironmentSettings.ConfigFile).Value;
        try
        {
            var reader = new SettingsReader(options);
            if (configFile is "") reader.Add($"--config or {EnvironmentSettings.ConfigFile} is empty, so no settings file is read");
            else if (configFile is not null)
            {
                var (inside, outside) = JsonSettings.Read(ReadFile(configFile), configFile);
                reader.Apply(inside);
                reader.Ignore(outside);
            }
            reader.Apply(EnvironmentSettings.Of(variables), isOurs: false);
            foreach (string set in sets) reader.Apply([Parse(set)]);
            reader.Apply(flags);
            // Otherwise the HTTP port would bypass the permissions of the client port.
            bool isProtected = options.Users.Length > 0 || !Hosting.AuthenticationSettings.IsHttpOpen(options);
            if (isProtected && !reader.IsGiven("httpChanges")) options.HttpChanges = "operator";
            if (RestoreDirectory.MemberIn(options.Data) is var (id, protocol))
            {
                if (!reader.IsGiven("id")) options.Id = id;
                if (!reader.IsGiven("protocol")) options.Protocol = protocol;
            }
            reader.Check();
            reader.Finish();
            return options;
        }
        catch (QuorateConfigurationException error)
        {
            throw new CommandException(error.Message);
        }
    }

    /// <summary>Parses the KEY=VALUE argument of --set.</summary>
    public static GivenSetting Parse(string set)
    {
        int equals = set.IndexOf('=', StringComparison.Ordinal);
        if (equals > 0) return new GivenSetting(set[..equals].Trim(), set[(equals + 1)..], "--set");
        // What follows the name may be a password.
        string name = string.Concat(set.TakeWhile(static c => char.IsAsciiLetterOrDigit(c) || c is '.' or '_' or '-'));
        throw new CommandException($"--set {name}{(name == set ? "" : "...")}: must be KEY=VALUE, as in --set tickTime=500");
    }

    private static byte[] ReadFile(string file)
    {
        try
        {
            return File.ReadAllBytes(file);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new CommandException($"--config {file}: {error.Message}");
        }
    }
}
