using Quorate.Cli.Serve;
using Quorate.Cli.Tests.ZooCfg;
using Quorate.Hosting;
using Xunit.Abstractions;

namespace Quorate.Cli.Tests.InputCosts;

/// <summary>Searches for configuration files whose cost is not proportional to their size.</summary>
public sealed class ConfigurationCostTests(ITestOutputHelper output) : ZooCfgFixture
{
    private const int Items = 250;
    private const int MaxPerByte = 1_000;

    /// <summary>Generates each input. In an item, # stands for a random word. Elsewhere, % stands for a name that grows as well.</summary>
    [Theory]
    [InlineData("rules", "", "RULE:[2:$1@$0](#@.*CORP)s/@.*/#/ ", "DEFAULT")]
    [InlineData("rules", "", "DEFAULT ", "")]
    [InlineData("users", "", "# certificate read=#,# write=#\n", "")]
    [InlineData("users", "% certificate read=", "#*,", "")]
    [InlineData("users", "% certificate read=", "#,", "")]
    [InlineData("jaas", "Server { Digest required\n", "user_#=\"#\"\n", "; };")]
    [InlineData("zoo.cfg", "", "#=#\n", "")]
    [InlineData("zoo.cfg", "", "tickTime=#\n", "")]
    [InlineData("zoo.cfg", "4lw.commands.whitelist=", "#1,", "")]
    [InlineData("java.env", "", "JVMFLAGS=-D#=#\n", "")]
    [InlineData("java.env", "JVMFLAGS=\"", "-D#=# ", "\"")]
    [InlineData("json", "{\"Quorate\":{},", "\"#\":\"#\",\n", "}")]
    [InlineData("json", "{\"groups\":{", "\"#\":1,\n", "}}")]
    [InlineData("json", "{\"groups\":{\"g\":{\"labels\":{", "\"#\":\"#\",\n", "}}}}")]
    [InlineData("json", "{\"groups\":{\"g\":{\"labels\":{\"%\":\"", "#,", "\"}}}}")]
    [InlineData("json", "{\"labels\":{", "\"#\":\"#\",\n", "}}")]
    [InlineData("json", "{\"%%%%\":1", " ", "}")]
    public void The_cost_of_a_file_is_proportional_to_its_size(string kind, string start, string item, string end)
    {
        var random = new Random(1);
        Measure(1); // initializes the types
        var (single, fourfold) = (Measure(Items), Measure(4 * Items));
        output.WriteLine($"{fourfold}");
        Cost.AssertLinear(single, fourfold, MaxPerByte);

        Cost Measure(int count)
        {
            string items = string.Concat(Enumerable.Repeat(item, count).SelectMany(static text => text).Select(Fill));
            string text = start.Replace("%", new string('n', 10 * count)) + items + end;
            return Cost.Of(text.Length, ReaderOf(kind, text));
        }

        string Fill(char c) => c == '#' ? random.GetString("abcdefghijklmnopqrstuvwxyz", 8) : $"{c}";
    }

    [Theory, Trait("Tier", "Slow")]
    [InlineData("JVMFLAGS=\"$JVMFLAGS -Da=b\"\n")]
    [InlineData("JVMFLAGS+=\" -Da=b\"\n")]
    [InlineData("A=$LARGE\n")]
    public void A_script_whose_variables_expand_too_far_is_refused(string line)
    {
        Write("java.env", $"LARGE={new string('x', 100_000)}\n" + string.Concat(Enumerable.Repeat(line, 3_000)));

        AssertRefused("its variables expand to more than", Load(Basic));
    }

    [Fact, Trait("Tier", "Slow")]
    public void A_script_can_append_hundreds_of_options_one_by_one()
    {
        var lines = Enumerable.Range(0, 300).Select(static i => $"JVMFLAGS=\"$JVMFLAGS -Dcom.example.library.option{i}=true\"\n");
        Write("java.env", string.Concat(lines) + "JVMFLAGS=\"$JVMFLAGS -Djute.maxbuffer=4096\"\n");

        AssertSettings("jute.maxbuffer=4096", Load(Basic).Valid());
    }

    private Action ReaderOf(string kind, string text)
    {
        string path = Write(kind, kind == "zoo.cfg" ? Basic + text : text);
        string zoo = kind == "java.env" ? Write("zoo.cfg", Basic) : path;
        return kind switch
        {
            "rules" => () => NameRule.ParseAll(text),
            "users" => () => _ = new UsersFile(path, new EventLogQueue(), static action => action()),
            "jaas" => () => JaasFile.UsersOf(new CompatibilityOptions { JaasFile = path }),
            "json" => () => Assert.True(Xunit.Record.Exception(() => ReadJson(path)) is null or Commands.CommandException),
            _ => () => LoadFile(zoo),
        };
    }

    private static void ReadJson(string path) => ServeSettings.Read(path, [], [], []);
}
