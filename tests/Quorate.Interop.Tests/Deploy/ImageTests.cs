using System.Runtime.InteropServices;

namespace Quorate.Interop.Tests.Deploy;

/// <summary>Checks that the container image can be built. A script stands in for the compiler.</summary>
public sealed class ImageTests : IDisposable
{
    private const string UseImage = """
        set -e
        $START >/tmp/out &
        trap 'kill $!; wait' EXIT
        until grep -q ready: /tmp/out; do kill -0 $!; sleep 0.2; done
        quorate status >&2
        quorate map put colors sky blue >&2
        quorate map get colors sky
        stat -c %u:%g /var/lib/quorate/data
        """;

    private static readonly string s_scripts = Checkout.PathOf("tests/Quorate.Interop.Tests/Deploy/Image");

    private readonly TemporaryDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [NeedsTheory(Needs.Buildah | Needs.Gcc), InlineData("false"), InlineData("true"), Trait("Tier", "Full")]
    public void The_image_is_built_and_serves_as_its_user(string native)
    {
        string app = Path.GetDirectoryName(TestedCommand.Path)!;
        string dotnet = Path.GetFullPath("../../..", RuntimeEnvironment.GetRuntimeDirectory());
        string[] script = ["bash", Path.Join(s_scripts, "build-and-run.sh"), Checkout.Root, app, dotnet, UseImage, native];

        string printed = Run(["unshare", "--net", "--mount", "--pid", "--mount-proc", "--kill-child", .. script]);

        Assert.Equal($"blue\n{Containers.User}\n", printed);
    }

    [Fact]
    public void The_build_context_has_the_files_of_the_release_archive()
    {
        CopyBuildContext();
        string built = Directory.CreateDirectory(_directory.PathOf("built")).FullName;
        File.WriteAllText(Path.Join(built, "Quorate.Cli"), "");

        string archive = Run("env", $"PATH={s_scripts}:/usr/bin:/bin", $"BUILT_COMMAND={built}", "deploy/build-release", "linux-x64");

        Assert.True(File.Exists(archive.Trim()), archive);
    }

    [Theory]
    [InlineData("linux-x64-native", "install clang")]
    [InlineData("linux-arm64-native", "install clang")]
    [InlineData("win-x64-native", "is not supported")]
    public void A_native_archive_that_cannot_be_built_is_refused_before_any_build(string runtime, string message)
    {
        Run("bash", "-c", "ln -s $(command -v bash dirname uname) .");

        var (code, _, error) = ChildProcess.Run([
            "env",
            $"PATH={_directory.Path}",
            Checkout.PathOf("deploy/build-release"),
            "linux-x64",
            runtime,
        ]);

        Assert.Equal(2, code);
        Assert.Contains(message, error);
    }

    [Fact]
    public void The_build_context_has_the_inputs_of_every_project()
    {
        CopyBuildContext();
        string list = _directory.PathOf("inputs");
        Run("dotnet", "msbuild", Path.Join(s_scripts, "Inputs.msbuild"), $"-p:OutputFile={list}");
        var inputs = File.ReadLines(list)
            .Select(static path => Path.GetRelativePath(Checkout.Root, path))
            .Where(static path => !path.StartsWith("../") && !path.Contains("/obj/"))
            .ToHashSet();

        Assert.Contains("docs/run/deployment.md", inputs);
        Assert.DoesNotContain(inputs, path => !File.Exists(_directory.PathOf(path)));
    }

    /// <summary>Applies .dockerignore, which must exclude everything, then allow some paths, and then exclude names at any depth.</summary>
    private void CopyBuildContext()
    {
        string[] rules = [.. File.ReadLines(Checkout.PathOf(".dockerignore")).Where(static line => !line.StartsWith('#'))];
        Assert.Matches(@"^\*( !\S+)+( \*\*/\w+)*$", string.Join(' ', rules));
        var arguments = rules.Skip(1).Reverse().Select(static rule => rule[0] == '!' ? rule[1..] : $"--exclude={rule[3..]}");
        Run("bash", "-o", "pipefail", "-c", $"(cd \"$0\" && tar -c {string.Join(' ', arguments)}) | tar -x", Checkout.Root);
    }

    private string Run(params string[] command) =>
        ChildProcess.Run(command, 600, new ChildOptions { WorkingDirectory = _directory.Path }).AssertSuccess();
}
