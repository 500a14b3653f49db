namespace Quorate.Packages.Tests;

/// <summary>Compares each library package with that of a2f511f by the SDK's package validation, experimental members included.</summary>
[Collection(nameof(Outside))]
public class ApiCompatibilityTests(Outside outside)
{
    private static readonly string s_release = Environment.GetEnvironmentVariable("QUORATE_RELEASE_A2F511F") ?? "";

    [ReleaseTheory]
    [InlineData("Quorate")]
    [InlineData("Quorate.Client")]
    [InlineData("Quorate.AspNetCore")]
    [InlineData("Quorate.DistributedLock")]
    public async Task A_package_offers_all_that_the_release_offered(string package)
    {
        string output = await ValidateAsync(package, baseline: package);
        Assert.Contains("APICompat ran successfully", output, StringComparison.Ordinal);
    }

    [ReleaseTheory]
    [InlineData("Quorate.DistributedLock", "Quorate.Client")]
    public async Task A_package_that_lacks_types_of_its_baseline_is_refused(string package, string baseline)
    {
        var failure = await Assert.ThrowsAnyAsync<Xunit.Sdk.XunitException>(() => ValidateAsync(package, baseline));
        Assert.Contains("error CP000", failure.Message, StringComparison.Ordinal);
    }

    private Task<string> ValidateAsync(string package, string baseline)
    {
        // The SDK skips the validation if this file is newer than the assembly, whatever the baseline is.
        string project = Path.Combine(Outside.Checkout, "src", package);
        string built = Path.Combine(project, "obj", Outside.Configuration);
        foreach (string file in Directory.GetFiles(built, "*.ValidatePackage.semaphore", SearchOption.AllDirectories))
            File.Delete(file);
        return outside.RunAsync(
            Outside.Checkout,
            "dotnet",
            "pack",
            project,
            "-c",
            Outside.Configuration,
            "--no-build",
            "-v",
            "normal",
            "-o",
            outside.PathOf("validated", baseline),
            "-p:EnablePackageValidation=true",
            "-p:ApiCompatEnableRuleCannotChangeParameterName=true",
            "-p:PackageValidationBaselinePath=" + Path.Combine(s_release, "packages", baseline + ".0.1.0.nupkg")
        );
    }

    /// <summary>Skips a theory when the packages of the release are not available.</summary>
    private sealed class ReleaseTheoryAttribute : TheoryAttribute
    {
        public ReleaseTheoryAttribute()
        {
            if (!Directory.Exists(s_release))
                Skip = "needs a build of a2f511f (./test --all makes it from git's history)";
        }
    }
}
