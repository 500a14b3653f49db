using System.CommandLine;
using System.Globalization;
using Quorate.Report;

if (args is [BarePath.Verb, var journal, .. var ports])
{
    BarePath.Serve(journal, [.. ports.Select(static port => int.Parse(port, CultureInfo.InvariantCulture))]);
    return 0;
}

var only = Flag.Optional<string?>("--only", "SECTION,...", "Measure only these sections: " + string.Join(", ", Sections.Names));
var output = Flag.Optional<string?>("--output", "FILE",
    "The page to write; default: docs/benchmarks.md, or artifacts/benchmarks.md with --only or --smoke");
var program = Flag.Optional<string?>("--command", "PATH", "The built Quorate.Cli to measure; default: the Release build of this checkout");
var baseline = Flag.Optional<string?>("--baseline", "PATH", "The built Quorate.Cli of commit a2f511f; default: built from the Git history");
var smoke = Flag.Switch("--smoke", "Use tiny sizes, to test the benchmark itself");
var firstPort = Flag.WithDefault("--port", "N", 28900, $"The first of {Run.PortCount} loopback ports for the servers");
var repository = new Option<string>("--repository") { Hidden = true, Required = true };
var command = new RootCommand("Measure Quorate and its alternatives, and write the benchmark page with its plots.")
{
    only, output, program, baseline, smoke, firstPort, repository,
};
command.SetAction(parsed => Interrupt.Run(async cancelled =>
{
    string root = parsed.GetValue(repository)!;
    string[] selected = parsed.GetValue(only)?.Split(',') ?? Sections.Names;
    foreach (string name in selected) CommandException.ThrowIfNotAllowed(Sections.Names, "--only", name);
    string published = Path.GetFullPath("docs/benchmarks.md", root), draft = Path.GetFullPath("artifacts/benchmarks.md", root);
    bool isComplete = parsed.GetValue(only) is null && !parsed.GetValue(smoke);
    string file = Path.GetFullPath(parsed.GetValue(output) ?? (isComplete ? published : draft));
    if (Path.GetExtension(file) != ".md") throw new CommandException($"--output: {file} must end with .md");
    if (!isComplete && await Shell.OutputAsync(["realpath", "-m", file], cancelled) == published)
        throw new CommandException("--output: a partial or smoke run cannot replace docs/benchmarks.md; choose another file");
    Directory.CreateDirectory(Path.GetDirectoryName(file)!);
    var run = new Run
    {
        Repository = root, Selected = selected, IsSmoke = parsed.GetValue(smoke), Page = new Page(file), Cancelled = cancelled,
        Command = Path.GetFullPath(parsed.GetValue(program) ?? Path.Combine(root, "src/Quorate.Cli/bin/Release/net10.0/Quorate.Cli")),
        Baseline = !selected.Contains("footprint") ? null : Path.GetFullPath(parsed.GetValue(baseline)
            ?? await Shell.OutputAsync([Path.Combine(root, "tests/build-release"), "a2f511f", "--client"], cancelled) + "/Quorate.Cli"),
        FirstPort = parsed.GetInRange(firstPort, 1024, 65536 - Run.PortCount),
    };
    await Sections.MeasureAsync(run);
    run.Page.Save();
    run.Log("wrote " + file);
    return 0;
}));
try
{
    return command.Parse(args).Invoke(new InvocationConfiguration { EnableDefaultExceptionHandler = false });
}
catch (Exception error) when (error is CommandException or IOException or UnauthorizedAccessException)
{
    Console.Error.WriteLine("bench/report: " + error.Message);
    return (error as CommandException)?.Code ?? 1;
}
