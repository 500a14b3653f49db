using System.Runtime.InteropServices;

namespace Quorate.Packages.Tests;

/// <summary>Builds the release archive for this machine, and runs a member from it.</summary>
[Collection(nameof(PackageFeed))]
public class ReleaseArchiveTests(PackageFeed feed)
{
    private const string Install = """
        set -e
        sha256sum --check SHA256SUMS
        mkdir app && tar -xzf quorate-*.tar.gz --strip-components=1 -C app
        ln -s app/quorate quorate
        test -f app/deploy/systemd/quorate.service
        test -z "$(find app -maxdepth 1 -name '*.xml')"
        """;

    private const string Use = """
        set -e
        env -i ./quorate serve --storage memory --zookeeper 127.0.0.1:0 --http 127.0.0.1:0 >out &
        trap 'kill $!' EXIT
        until grep -q ready: out; do kill -0 $!; sleep 0.2; done
        grep -o '/.*libcoreclr.so' /proc/$!/maps | sort -u
        servers=$(sed -n 's/^ready:.*zookeeper=\([^ ]*\).*/\1/p' out)
        env -i ./quorate map put colors sky azure --servers "$servers;operationTimeout=5min"
        env -i ./quorate map get colors sky --servers "$servers;operationTimeout=5min"
        """;

    internal static string Runtime => RuntimeInformation.OSArchitecture == Architecture.Arm64 ? "linux-arm64" : "linux-x64";

    [NeedsFact(Needs.Gcc), Trait("Tier", "Full")]
    public void The_executable_of_the_native_archive_runs_without_any_other_file()
    {
        string folder = feed.PathOf("native-release");
        PackageFeed.RunInCheckout([Checkout.PathOf("deploy/build-release"), "--output", folder, Runtime + "-native"]).AssertSuccess();

        feed.Run(folder, PackageFeed.AtNormalPriority(Checkout.PathOf("tests/start-artifact"), "archive", folder, Runtime + "-native"));
        feed.Run(folder, "bash", "-c", Install + "\nrm quorate; mv app/quorate .; rm -r app");

        Assert.Contains("azure", feed.Run(folder, PackageFeed.AtNormalPriority("bash", "-c", Use)), StringComparison.Ordinal);
        Assert.EndsWith(" (native)\n", feed.Run(folder, Path.Join(folder, "quorate"), "--version"), StringComparison.Ordinal);
    }

    [Fact, Trait("Tier", "Full")]
    public void The_archive_runs_without_dotnet()
    {
        string folder = feed.PathOf("release");
        PackageFeed.RunInCheckout([Checkout.PathOf("deploy/build-release"), "--output", folder, Runtime]).AssertSuccess();

        feed.Run(folder, "bash", "-c", Install);
        string printed = feed.Run(folder, PackageFeed.AtNormalPriority("bash", "-c", Use));
        Assert.Contains(Path.Combine(folder, "app", "libcoreclr.so"), printed, StringComparison.Ordinal);
        Assert.Contains("azure", printed, StringComparison.Ordinal);
    }
}
