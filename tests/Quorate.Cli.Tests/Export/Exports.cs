using System.Text;
using Quorate.Cli.Export;
using Quorate.Client;

namespace Quorate.Cli.Tests.Export;

/// <summary>Exports and loads in the test's process, which is much faster than starting the command.</summary>
internal static class Exports
{
    public const string GroupHeader = """{"format":"quorate-export","version":1,"group":"default"}""";
    public const string TreeHeader = """{"format":"quorate-export","version":1,"path":"/app"}""";
    public const string Map = """{"kind":"map","name":"m","keyType":"string"}""",
        End = """{"end":true}""";

    public static string Lines(params IEnumerable<string> lines) => string.Join('\n', lines) + "\n";

    /// <summary>Gets the lines of an export without the first and the last.</summary>
    public static string[] Body(string export) => export.Split('\n')[1..^2];

    /// <summary>Exports a group or, if the source begins with a slash, a subtree.</summary>
    public static async Task<string> ExportAsync(this QuorateClient client, string source, MemoryStream? into = null, string? auth = null)
    {
        into ??= new MemoryStream();
        await using var session = client.Session(auth);
        await ScopeOf(source).WriteAsync(new ClusterSource((ConnectedClient)client, session), into, TextWriter.Null);
        return Encoding.UTF8.GetString(into.ToArray());
    }

    public static ExportScope ScopeOf(string source) => source[0] == '/' ? new() { Path = source } : new() { Group = source };

    public static Task<ILoad> LoadAsync(
        this QuorateClient client,
        string text,
        string destination,
        ExistingData existing = default,
        string? auth = null
    ) => client.LoadAsync(new MemoryStream(Encoding.UTF8.GetBytes(text)), destination, existing, auth);

    public static async Task<ILoad> LoadAsync(
        this QuorateClient client,
        Stream input,
        string destination,
        ExistingData existing = default,
        string? auth = null
    )
    {
        using var file = new ExportReader(input);
        await using var session = client.Session(auth);
        ILoad load =
            destination[0] == '/'
                ? new SubtreeLoad(session, file, destination, existing, maxSequenceGap: 5_000)
                : new GroupLoad(
                    await GroupData.OpenAsync((ConnectedClient)client, destination),
                    file,
                    existing,
                    null,
                    new() { ["tags"] = [KeyFormats.Of<string>()] }
                );
        try
        {
            await load.CheckAsync();
        }
        catch (FormatException invalid)
        {
            throw new FormatException($"{file.LineNumber}: {invalid.Message}", invalid);
        }
        await load.WriteAsync();
        return load;
    }

    public static ZnodeSession Session(this QuorateClient client, string? auth = null) =>
        new(((ConnectedClient)client).Options, auth is null ? [] : [auth]);
}
