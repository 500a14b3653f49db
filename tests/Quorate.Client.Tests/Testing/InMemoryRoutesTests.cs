using System.Net;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Quorate.Client.Tests.Testing;

[Trait("Tier", "Slow")]
public class InMemoryRoutesTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Routes_that_the_application_opens_stay_open(bool sharesCluster)
    {
        await using var cluster = sharesCluster ? await QuorateInMemoryCluster.StartAsync(members: 1) : null;
        using var response = await PostAsync(QuorateHttpWriters.Anyone, cluster);
        Assert.Equal(HttpStatusCode.OK, response.StatusCode);
    }

    [Fact]
    public async Task A_refused_request_leaves_no_key_file()
    {
        using var response = await PostAsync(QuorateHttpWriters.Operator, cluster: null);
        Assert.Equal(HttpStatusCode.Forbidden, response.StatusCode);
        string file = JsonNode.Parse(await response.Content.ReadAsStringAsync())!["keyFile"]!.GetValue<string>();
        Assert.False(Directory.Exists(Path.GetDirectoryName(file)));
    }

    private static async Task<HttpResponseMessage> PostAsync(QuorateHttpWriters writers, QuorateInMemoryCluster? cluster)
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        builder.AddQuorate(o => o.HttpWriters = writers).Services.AddRouting();
        _ = cluster is null ? builder.Services.UseQuorateInMemory() : builder.Services.UseQuorateInMemory(cluster);
        await using var app = builder.Build();
        app.MapQuorate();
        await app.StartAsync();
        using var http = new HttpClient();
        return await http.PostAsync(new Uri(app.Urls.Single() + "/quorate/api/counters/sold?add=2"), null);
    }
}
