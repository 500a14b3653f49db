using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Unicode;
using Microsoft.AspNetCore.Http;
using Quorate.Runtime.Rings;
using Quorate.Shell;

namespace Quorate.Http;

/// <summary>One ring delivery as a line of JSON.</summary>
/// <param name="Kind">ring, transitional or message.</param>
/// <param name="Ring">The ring's unique name.</param>
/// <param name="Members">The members of the ring, or those that move to the next ring together.</param>
/// <param name="From">The sender of a message.</param>
/// <param name="Text">The message.</param>
internal sealed record RingLine(string Kind, string Ring, int[]? Members = null, int? From = null, string? Text = null);

/// <summary>JSON serialization for ring deliveries, without indentation.</summary>
[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull
)]
[JsonSerializable(typeof(RingLine))]
internal sealed partial class RingJson : JsonSerializerContext;

/// <summary>
/// The HTTP routes of a ring. GET /ring streams later deliveries as JSON lines. POST /ring sends its body, which must be text, and responds
/// once it has been delivered.
/// </summary>
internal sealed class RingApi(RingGroup ring)
{
    public IReadOnlyList<HttpRoute> Routes =>
        [
            new("/ring", context =>
                Reply.HandleAsync(context, 503, () => HttpMethods.IsGet(context.Request.Method) ? StreamAsync(context) : SendAsync(context))
            ),
        ];

    private Task StreamAsync(HttpContext context) => Data.LongRequest.StreamAsync(context, ended => StreamAsync(context, ended));

    private async Task StreamAsync(HttpContext context, CancellationToken ended)
    {
        context.Response.ContentType = "application/x-ndjson";
        context.Response.Headers[Data.EventStream.ProxyBuffering] = "no";
        await foreach (var delivery in ring.ListenAsync(ended).ConfigureAwait(false))
        {
            await context.Response.Body.WriteAsync(LineOf(delivery), ended).ConfigureAwait(false);
            await context.Response.Body.FlushAsync(ended).ConfigureAwait(false);
        }
    }

    private static byte[] LineOf(RingDelivery delivery)
    {
        string name = delivery.Ring.ToString();
        var line =
            delivery.Kind == DeliveryKind.Message
                ? new RingLine("message", name, From: delivery.From.Value, Text: Encoding.UTF8.GetString(delivery.Message.Span))
                : new RingLine(
                    delivery.Kind == DeliveryKind.Ring ? "ring" : "transitional",
                    name,
                    [.. delivery.Members.Select(m => (int)m.Value)]
                );
        return [.. JsonSerializer.SerializeToUtf8Bytes(line, RingJson.Default.RingLine), (byte)'\n'];
    }

    private async Task SendAsync(HttpContext context)
    {
        byte[] message = await RequestBody.ReadAsync(context, MemberHttp.MaxBodyBytes).ConfigureAwait(false);
        if (!Utf8.IsValid(message))
            throw new FormatException("a message must be UTF-8 text");
        await HttpAudit.TrackAsync(context, ring.SendAsync(message, context.RequestAborted)).ConfigureAwait(false);
        await Reply.TextAsync(context, 200, "delivered\n").ConfigureAwait(false);
    }
}
