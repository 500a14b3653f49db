using System.Security.Cryptography;
using System.Text.Json;
using System.Text.Unicode;

namespace Quorate.Cli.Export;

/// <summary>Reads an export any number of times, and checks that it is complete. Faults are a <see cref="FormatException"/>.</summary>
internal sealed class ExportReader(Stream file) : IDisposable
{
    private static readonly JsonDocumentOptions s_options = new() { MaxDepth = 2 * ExportWriter.MaxDepth };
    private LineReader? _lines;
    private JsonDocument? _line;
    private string? _secret;

    public long LineNumber => Math.Max(_lines?.Number ?? 0, 1);

    /// <summary>Gets the number of entries or znodes that were read so far.</summary>
    public long Entries { get; private set; }

    /// <summary>Gets the number of lines so far that name something that the export left out.</summary>
    public long Skipped { get; private set; }

    /// <summary>Returns to the first line, which names either a group or a path.</summary>
    public (string? Group, string? Path) ReadHeader()
    {
        _lines?.Dispose();
        _lines = new LineReader(file);
        Entries = 0;
        Skipped = 0;
        var header = Next() ?? throw new FormatException("the file is empty");
        if (header.Text("format") != ExportWriter.Format)
            throw NotAnExport();
        if ((header.Number("version", 1) ?? throw JsonFields.Missing("version")) is > ExportWriter.Version and var version)
            throw new FormatException($"the file has format version {version}. Load it with a newer release of quorate");
        string? path = header.Text("path");
        string? group = path is null ? header.Text("group") ?? throw JsonFields.Missing("group") : null;
        _secret = path is null ? null : header.Text("secret");
        header.ThrowIfUnread();
        return (group, path);
    }

    /// <summary>Gets the secret in the header, or hashes a file that has none. Call it after a complete pass.</summary>
    public string ReadSecret()
    {
        if (_secret is { Length: > 0 })
            return _secret;
        file.Position = 0;
        return Convert.ToHexString(SHA256.HashData(file));
    }

    /// <summary>Reads the lines with data. The caller must read all fields of each.</summary>
    public IEnumerable<JsonFields> ReadLines()
    {
        ReadHeader();
        while (Next() is { } line)
        {
            if (line.Flag("end"))
            {
                CheckEnd(line);
                yield break;
            }
            if (line.Has("skipped"))
            {
                Skipped++;
                continue;
            }
            if (!line.Has("kind"))
                Entries++;
            yield return line;
            line.ThrowIfUnread();
        }
        throw new FormatException("the file is truncated: its last line is not {\"end\":true}. Export the data again");
    }

    public void Dispose()
    {
        _line?.Dispose();
        _lines?.Dispose();
    }

    private static FormatException NotAnExport() =>
        new(
            $"an export begins with {{\"format\":\"{ExportWriter.Format}\",...}}, and has one "
                + "JSON object per line. Decompress a compressed file first, and use `quorate restore` for a backup, "
                + "or --settings for an appsettings.json"
        );

    private void CheckEnd(JsonFields end)
    {
        if (end.Number("entries", 0) is { } expected && expected != Entries)
        {
            throw new FormatException(
                $"the export had {expected} entries, but the file has {Entries}. "
                    + "If you added or removed lines on purpose, remove \"entries\" from this line"
            );
        }
        end.ThrowIfUnread();
        if (!_lines!.Read().IsEmpty)
            throw new FormatException("this line follows the end of the export. Load each export separately");
    }

    private JsonFields? Next()
    {
        _line?.Dispose();
        bool isFirst = _lines!.Number == 0;
        var bytes = _lines.Read();
        if (bytes.IsEmpty)
            return null;
        if (isFirst && bytes.Span is not [(byte)'{', _, ..])
            throw NotAnExport();
        if (!Utf8.IsValid(bytes.Span))
            throw new FormatException("the line is truncated or is not valid UTF-8. Save the file as UTF-8");
        try
        {
            _line = JsonDocument.Parse(bytes, s_options);
            return new JsonFields(_line.RootElement);
        }
        catch (JsonException invalid)
        {
            throw new FormatException($"the line is truncated or is not valid JSON, at byte {invalid.BytePositionInLine + 1}", invalid);
        }
    }
}
