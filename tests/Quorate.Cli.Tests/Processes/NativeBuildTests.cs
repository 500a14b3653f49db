using System.Diagnostics.CodeAnalysis;
using Quorate.Commands;

namespace Quorate.Cli.Tests.Processes;

/// <summary>Checks that the native build explains what it lacks, and that the ordinary build lacks none of it.</summary>
[Trait("Tier", "Slow"), Trait("Platform", "Linux")]
public sealed class NativeBuildTests
{
    [Fact]
    public void The_help_lists_every_command_and_marks_the_missing_ones()
    {
        string[] lines = TestedCommand.Run("--help").AssertSuccess().Split('\n');

        var marked = Program
            .Root()
            .Subcommands.Select(static command => command.Name)
            .Where(name => NamesAlternatives(lines.Single(line => line.StartsWith($"  {name} ", StringComparison.Ordinal))));

        Assert.Equal(TestedCommand.IsNative ? "bench chaos explore learn replay sim" : "", string.Join(' ', marked.Order()));
    }

    [Theory]
    [InlineData("help sim", 0)]
    [InlineData("bench failover --help", 0)]
    [InlineData("serve --help", 0)]
    [InlineData("replay", 2)]
    [InlineData("bench failover --rounds many", 2)]
    [InlineData("serve --record unused --record-size 1", 2)]
    public void Only_the_native_build_refers_to_the_other_builds(string arguments, int expectedCode)
    {
        var (code, output, error) = TestedCommand.Run(arguments.Split(' '));

        Assert.Equal(expectedCode, code);
        Assert.Equal(TestedCommand.IsNative, NamesAlternatives(output + error));
    }

    [Theory]
    [InlineData("DOTNET_GCHeapHardLimit=0x10000000")]
    [InlineData("COMPlus_GCHeapHardLimit=10000000")]
    public void A_heap_limit_that_the_runtime_would_ignore_is_refused(string variable)
    {
        var (code, _, error) = ChildProcess.Run(["env", variable, TestedCommand.Path, "version"]);

        Assert.Equal(TestedCommand.IsNative ? 2 : 0, code);
        Assert.Equal(TestedCommand.IsNative, error.Contains("with DOTNET_GCHeapHardLimit=10000000", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("DOTNET_GCHeapHardLimit", "512M", "20000000 for 512 MiB")]
    [InlineData("DOTNET_GCHeapHardLimit", "0x", "20000000 for 512 MiB")]
    [InlineData("DOTNET_GCHeapHardLimit", "00000000010000000", "with DOTNET_GCHeapHardLimit=10000000,")]
    [InlineData("COMPlus_GCHeapHardLimit", "2GB", "20000000 for 512 MiB")]
    [InlineData("DOTNET_GCHeapHardLimitPercent", "20%", "32 for 50%")]
    [InlineData("DOTNET_GCTotalPhysicalMemory", "0x20000000", "with DOTNET_GCTotalPhysicalMemory=20000000,")]
    public void The_refusal_of_an_unreadable_memory_limit_shows_a_valid_one(string name, string value, string advice) =>
        Assert.Contains(advice, Assert.Throws<CommandException>(() => NativeBuild.CheckHeapLimit(name, value)).Message);

    [Theory]
    [InlineData("DOTNET_GCHeapHardLimit", "")]
    [InlineData("DOTNET_GCHeapHardLimit", "00000000c0A00000")]
    [InlineData("DOTNET_GCHeapHardLimitPercent", "4B")]
    [InlineData("DOTNET_ROOT", "/usr/share/dotnet")]
    public void Readable_limits_and_other_variables_are_accepted(string name, string value) => NativeBuild.CheckHeapLimit(name, value);

    /// <summary>A suppression on a type would also hide the warnings of methods that are added later.</summary>
    [Fact]
    public void No_type_suppresses_a_trimming_warning_for_all_of_its_methods()
    {
        Type[] layers = [typeof(Program), typeof(Shell.QuorateMember), typeof(QuorateClient)];

        Assert.DoesNotContain(layers.SelectMany(static layer => layer.Assembly.GetTypes()), static type =>
            type.IsDefined(typeof(UnconditionalSuppressMessageAttribute), inherit: false)
        );
    }

    [NeedsFact(Needs.Namespaces)]
    public void A_missing_OpenSSL_is_named()
    {
        const string hide = """ulimit -c 0; for file in /usr/lib/*/libssl.so.*; do mount --bind /dev/null "$file"; done; exec "$@" """;
        string[] quorate = ["unshare", "--mount", "sh", "-c", hide, "-", TestedCommand.Path];

        var result = ChildProcess.Run([.. quorate, "serve", "--storage", "memory", "--zookeeper", "127.0.0.1:0", "--http", "none"]);

        Assert.Contains(TestedCommand.IsNative ? "install libssl3" : "libssl", result.Error);
        ChildProcess.Run([.. quorate, "--version"]).AssertSuccess();
    }

    private static bool NamesAlternatives(string text) => text.Contains("\"-native\"", StringComparison.Ordinal);
}
