using System.Text;
using Quorate.Cli.Export;
using Quorate.Wire;
using static Quorate.Cli.Tests.Export.Exports;

namespace Quorate.Cli.Tests.Export;

public sealed class ExportFileTests
{
    private const string Entry = """{"key":"é","value":{"a": "😀"}}""";
    private static readonly string s_file = Lines(GroupHeader, Map, Entry, """{"end":true,"entries":1}""");

    [Fact]
    public async Task Encodings_line_endings_and_blank_lines_do_not_matter()
    {
        await using var client = QuorateInMemory.Start();
        string[] texts = [s_file.TrimEnd(), "\uFEFF" + s_file.Replace("\n", "\r\n"), "\n" + s_file.Replace("\n", " \r\t\r")];
        foreach (var encoding in (Encoding[])[Encoding.UTF8, Encoding.Unicode, Encoding.BigEndianUnicode])
        {
            foreach (string text in texts)
            {
                await client.LoadAsync(new MemoryStream(encoding.GetBytes(text)), "default", ExistingData.Replace);
                Assert.Equal(s_file, await client.ExportAsync("default"));
            }
        }
    }

    [Fact]
    public async Task A_file_that_is_cut_anywhere_writes_nothing()
    {
        await using var client = QuorateInMemory.Start();
        foreach (byte[] bytes in new[] { Encoding.UTF8, Encoding.Unicode }.Select(encoding => encoding.GetBytes(s_file.TrimEnd())))
        {
            for (int length = 0; length < bytes.Length; length++)
                await Assert.ThrowsAsync<FormatException>(() => client.LoadAsync(new MemoryStream(bytes[..length]), "default"));
        }
        Assert.Empty(Body(await client.ExportAsync("default")));
    }

    [Fact]
    public async Task A_fault_names_its_line_and_nothing_is_written()
    {
        await using var client = QuorateInMemory.Start(o => o.Groups = "keyed=2:partition-by=key");
        static string Large(int extra) =>
            $$"""{"key":"","text":"{{new string('v', ExportEntry.MaxBytes - ExportEntry.FixedBytes + extra)}}"}""";
        (string Line, string Message)[] faults =
        [
            ("""{"key":"b"}""", "5: the field \"value\" is missing"),
            ("""{"key":"b","value":1,"ttl":5}""", "5: the field \"ttl\""),
            ("""{"key":"b","value":1,"value":2}""", "5: the field \"value\""),
            ("""{"key":5,"value":1}""", "5: \"key\" must be"),
            ("""{"key":"\ud800","value":1}""", "5: \"key\" must be"),
            ("""{"key":"b","base64":"*"}""", "5: \"base64\" must be"),
            ("[]", "5: a JSON object"),
            (Map, "5: the map \"m\" appears"),
            (End, "6: this line follows"),
            ("""{"end":true,"entries":2}""", "5: the export had 2"),
            ("""{"kind":"flag","name":"f"}""", "5: only a gossip"),
            ($$"""{"key":"{{new string('k', 4097)}}","value":1}""", "5: the key has 4097"),
            (Large(1), "5: the entry has"),
            (new string('x', LineReader.MaxBytes + 1), "5: the line is longer"),
            (Lines("""{"kind":"multimap","name":"other"}""", """{"key":"a"}"""), "6: a group that is partitioned by key needs"),
            (Lines("""{"kind":"multimap","name":"tags"}""", """{"keyBase64":"gQWBBg=="}"""), "6: this key of"),
        ];
        foreach (var (line, message) in faults)
        {
            string file = Lines(GroupHeader, Map, "", Entry, line, End).Replace("\n", "\r\n");
            Assert.StartsWith(message, (await Assert.ThrowsAsync<FormatException>(() => client.LoadAsync(file, "keyed"))).Message);
        }
        var newer = await Assert.ThrowsAsync<FormatException>(() => client.LoadAsync(s_file.Replace(":1,", ":2,"), "keyed"));
        Assert.StartsWith("1: the file has format version 2", newer.Message);
        Assert.Empty(Body(await client.ExportAsync("keyed")));
        await client.LoadAsync(Lines(GroupHeader, Map, Large(0), End), "keyed");
    }

    [Fact]
    [Trait("Tier", "Slow")]
    public async Task The_commands_copy_a_map_and_a_failed_export_keeps_the_earlier_file()
    {
        await using var client = QuorateInMemory.Start(out string servers);
        using var directory = new TemporaryDirectory();
        string file = Path.Combine(directory.Path, "m.jsonl");
        ProcessResult Run(params string[] arguments) => TestedCommand.Run([.. arguments, "--servers", servers]);
        await client.LoadAsync(s_file, "default");
        Assert.Equal(new ProcessResult(0, "{\"entries\":1,\"skipped\":0}\n", ""), Run("export", file, "--map", "m", "--json"));
        Assert.Equal(3, Run("export", file, "--map", "mistyped").Code);
        Assert.Equal([file], Directory.GetFiles(directory.Path));
        Assert.Equal(0, Run("load", file, "--map", "n", "--dry-run").Code);
        Assert.Equal(new ProcessResult(0, "loaded 1 entry into the group \"default\"\n", ""), Run("load", file, "--map", "n"));
        Assert.Equal(new ProcessResult(0, s_file.Replace("\"m\"", "\"n\""), "exported 1 entry\n"), Run("export", "-", "--map", "n"));
    }
}
