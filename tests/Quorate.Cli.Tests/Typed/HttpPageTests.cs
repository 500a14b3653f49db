using System.Diagnostics;
using System.Text;
using System.Text.RegularExpressions;

namespace Quorate.Cli.Tests.Typed;

/// <summary>Every line of docs/http.md that begins with a $ is run, in order, and says what the page says.</summary>
public partial class HttpPageTests
{
    /// <summary>Puts the member's address behind the words of the command, which a user need not give.</summary>
    private const string Function = """
        q() {
            case $1 in
                lock) shift; "$COMMAND" lock --servers "$SERVERS" "$@" ;;
                *) a=$1 b=$2; shift 2; "$COMMAND" "$a" "$b" --servers "$SERVERS" "$@" ;;
            esac
        }

        """;

    [GeneratedRegex(@"^    \$ (?<line>.+)\n(?<said>(?:(?:    (?!\$ ).*)?\n)*?)(?=    \$ |\S|\z)", RegexOptions.Multiline)]
    private static partial Regex Example();

    /// <summary>Nobody can write down which one it will be.</summary>
    [GeneratedRegex("""(?<="version":"|"fence":"|^id: |map put .*\n)\d+""", RegexOptions.Multiline)]
    private static partial Regex Version();

    [Fact]
    public void The_page_s_lines_do_what_it_says()
    {
        using var member = new ServedMember();
        var examples = Example().Matches(File.ReadAllText(Page()));
        Assert.True(examples.Count >= 14, $"{examples.Count} lines were found");
        foreach (Match example in examples)
        {
            string line = example.Groups["line"].Value;
            string said = Regex.Replace(example.Groups["said"].Value, "^    ", "", RegexOptions.Multiline);
            string script = line.Replace("127.0.0.1:8080", member.Http, StringComparison.Ordinal)
                .Replace("./quorate", "q", StringComparison.Ordinal);
            int lines = said.TrimEnd().Split('\n').Length;
            Assert.Equal(Plain(line, said), Plain(line, Run(script, member, lines)));
        }
    }

    private static string Plain(string line, string said) => Version().Replace(line + "\n" + said.TrimEnd(), "VERSION");

    /// <summary>What it says until its end; of a watch, which has none, so many lines.</summary>
    private static string Run(string script, ServedMember member, int lines)
    {
        bool lasts = script.StartsWith("curl -N", StringComparison.Ordinal);
        var start = new ProcessStartInfo("sh", ["-c", Function + (lasts ? "exec " : "") + script])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            StandardOutputEncoding = Encoding.UTF8,
        };
        (start.Environment["COMMAND"], start.Environment["SERVERS"]) = (Command.Program, member.Servers);
        using var process = Process.Start(start)!;
        process.ErrorDataReceived += (_, _) => { }; // curl's progress
        process.BeginErrorReadLine();
        var said = new StringBuilder();
        for (int i = 0; !lasts || i < lines; i++)
        {
            if (process.StandardOutput.ReadLine() is not { } line)
                break;
            said.AppendLine(line);
        }
        if (lasts)
            process.Kill();
        process.WaitForExit();
        return said.ToString();
    }

    private static string Page()
    {
        string at = AppContext.BaseDirectory;
        while (!File.Exists(Path.Combine(at, "Quorate.slnx")))
            at = Path.GetDirectoryName(at)!;
        return Path.Combine(at, "docs", "http.md");
    }
}
