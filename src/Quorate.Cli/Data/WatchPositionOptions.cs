using System.CommandLine;
using System.Text.Json;
using Quorate.Commands;
using Quorate.Http.Responses;

namespace Quorate.Cli.Data;

/// <summary>The options with which <c>quorate map watch</c> prints positions and gaps, and resumes after a position.</summary>
internal sealed class WatchPositionOptions
{
    private readonly Option<bool> _positions = Flag.Switch(
        "--positions",
        "Begin each line with a position and an event: put, remove, synchronized, progress or gap"
    );

    private readonly Option<string?> _after = Flag.Optional<string?>(
        "--after",
        "POSITION",
        "Resume after a position that was printed earlier; implies --positions"
    );

    public WatchPositionOptions(Command command)
    {
        _after.Validators.Add(static given => Parse(given.Tokens[^1].Value)); // before connecting
        command.Options.Add(_positions);
        command.Options.Add(_after);
    }

    public bool AreGiven(ParseResult parsed) => parsed.GetValue(_positions) || parsed.GetValue(_after) is not null;

    public async Task<int> PrintEventsAsync(QuorateMap<string, byte[]> map, ParseResult parsed, bool json, CancellationToken interrupted)
    {
        await foreach (var next in map.WatchEventsAsync(Parse(parsed.GetValue(_after) ?? ""), interrupted))
        {
            if (json)
                DataOutput.WriteLine(line => Write(line, next));
            else
                Console.WriteLine($"{next.Position}\t{NameOf(next)}{DetailsOf(next)}");
        }
        return 0;
    }

    /// <summary>An empty string means no position, so that a script can pass a file that it has not written yet.</summary>
    private static WatchPosition? Parse(string text) =>
        text.Length == 0 ? null
        : WatchPosition.TryParse(text, out var position) ? position
        : throw new CommandException("--after: the value is not a position; pass the first column of a line that --positions printed");

    private static string NameOf(WatchEvent<MapChange<string, byte[]>> next) =>
        next.Change switch
        {
            null => WatchStateJson.NameOf(next.Kind),
            { Entry: null } => "remove",
            _ => "put",
        };

    private static string DetailsOf(WatchEvent<MapChange<string, byte[]>> next) =>
        next switch
        {
            { Change.Entry: { } entry } => "\t" + DataOutput.FormatEntry(entry),
            { Change.Key: { } key } => "\t" + DataOutput.Sanitize(key),
            { Kind: WatchEventKind.Gap } => "\t" + WatchStateJson.Of(next.GapReason).Reason,
            _ => "",
        };

    private static void Write(Utf8JsonWriter line, WatchEvent<MapChange<string, byte[]>> next)
    {
        line.WriteString("position", next.Position.ToString());
        line.WriteString("event", NameOf(next));
        if (next.Change is { } change)
            DataOutput.WriteChange(line, change);
        if (WatchStateJson.Of(next.GapReason).Reason is { } reason)
            line.WriteString("reason", reason);
    }
}
