using System.Text.RegularExpressions;

namespace Quorate.Cli.ZooCfg;

/// <summary>Finds the <c>-D</c> options that ZooKeeper's start scripts would pass to the JVM.</summary>
internal static partial class JvmOptions
{
    /// <summary>The variables that hold options, in increasing precedence.</summary>
    public static readonly string[] Variables =
    [
        "JAVA_TOOL_OPTIONS",
        "JDK_JAVA_OPTIONS",
        "KAFKA_OPTS",
        "JAVA_OPTS",
        "SERVER_JVMFLAGS",
        "JVMFLAGS",
        "_JAVA_OPTIONS",
    ];

    private static readonly string[] s_scripts = ["environment", "zookeeper-env.sh", "java.env"];

    public static bool IsOption(string word) => word.StartsWith("-D", StringComparison.Ordinal);

    /// <summary>Splits a variable into words. Removes the quotes around the value or a word, which an env file leaves in place.</summary>
    public static string[] Split(string value) =>
        [
            .. Word()
                .Matches(value.AsSpan().Count('"') + value.AsSpan().Count('\'') == 2 ? SettingValues.Unquote(value) : value)
                .Select(static word => SettingValues.Unquote(word.Value).TrimStart(ShellLexer.Unset[0], '"', '\'')),
        ];

    /// <summary>Adds the options of the environment and of the scripts in a directory. The lines of zoo.cfg must be added first.</summary>
    public static void Read(ZooConfiguration configuration, Dictionary<string, string> environment, string? directory)
    {
        var values = new Dictionary<string, string>(environment);
        var shell = new ShellVariables(values);
        if (directory is not null)
        {
            values["ZOOCFGDIR"] = directory;
            var scripts = s_scripts.Select(name => Path.Join(directory, name));
            if (directory.StartsWith("/etc/zookeeper/", StringComparison.Ordinal))
                scripts = scripts.Append("/etc/default/zookeeper");
            foreach (string script in scripts.Where(File.Exists))
                configuration.Try(() => shell.Read(script));
        }
        var inherited = WordsOf(environment);
        var inheritedSet = inherited.ToHashSet();
        var final = WordsOf(values);
        // An option of the environment remains, with the lowest precedence, if a script replaces its variable.
        foreach (var (word, variable) in inherited.Except(final).Concat(final).Reverse().DistinctBy(static o => o.Word).Reverse())
        {
            var source = inheritedSet.Contains((word, variable)) ? variable : shell.SourceOf(word) ?? variable;
            if (IsOption(word))
                configuration.Add(Parse(word, source));
            else
                RefuseIfOpaque(configuration, word, source);
        }
        foreach (string word in shell.Candidates.Except(inherited.Concat(final).Select(static o => o.Word)))
        {
            if (IsOption(word))
                configuration.AddUncertain(Parse(word, shell.SourceOf(word)!));
            else
                RefuseIfOpaque(configuration, word, shell.SourceOf(word)!);
        }
    }

    private static (string Word, string Variable)[] WordsOf(Dictionary<string, string> values) =>
        [.. Variables.SelectMany(name => Split(values.GetValueOrDefault(name, "")).Select(word => (word, name)))];

    private static ZooEntry Parse(string option, ZooSource source)
    {
        string[] parts = option.Split('=', 2);
        string value = parts.Length > 1 ? parts[1] : "";
        if (parts[0] == ZooEntry.PropertyPrefix + ZooKeys.NameRules)
            value = SettingValues.Unquote(value);
        return new ZooEntry(parts[0], value, source) { IsOption = true };
    }

    /// <summary>Matches a word. The option for Kerberos name rules includes the rules that follow it after white space.</summary>
    [GeneratedRegex(@"\S?-Dzookeeper\.security\.auth_to_local=\S*(?:\s+(?:RULE:|DEFAULT)\S*)*|[^ \t\r\n]+")]
    private static partial Regex Word();

    private static void RefuseIfOpaque(ZooConfiguration configuration, string word, ZooSource source)
    {
        if (
            word.StartsWith('@')
            || word.StartsWith(ShellLexer.Computed[0])
            || word.StartsWith("-XX:VMOptionsFile", StringComparison.Ordinal)
        )
        {
            configuration.Refuse(
                $"{source}: JVM options come from a command or an argument file, so a security setting could be "
                    + "missed; write the options themselves there"
            );
        }
    }
}
