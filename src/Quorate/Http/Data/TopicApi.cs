using System.Runtime.CompilerServices;
using Microsoft.AspNetCore.Http;
using Quorate.Http.Responses;
using Quorate.Wire;

namespace Quorate.Http.Data;

/// <summary>The HTTP API that publishes to a topic, and streams its messages as server-sent events (docs/reference/http.md).</summary>
internal sealed class TopicApi(MemberClient member, Uploads uploads, DataRequestRunner answers, DataRequestRunner streams)
{
    private const string Message = "message";

    public Task HandleAsync(HttpContext context) =>
        HttpMethods.IsPost(context.Request.Method)
            ? uploads.WrapAllMethods(answers.Wrap(PublishAsync), MapApi.MaxBodyBytes)(context)
            : streams.RunAsync(context, SubscribeAsync, EventStream.SendRetryAsync);

    private static TopicKind KindOf(HttpContext context) =>
        context.Request.Query["kind"].ToString() switch
        {
            "" or "ordered" => TopicKind.Ordered,
            "quick" => TopicKind.Quick,
            var other => throw new FormatException($"kind: '{other}' is not allowed; it must be ordered or quick"),
        };

    private static async IAsyncEnumerable<byte[]> ReadQuickAsync(
        IAsyncEnumerable<Message<byte[]>> messages,
        [EnumeratorCancellation] CancellationToken cancellationToken = default
    )
    {
        yield return EventStream.Encode(null, WatchStateJson.NameOf(WatchEventKind.Synchronized), new WatchStateJson(null));
        await foreach (var message in messages.WithCancellation(cancellationToken).ConfigureAwait(false))
            yield return EventStream.Encode(null, Message, new MessageJson(message));
    }

    private QuorateTopic<byte[]> TopicOf(HttpContext context) =>
        member.GroupOf(context).GetTopic<byte[]>(DataPath.NameOf(context, "a topic"), KindOf(context));

    private async Task PublishAsync(HttpContext context)
    {
        DataPath.AllowParameters(context, "kind");
        var topic = TopicOf(context);
        int max = KindOf(context) == TopicKind.Quick ? MessageLimits.MaxBytes : MapApi.MaxBodyBytes;
        await topic.PublishAsync(await MapApi.ReadValueAsync(context, max).ConfigureAwait(false)).ConfigureAwait(false);
        context.Response.StatusCode = StatusCodes.Status204NoContent;
    }

    /// <summary>Reports an outage or a missing permission before the stream starts. Afterward, it continues through outages.</summary>
    private async Task SubscribeAsync(HttpContext context)
    {
        DataPath.AllowParameters(context, "kind", "after");
        var topic = TopicOf(context);
        if (KindOf(context) == TopicKind.Quick)
        {
            if (context.Request.Query.ContainsKey("after"))
                throw new FormatException("after: a quick topic has no positions, because its messages are not stored");
            var messages = await topic.SubscribeAsync(CancellationToken.None).ConfigureAwait(false);
            await EventStream.SendAsync(context, ReadQuickAsync(messages)).ConfigureAwait(false);
            return;
        }
        var events = topic
            .WatchEventsAsync(EventStream.PositionOf(context.Request), CancellationToken.None)
            .Select(static next => EventStream.Encode(next, static message => (Message, new MessageJson(message))));
        await member.GroupOf(context).RowsOf(PrimitiveKind.Topic, topic.Name).CheckPartitionsAsync(default).ConfigureAwait(false);
        await EventStream.SendAsync(context, events).ConfigureAwait(false);
    }
}
