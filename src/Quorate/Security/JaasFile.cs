using System.Text.RegularExpressions;

namespace Quorate.Hosting;

/// <summary>Reads the SASL users from a JAAS file, as a ZooKeeper server does.</summary>
internal static partial class JaasFile
{
    /// <summary>The user whose password the setting saslSuperPassword replaces.</summary>
    public const string Super = "super";

    private const string UserPrefix = "user_";

    /// <summary>Returns each user's password, or null if SASL is disabled because there is no file or no server section.</summary>
    /// <exception cref="QuorateConfigurationException">The file cannot be read, is malformed, or configures Kerberos.</exception>
    public static IReadOnlyDictionary<string, string>? UsersOf(CompatibilityOptions options)
    {
        if (options.JaasFile.Length == 0)
            return null;
        try
        {
            var sections = new JaasParser(File.ReadAllText(options.JaasFile)).Parse();
            return sections.GetValueOrDefault(options.JaasSection) is { Count: > 0 } modules ? UsersOf(modules, options) : null;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or FormatException)
        {
            throw new QuorateConfigurationException($"jaasFile: {options.JaasFile}: {error.Message}", error);
        }
    }

    private static Dictionary<string, string> UsersOf(List<JaasModule> modules, CompatibilityOptions options)
    {
        if (modules.Exists(static m => m.ClassName.Contains("Krb5", StringComparison.Ordinal) || m.Options.ContainsKey("keyTab")))
        {
            throw new FormatException(
                $"the section '{options.JaasSection}' configures Kerberos, which Quorate does not support: "
                    + "move the clients to SASL DIGEST-MD5 or to TLS certificates first (see docs/run/security.md)"
            );
        }
        var users = new Dictionary<string, string>();
        foreach (var (name, value) in modules.SelectMany(static m => m.Options))
            if (name.StartsWith(UserPrefix, StringComparison.Ordinal))
                users[name[UserPrefix.Length..]] = Expand(name, value, options);
        if (options.SaslSuperPassword.Length > 0 && users.ContainsKey(Super))
            users[Super] = options.SaslSuperPassword;
        return users;
    }

    private static string Expand(string option, string value, CompatibilityOptions options)
    {
        string expanded = Placeholder()
            .Replace(value, match => match.Groups["name"] switch
                {
                    { Success: false } => match.Value,
                    { Value: "/" } => Path.DirectorySeparatorChar.ToString(),
                    var name => options.JavaProperties.GetValueOrDefault(name.Value) ?? throw Undefined(),
                });
        return expanded.Length == 0 && value.Length > 0 ? throw Undefined() : expanded;

        FormatException Undefined() =>
            new(
                $"the value of {option} refers to a Java property that is undefined or empty: "
                    + "write the password itself, or use --zoo-cfg and define the property with -D in SERVER_JVMFLAGS"
            );
    }

    /// <summary>Matches <c>${name}</c>, and <c>${{text}}</c>, which Java leaves unchanged.</summary>
    [GeneratedRegex(@"\$\{(?:\{.*?(?:\}\}|\z)|(?<name>[^}]*)\})", RegexOptions.Singleline)]
    private static partial Regex Placeholder();
}
