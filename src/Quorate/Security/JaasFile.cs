using System.Text.RegularExpressions;

namespace Quorate.Hosting;

/// <summary>Reads the SASL users or the Kerberos service from a JAAS file, as a ZooKeeper server does.</summary>
internal static partial class JaasFile
{
    /// <summary>The user whose password the setting saslSuperPassword replaces.</summary>
    public const string Super = "super";

    private const string UserPrefix = "user_";

    /// <summary>Returns each user's password, or null if there is no file or no server section.</summary>
    /// <exception cref="QuorateConfigurationException">The file cannot be read, or is malformed.</exception>
    public static IReadOnlyDictionary<string, string>? UsersOf(CompatibilityOptions options) =>
        Read(options, modules => modules.Count > 0 ? UsersOf(modules, options) : null);

    /// <summary>Returns the service, or null if Kerberos is not configured. Quorate's own settings replace the file's values.</summary>
    /// <exception cref="QuorateConfigurationException">The file cannot be read, is malformed, or names no keytab.</exception>
    public static (string Keytab, string Principal)? KerberosOf(CompatibilityOptions options) =>
        Read(options, modules => KerberosOf(modules, options));

    /// <summary>Returns the path in a value that may be a file URL.</summary>
    public static string PathOf(string value) =>
        !value.StartsWith("file:", StringComparison.OrdinalIgnoreCase) ? value
        : Uri.TryCreate(value, UriKind.Absolute, out var url) ? url.LocalPath
        : Uri.UnescapeDataString(value["file:".Length..]);

    private static T Read<T>(CompatibilityOptions options, Func<List<JaasModule>, T> interpret)
    {
        try
        {
            var sections = new JaasParser(options.JaasFile.Length == 0 ? "" : File.ReadAllText(options.JaasFile)).Parse();
            return interpret(sections.GetValueOrDefault(options.JaasSection) ?? []);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or FormatException)
        {
            throw new QuorateConfigurationException($"jaasFile: {options.JaasFile}: {error.Message}", error);
        }
    }

    private static (string, string)? KerberosOf(List<JaasModule> modules, CompatibilityOptions options)
    {
        var module = modules.Find(static m => m.ClassName.Contains("Krb5", StringComparison.Ordinal) || m.Options.ContainsKey("keyTab"));
        bool isIbm = module?.ClassName.StartsWith("com.ibm.", StringComparison.Ordinal) == true;
        if (PathOf(ValueOf(options.KerberosKeytab, isIbm ? "useKeytab" : "keyTab")) is [_, ..] keytab)
            return (keytab, ValueOf(options.KerberosPrincipal, "principal"));
        if (module is null)
            return null;
        throw new FormatException(
            $"the section '{options.JaasSection}' configures Kerberos without a keytab, and a ticket cache cannot verify clients: "
                + "add the option keyTab, or set kerberosKeytab"
        );

        string ValueOf(string setting, string option) =>
            setting.Length > 0 ? setting : Expand(option, module?.Options.GetValueOrDefault(option) ?? "", options);
    }

    private static Dictionary<string, string> UsersOf(List<JaasModule> modules, CompatibilityOptions options)
    {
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
                    + "write the value itself, or use --zoo-cfg and define the property with -D in SERVER_JVMFLAGS"
            );
    }

    /// <summary>Matches <c>${name}</c>, and <c>${{text}}</c> or an unclosed rest, which Java leaves unchanged.</summary>
    [GeneratedRegex(@"\$\{(?:\{.*?(?:\}\}|\z)|(?<name>[^}]*)\}|[^}]*\z)", RegexOptions.Singleline)]
    private static partial Regex Placeholder();
}
