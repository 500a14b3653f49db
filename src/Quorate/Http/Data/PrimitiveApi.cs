using Microsoft.AspNetCore.Http;
using Quorate.Client;
using Quorate.Http.Responses;

namespace Quorate.Http.Data;

/// <summary>The HTTP API that lists and deletes primitives, and lists their holders and waiters (docs/run/managing.md).</summary>
internal sealed class PrimitiveApi(MemberClient member)
{
    public async Task ListAsync(HttpContext context)
    {
        var query = context.Request.Query;
        string prefix = query["prefix"].ToString();
        string part = query["contains"].ToString();
        var pages = PagesOf(context, 1 + (part.Length > 0 ? JsonPage.MaxExamined : MapApi.LimitOf(query["limit"].ToString())));
        var primitives = pages.ReadFromAsync(JsonPage.BytesFrom(context), prefix, KindOf(context), CancellationToken.None);
        var (items, next) = await JsonPage
            .ReadAsync(
                context,
                primitives,
                static one => Convert.ToHexStringLower(one.Position),
                one => one.Primitive.Name.Contains(part, StringComparison.Ordinal) ? PrimitiveJson.Of(one.Primitive) : null
            )
            .ConfigureAwait(false);
        await Reply.JsonAsync(context, new PrimitivePageJson(items, next)).ConfigureAwait(false);
    }

    /// <summary>Describes or deletes one primitive. A broken connection does not interrupt the deletion.</summary>
    public async Task HandleOneAsync(HttpContext context)
    {
        var path = DataPath.Of(context);
        var kind = KindNames.Parse(path.Name);
        string name = path.Key ?? throw new FormatException("the name is missing: /api/primitives/KIND/NAME");
        bool deletes = HttpMethods.IsDelete(context.Request.Method);
        if (deletes && await member.GroupOf(context).DeletePrimitiveAsync(kind, name).ConfigureAwait(false))
            context.Response.StatusCode = StatusCodes.Status204NoContent;
        else if (!deletes && await PagesOf(context, 1).FindAsync(kind, name, CancellationToken.None).ConfigureAwait(false) is { } found)
            await Reply.JsonAsync(context, PrimitiveJson.Of(found)).ConfigureAwait(false);
        else
            await Reply.ErrorAsync(context, 404, $"the {path.Name} does not exist or is empty").ConfigureAwait(false);
    }

    public async Task ListRequestsAsync(HttpContext context, QuoratePrimitiveKind kind, string name)
    {
        var pages = new LockRequestPages(member.GroupOf(context), KindOf(context) ?? kind, name);
        var requests = pages.ReadFromAsync(JsonPage.NumberFrom(context), CancellationToken.None);
        var (items, next) = await JsonPage
            .ReadAsync(context, requests, static one => JsonLine.VersionOf(one.Position), static one => LockRequestJson.Of(one.Request))
            .ConfigureAwait(false);
        await Reply.JsonAsync(context, new LockRequestPageJson(items, next)).ConfigureAwait(false);
    }

    private PrimitivePages PagesOf(HttpContext context, int expected) =>
        new(member.Open(context), member.GroupOf(context).Name) { Expected = expected };

    private static QuoratePrimitiveKind? KindOf(HttpContext context) =>
        context.Request.Query["kind"].ToString() is { Length: > 0 } kind ? KindNames.Parse(kind) : null;
}
