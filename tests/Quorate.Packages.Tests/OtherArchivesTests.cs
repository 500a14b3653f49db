using System.Buffers.Binary;
using System.IO.Compression;
using System.Security.Cryptography;

namespace Quorate.Packages.Tests;

/// <summary>Builds the release archives for Windows and macOS, and checks as much of them as Linux allows.</summary>
[Collection(nameof(PackageFeed))]
[Trait("Tier", "Full")]
public sealed class OtherArchivesTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [NeedsFact(Needs.Wine)]
    public void The_archive_for_Windows_runs_under_Wine_without_dotnet()
    {
        ZipFile.ExtractToDirectory(Build("win-x64"), _directory.PathOf("app"));
        string program = Path.Join(Directory.GetDirectories(_directory.PathOf("app")).Single(), "quorate.exe");
        string[] quorate =
        [
            "env",
            $"WINEPREFIX={_directory.PathOf("wine")}",
            "WINEDEBUG=-all",
            "WINEDLLOVERRIDES=mshtml=;winemenubuilder.exe=",
            Path.Join(Checkout.Root, "tests/wine/fixed-addresses"),
            "wine",
            program,
        ];
        string address = $"127.0.0.1:{Ports.Free()}";
        string[] servers = ["--servers", address + ";operationTimeout=5min"];

        using (
            var member = ChildProcess.Start(PackageFeed.AtNormalPriority([.. quorate, "serve", "--zookeeper", address, "--http", "none"]))
        )
        {
            member.WaitForOutput("ready: ", PackageFeed.CommandSeconds);
            PackageFeed.RunInCheckout([.. quorate, "map", "put", "colors", "sky", "azure", .. servers]).AssertSuccess();

            Assert.Equal(
                "azure",
                PackageFeed.RunInCheckout([.. quorate, "map", "get", "colors", "sky", .. servers]).AssertSuccess().Trim()
            );
        }
        PackageFeed.RunInCheckout([.. quorate[..2], "wineserver", "--wait"]).AssertSuccess(); // it writes to the prefix when it exits
    }

    /// <summary>macOS on ARM kills a program whose pages do not match the hashes in its signature.</summary>
    [Fact]
    public void The_archive_for_macOS_has_a_signed_executable_for_arm64()
    {
        PackageFeed.RunInCheckout(["tar", "-xzf", Build("osx-arm64"), "--strip-components=1", "-C", _directory.Path]).AssertSuccess();
        byte[] program = File.ReadAllBytes(_directory.PathOf("quorate"));

        Assert.Equal("CFFAEDFE0C000001", Convert.ToHexString(program, 0, 8)); // Mach-O with 64 bits, for ARM
        int codeDirectory = program.AsSpan().LastIndexOf((byte[])[0xfa, 0xde, 0x0c, 0x02]);
        Assert.True(codeDirectory > 0, "The executable has no signature.");
        int Field(int offset) => BinaryPrimitives.ReadInt32BigEndian(program.AsSpan(codeDirectory + offset));
        var (hashes, signedBytes, pageBytes) = (codeDirectory + Field(16), Field(32), 1 << program[codeDirectory + 39]);
        byte[] expected = [.. program[..signedBytes].Chunk(pageBytes).SelectMany(SHA256.HashData)];
        Assert.Equal(expected, program[hashes..(hashes + expected.Length)]);
        Assert.True(File.Exists(_directory.PathOf("libcoreclr.dylib")));
    }

    /// <summary>Returns the path of the archive. ./test has built the libraries.</summary>
    private string Build(string runtime)
    {
        string[] build = [Checkout.PathOf("deploy/build-release"), "--output", _directory.Path, runtime];
        string archive = PackageFeed.RunInCheckout(build, ("BuildProjectReferences", "false")).AssertSuccess().Trim();
        Assert.Contains(Path.GetFileName(archive), File.ReadAllText(_directory.PathOf("SHA256SUMS")), StringComparison.Ordinal);
        return archive;
    }
}
