using Quorate.Http;

namespace Quorate.Tests.Http;

public class HttpEndpointTests
{
    [Theory]
    [InlineData("127.0.0.1:8080", "127.0.0.1:8080", "http://127.0.0.1:8080/api/status")]
    [InlineData("127.0.0.1:8080/quorate/", "127.0.0.1:8080/quorate", "http://127.0.0.1:8080/quorate/api/status")]
    [InlineData("http://localhost:8080/", "localhost:8080", "http://localhost:8080/api/status")]
    [InlineData("https://orders.example/quorate", "https://orders.example:443/quorate", "https://orders.example/quorate/api/status")]
    [InlineData("[::1]:8080/a/b", "[::1]:8080/a/b", "http://[::1]:8080/a/b/api/status")]
    [InlineData("http://[::1]", "[::1]:80", "http://[::1]/api/status")]
    public void An_endpoint_is_parsed_in_every_common_notation(string text, string shown, string uri)
    {
        var endpoint = HttpEndpoint.Parse(text, out _)!.Value;
        Assert.Equal((shown, uri), (endpoint.ToString(), endpoint.UriOf("/api/status").AbsoluteUri));
        Assert.Equal(endpoint, HttpEndpoint.Parse(endpoint.ToString(), out _));
    }

    [Theory]
    [InlineData("127.0.0.1", "the port is missing")]
    [InlineData("ftp://127.0.0.1:21", "the port")]
    [InlineData("127.0.0.1:8080/a?b", "is not a valid path")]
    [InlineData("", "it is empty")]
    public void An_invalid_endpoint_is_refused_with_a_reason(string text, string reason)
    {
        Assert.Null(HttpEndpoint.Parse(text, out string error));
        Assert.Contains(reason, error, StringComparison.Ordinal);
    }

    /// <summary>A member that listens on all addresses advertises a wildcard, which other machines cannot use.</summary>
    [Theory]
    [InlineData("0.0.0.0:8080", "10.0.0.2:8080")]
    [InlineData("[::]:8080/quorate", "10.0.0.2:8080/quorate")]
    [InlineData("10.9.9.9:8080", "10.9.9.9:8080")]
    [InlineData("", "")]
    public void A_wildcard_host_is_replaced_by_the_host_of_the_peer_address(string advertised, string reached) =>
        Assert.Equal(reached, HttpEndpoint.Reachable(advertised, "10.0.0.2:7101"));
}
