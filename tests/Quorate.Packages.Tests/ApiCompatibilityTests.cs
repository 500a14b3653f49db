namespace Quorate.Packages.Tests;

/// <summary>Runs the SDK's package validation against the libraries of earlier releases, experimental members included.</summary>
[Collection(nameof(PackageFeed))]
public class ApiCompatibilityTests(PackageFeed feed)
{
    [Theory, NewestRelease]
    public void The_packages_contain_the_whole_api_of_the_newest_release(string release) => AssertCompatible(release);

    [Theory, OlderReleases, Trait("Tier", "Full")]
    public void The_packages_contain_the_whole_api_of_each_older_release(string release) => AssertCompatible(release);

    [Theory, NewestRelease, Trait("Tier", "Full")]
    public void A_package_that_lacks_types_of_its_baseline_is_refused(string release)
    {
        var result = Validate(release, "-p:Only=Quorate.DistributedLock", "-p:BaselinePackage=Quorate.Client");
        Assert.NotEqual(0, result.Code);
        Assert.Contains("error CP000", result.Output, StringComparison.Ordinal);
    }

    private void AssertCompatible(string release) =>
        Assert.Equal(
            Directory.GetFiles(EarlierRelease.Named(release).Packages, "*.nupkg").Length,
            Validate(release).AssertSuccess().Split('\n').Count(static line => line.Contains("APICompat ran successfully"))
        );

    private ProcessResult Validate(string release, params string[] arguments) =>
        PackageFeed.Pack(
            feed.PathOf("validated"),
            ["-v:normal", "-p:PrecompileFor=none", $"-p:BaselineFolder={EarlierRelease.Named(release).Packages}", .. arguments]
        );
}
