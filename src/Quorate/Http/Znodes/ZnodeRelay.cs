using System.Text.Json.Serialization;
using Microsoft.AspNetCore.Http;
using Quorate.Hosting;
using Quorate.PeerCalls;
using Quorate.Runtime.Joining;
using Quorate.Shell;
using Quorate.Transport;

namespace Quorate.Http.Znodes;

/// <summary>An HTTP request that an instance has admitted, and passes to a member of this cluster.</summary>
internal sealed record RelayedRequest(ulong Cluster, ZnodeSender Sender, string Method, string Route, string Query, byte[] Body);

/// <summary>The response to a <see cref="RelayedRequest"/>. Its body is JSON.</summary>
internal sealed record RelayedResponse(int Status, string? ETag, byte[] Body);

[JsonSourceGenerationOptions(GenerationMode = JsonSourceGenerationMode.Metadata)]
[JsonSerializable(typeof(RelayedRequest))]
[JsonSerializable(typeof(RelayedResponse))]
internal sealed partial class RelayJson : JsonSerializerContext;

/// <summary>Carries znode requests from an instance that has no tree to the leader's peer port (joining.md §9).</summary>
internal sealed class ZnodeRelay(QuorateMember member, int maxBodyBytes)
{
    /// <summary>The size of a frame besides two bodies. It covers a page of children with escaped names.</summary>
    private const int ExtraBytes = 16 << 20;

    /// <summary>It exceeds the three waits of a <see cref="ZnodeWriter"/>.</summary>
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(20);

    private readonly MemberRunner _runner = MemberRunner.Of(member);

    private CallProtocol<RelayedRequest, RelayedResponse> Protocol =>
        field ??= new(FrameKind.Znodes, 2 * maxBodyBytes + ExtraBytes, RelayJson.Default.RelayedRequest, RelayJson.Default.RelayedResponse);

    /// <summary>Gets a member's card if this instance is a standby or has left, and otherwise <see langword="null"/>.</summary>
    public InstanceCard? Entry => !_runner.IsServing && (member.IsReady || _runner.Stop.IsDraining) ? _runner.Instance?.Access.Entry : null;

    /// <summary>Answers a request through the leader, which has applied every write that this instance has acknowledged.</summary>
    public async Task ForwardAsync(HttpContext context, string route, ZnodeSender sender, bool writes, InstanceCard entry)
    {
        if (entry.Member is not { IsOfEarlierRelease: false } card)
            throw ZnodeErrors.Unavailable("a standby serves znodes only after the members have been upgraded");
        string leader = card.Applied.Configuration.Find(card.Leader)?.Address ?? throw ZnodeErrors.NotServing();
        byte[] body = writes ? await RequestBody.ReadAsync(context, maxBodyBytes).ConfigureAwait(false) : [];
        string method = writes ? context.Request.Method : HttpMethods.Get;
        var call = new OutgoingCall<RelayedRequest, RelayedResponse>(
            Protocol,
            new(card.Cluster, sender, method, route, $"{context.Request.QueryString}", body)
        );
        var (response, failure) = await call.RunAsync(_runner.Post, () => _runner.Instance!.Peers, leader, s_timeout).ConfigureAwait(false);
        if (response is null)
        {
            string reason = $"the leader at {leader} did not answer ({failure.Summary})";
            throw writes && call.WasSent
                ? new BadHttpRequestException($"{reason}, so the change may still take effect; read the znode first", 504)
                : ZnodeErrors.Unavailable(reason);
        }
        context.Response.Headers.ETag = response.ETag;
        await Reply.BytesAsync(context, response.Status, response.Body, "application/json").ConfigureAwait(false);
    }

    /// <summary>Creates the owner of a connection on which a request arrives.</summary>
    public IConnectionOwner Accept(Func<HttpContext, RelayedRequest, Task> handle) =>
        new IncomingCall<RelayedRequest, RelayedResponse>(Protocol, _runner.Network, (request, _) => AnswerAsync(request, handle));

    private async Task<RelayedResponse> AnswerAsync(RelayedRequest request, Func<HttpContext, RelayedRequest, Task> handle)
    {
        using var output = new MemoryStream();
        var context = new DefaultHttpContext { Response = { Body = output } };
        try
        {
            if (_runner.Instance!.Clusters.Sighting?.Cluster != request.Cluster)
                throw ZnodeErrors.Unavailable("the leader's address now belongs to another cluster");
            using var input = new MemoryStream(request.Body);
            (context.Request.Method, context.Request.QueryString, context.Request.Body) = (request.Method, new(request.Query), input);
            await handle(context, request).ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            await Reply.ErrorAsync(context, (failure as BadHttpRequestException)?.StatusCode ?? 500, failure.Message).ConfigureAwait(false);
        }
        return new(context.Response.StatusCode, context.Response.Headers.ETag, output.ToArray());
    }
}
