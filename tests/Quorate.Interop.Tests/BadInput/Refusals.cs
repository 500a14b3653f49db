namespace Quorate.Interop.Tests.BadInput;

/// <summary>Runs the command with input that it must refuse with one line on standard error and exit code 2 (DESIGN §8).</summary>
internal static class Refusals
{
    /// <param name="mentions">Strings that the line must contain, ignoring case.</param>
    /// <param name="arguments">The arguments of the command.</param>
    public static void Refused(string[] mentions, params string[] arguments)
    {
        var (code, output, error) = TestedCommand.Run(arguments);
        var printed = string.Join(' ', arguments) + "\n--- out\n" + output + "--- err\n" + error;
        Assert.True(code == 2, "exit code " + code + " of: " + printed);
        Assert.True(error.Trim().Length > 0 && error.Trim().Split('\n').Length == 1, "not one line on standard error: " + printed);
        foreach (var m in mentions)
            Assert.True(error.Contains(m, StringComparison.OrdinalIgnoreCase), "The error does not contain '" + m + "': " + printed);
        Assert.DoesNotContain("   at ", error);
    }

    /// <summary>Returns the arguments that start a single member on free ports.</summary>
    public static string[] Serve(string data, params string[] more) =>
        ["serve", "--data", data, "--zookeeper", "127.0.0.1:" + Ports.Free(), "--http", "127.0.0.1:" + Ports.Free(), .. more];
}
