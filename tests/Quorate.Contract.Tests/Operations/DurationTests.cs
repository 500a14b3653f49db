using System.Net;

namespace Quorate.Contract.Tests.Operations;

/// <summary>docs/build/client.md: one syntax for durations.</summary>
public sealed class DurationTests(SharedCluster shared) : SharedClusterTest(shared)
{
    [Theory]
    [InlineData("9500ms", 9.5)]
    [InlineData("10s", 10)]
    [InlineData("5m", 300)]
    [InlineData("5min", 300)]
    [InlineData("00:00:10", 10)]
    public async Task A_duration_is_accepted_in_settings_flags_connection_strings_and_URLs(string duration, double seconds)
    {
        string folder = Scratch.NewDirectory(),
            file = Path.Combine(folder, "settings.json");
        await File.WriteAllTextAsync(file, $$"""{ "maxSessionTimeout": "{{duration}}" }""", Stop);
        var settings = TestedCommand.Run("settings", "--config", file);
        Assert.True(settings.Code == 0, settings.Error);
        Assert.Contains($"{seconds * 1000}", settings.Output);

        var put = Cluster.Run("map", "put", Name, "a", "1", "--ttl", duration, "--timeout", duration);
        Assert.True(put.Code == 0, put.Error);
        await Connect(options => options.ConnectionString += $";sessionTimeout={duration};operationTimeout={duration}").ConnectAsync(Stop);

        using var http = Cluster[0].CreateHttpClient();
        using var lease = await http.PostAsync($"/api/locks/{Name}?lease={duration}", null, Stop);
        Assert.Equal(HttpStatusCode.OK, lease.StatusCode);
        Assert.Contains($"\"seconds\":{(int)seconds}", await lease.Content.ReadAsStringAsync(Stop));
    }
}
