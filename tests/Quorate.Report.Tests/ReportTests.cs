using System.Net;
using System.Net.Sockets;

namespace Quorate.Report.Tests;

/// <summary>Tests bench/report in a temporary repository that has a copy of the real README.</summary>
public sealed class ReportTests : IDisposable
{
    private const string Published = "docs/reference/benchmarks.md",
        OldPage = "old page";
    private readonly TemporaryDirectory _root = new();
    private readonly string _readme = File.ReadAllText(Checkout.PathOf("README.md"));

    public ReportTests()
    {
        Directory.CreateDirectory(PathOf("docs/reference"));
        File.WriteAllText(PathOf("README.md"), _readme);
        File.WriteAllText(PathOf(Published), OldPage);
    }

    public void Dispose() => _root.Dispose();

    [Fact]
    public void A_cell_shows_the_median_and_the_range() => Assert.Equal("12.3 (0.50–12,346)", Page.Spread([12345.6, 0.5, 12.34]));

    [Fact]
    public void Ratios_are_computed_within_each_round() => Assert.Equal("3.00 (0.50–4.00)", Page.Ratio([10, 20, 30], [20, 5, 10]));

    [Fact]
    public void A_ratio_to_zero_is_an_error() => Assert.Throws<IOException>(() => Page.Ratio([1], [0]));

    [Fact]
    public void The_output_of_a_command_becomes_a_table()
    {
        var page = new Page(PathOf("page.md"));
        page.Measurements("a group of 8     1,234.5 /s\nabout 0.0 % are lost\none write    2 ms\n    CPU time    7 us", omitted: "one ");
        page.Save();
        Assert.Equal(
            """
            | measurement | result |
            |---|---:|
            | a group of 8 | 1,234.5 per second |
            | &emsp;CPU time | 7 µs |

            About 0.0 % are lost.

            """,
            Read("page.md")
        );
    }

    [Fact]
    public async Task A_complete_run_replaces_the_page_and_only_the_headline_rows_of_the_readme()
    {
        (await CompleteRunAsync()).Finish([]);
        Assert.Equal("![A plot](benchmarks-plot.svg)\n", Read(Published));
        Assert.Equal("<svg/>", Read("docs/reference/benchmarks-plot.svg"));
        string expected = WithRows(WithRows(_readme, "etcd", "| sets | 30.0 | 400 |"), "ZooKeeper", "| writes | 200 | 2,000 |");
        Assert.Equal(expected, Read("README.md"));

        static string WithRows(string readme, string peer, string rows)
        {
            int first = readme.IndexOf("| writes of 100 bytes", readme.IndexOf($"| {peer} | Quorate |"));
            return readme[..first] + rows + readme[readme.IndexOf("\n\n", first)..];
        }
    }

    [Fact]
    public async Task A_complete_run_with_a_failure_writes_only_the_draft()
    {
        var destination = await CompleteRunAsync();
        Assert.Contains("failed sections: stores", Assert.ThrowsAny<Exception>(() => destination.Finish(["stores"])).Message);
        Assert.Equal((OldPage, _readme), (Read(Published), Read("README.md")));
        Assert.Contains("benchmarks-plot.svg", Read("artifacts/complete/benchmarks.md"));
        Assert.Equal("<svg/>", Read("artifacts/complete/benchmarks-plot.svg"));
    }

    [Theory]
    [InlineData("--smoke", Published)]
    [InlineData("--rounds=1", Published)]
    [InlineData("--only=recorder", "link/benchmarks.md")]
    public async Task A_partial_run_refuses_to_replace_the_published_page(string option, string output)
    {
        Directory.CreateSymbolicLink(PathOf("link"), PathOf("docs/reference"));
        Assert.Matches("code 2: .*cannot replace docs/reference/benchmarks.md", await FailureOfAsync(option, "--output", PathOf(output)));
        Assert.Equal(OldPage, Read(Published));
    }

    [Theory]
    [InlineData("--only=pauses", "--smoke")]
    [InlineData("--only=pauses", "--without-peers")]
    [InlineData("--only=pauses", "--scenarios=deep-path")]
    [InlineData("--only=embedded", "--smoke")]
    [InlineData("--only=recorder", "--rounds=3")]
    public async Task Only_the_whole_section_on_pauses_or_embedding_is_published_alone(string only, string option)
    {
        Assert.Matches("code 2: .*--publish needs", await FailureOfAsync("--publish", only, option));
        Assert.Equal(OldPage, Read(Published));
    }

    [Theory]
    [InlineData("")]
    [InlineData("## Pauses\n\nold\n\n")]
    public void Publishing_a_section_keeps_the_others_and_states_its_environment(string old)
    {
        const string Before = "# Benchmarks\n\n## Memory\n\nkept\n\n",
            After = "## Other measurements\n\nkept\n",
            Table = "| environment | value |\n|---|---:|\n| date | today |\n\n";
        Assert.Equal(
            $"{Before}## Pauses\n\nnew\n\nThis section comes from a separate run:\n\n{Table}{After}",
            SectionUpdate.Apply(Before + old + After, $"# Draft\n\n{Table}## Pauses\n\nnew\n\n## Other measurements\n\nlinks\n", "Pauses")
        );
    }

    [Fact, Trait("Tier", "Slow")]
    public async Task A_scenario_reports_the_turns_of_real_members()
    {
        string[] options = ["--smoke", "--only=pauses", "--scenarios=map-watchers", "--without-peers", "--command", TestedCommand.Managed];
        string page = await RunAsync(options);
        Assert.Matches(@"\| `map-watchers`: .* \| (below 5|[\d,.]+) \|", page);
        Assert.Matches(@"\| `map-watchers` \| [\d,.]+ \| [\d,.]+ \|", page);
    }

    [Fact, Trait("Tier", "Slow")]
    public async Task Real_members_are_measured_after_an_earlier_section_failed()
    {
        using var occupied = new TcpListener(IPAddress.Loopback, 0);
        occupied.Start();
        int port = ((IPEndPoint)occupied.LocalEndpoint).Port;

        string failure = await FailureOfAsync(
            "--smoke",
            "--only",
            "stores,memory",
            "--port",
            $"{port}",
            "--command",
            TestedCommand.Managed
        );

        Assert.Matches("(?s)code 1: .*failed sections: stores;", failure);
        Assert.Contains($"port {port} is in use", Read("artifacts/benchmarks.md"));
        Assert.Matches(@"\| filled \| [\d,.]+ \([\d,.]+–[\d,.]+\) \|", Read("artifacts/benchmarks.md"));
    }

    private async Task<Destination> CompleteRunAsync()
    {
        var destination = await Destination.ChooseAsync(_root.Path, null, isComplete: true, CancellationToken.None);
        destination.Page.Image("plot", "A plot", "<svg/>");
        destination.Page.Headline("ZooKeeper", "writes", [100, 200, 900], [2000]);
        destination.Page.Headline("etcd", "sets", [30], [400]);
        return destination;
    }

    private async Task<string> FailureOfAsync(params string[] arguments) =>
        (await Assert.ThrowsAsync<IOException>(() => RunAsync(arguments))).Message;

    private Task<string> RunAsync(string[] arguments)
    {
        string[] command = [Path.Combine(AppContext.BaseDirectory, "Quorate.Report"), "--repository", _root.Path, .. arguments];
        return Shell.OutputAsync(command, CancellationToken.None);
    }

    private string PathOf(string name) => _root.PathOf(name);

    private string Read(string name) => File.ReadAllText(PathOf(name));
}
