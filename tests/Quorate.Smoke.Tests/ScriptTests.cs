namespace Quorate.Smoke.Tests;

/// <summary>Runs ./quorate on a small stand-in for the command, with an SDK that is in no default location.</summary>
[Trait("Platform", "Linux")]
[Trait("Tier", "Slow")]
public sealed class ScriptTests : IDisposable
{
    private const string Project = """
        <Project Sdk="Microsoft.NET.Sdk">
          <PropertyGroup><OutputType>Exe</OutputType><TargetFramework>net11.0</TargetFramework><Product>$(AheadFor)</Product></PropertyGroup>
        </Project>
        """;

    private const string Program = """
        using System.Reflection;
        string runtime = Assembly.GetEntryAssembly().GetCustomAttribute<AssemblyProductAttribute>().Product;
        System.Console.WriteLine($"{args[0]} {runtime} [{System.Environment.GetEnvironmentVariable("DOTNET_ROOT")}]");
        """;

    private const string Prepare = """
        set -e
        mkdir -p 'an sdk' bin docs src/Packaging
        cp "$0/quorate" . && cp "$0/src/Packaging/find-dotnet" src/Packaging
        echo '<Project />' | tee Directory.Build.props >Directory.Packages.props && echo '{}' >global.json
        installed=$(src/Packaging/find-dotnet) sdk="$PWD/an sdk"
        mount --bind "$installed" "$sdk" && mount -t tmpfs none "$installed"
        run() { env -i HOME="$PWD" PATH="$PWD/bin:$PATH" UseSharedCompilation=false NuGetAudit=false DOTNET_CLI_TELEMETRY_OPTOUT=1 "$@"; }
        """;

    /// <summary>A version manager's script, here for an SDK that describes itself as the one of Alpine.</summary>
    private const string MuslShim = """
        cat >bin/dotnet <<END
        #!/bin/sh
        [ "\$1" != msbuild ] || set -- "\$@" -p:NETCoreSdkPortableRuntimeIdentifier=linux-musl-x64
        exec "$sdk/dotnet" "\$@"
        END
        chmod +x bin/dotnet
        """;

    private readonly TemporaryDirectory _clone = new();

    public void Dispose() => _clone.Dispose();

    [NeedsTheory(Needs.Namespaces)]
    [InlineData(MuslShim, "linux-musl-x64")]
    [FullData("ln -s \"$sdk/dotnet\" bin", "linux-x64")]
    [FullData("PATH=$sdk:$PATH", "linux-x64")]
    public void The_script_runs_the_command_with_an_sdk_that_is_only_on_the_path(string install, string runtime)
    {
        Directory.CreateDirectory(_clone.PathOf("src/Quorate.Cli"));
        File.WriteAllText(_clone.PathOf("src/Quorate.Cli/Quorate.Cli.csproj"), Project);
        File.WriteAllText(_clone.PathOf("src/Quorate.Cli/Program.cs"), Program);
        string script = $"{Prepare}\n{install}\nrun ./quorate first; run ./quorate second <&-; run src/Packaging/find-dotnet";

        var result = ChildProcess.Run(
            ["unshare", "--mount", "bash", "-c", script, Checkout.Root],
            600,
            new() { WorkingDirectory = _clone.Path }
        );

        Assert.Equal($"first {runtime} []\nsecond {runtime} []\n{_clone.PathOf("an sdk")}\n", result.AssertSuccess());
        Assert.Equal("quorate: building\n", result.Error);
    }
}
