using System.Globalization;
using System.Text;
using Microsoft.AspNetCore.Http;
using Quorate.Http.Data;
using Quorate.Http.Responses;
using Quorate.Primitives.Tree;
using Quorate.Shell;
using Quorate.ZooKeeper;

namespace Quorate.Http.Znodes;

/// <summary>The HTTP routes for the ZooKeeper tree (docs/reference/http.md). Each takes the znode's path from the query string.</summary>
internal sealed class ZnodeApi
{
    /// <summary>Bounds the time to search one long name, which cannot be divided between turns.</summary>
    public const int MaxSearchBytes = 256;

    private const int MaxConcurrentWrites = 16;

    private readonly DataRequestRunner _reads = new(ChildWindows.MaxWindows);
    private readonly DataRequestRunner _writes = new(MaxConcurrentWrites);
    private readonly ZnodeAccess _access;
    private readonly TreeQueries _queries;
    private readonly ZnodeWriter _writer;
    private readonly ZnodeRelay _relay;
    private readonly Dictionary<string, Handlers> _routes;
    private readonly int _maxRequestBytes;
    private readonly int _maxBodyBytes;

    public ZnodeApi(QuorateMember member)
    {
        _access = new ZnodeAccess(member);
        _queries = new TreeQueries(member);
        _writer = new ZnodeWriter(member, _queries);
        _maxRequestBytes = member.Options.JuteMaxBuffer;
        _maxBodyBytes = _maxRequestBytes / 2 * 3; // Base64 adds a third
        _relay = new ZnodeRelay(member, _maxBodyBytes);
        _routes = new()
        {
            ["/api/znodes"] = new(GetAsync, ParseChange),
            ["/api/znodes/children"] = new(ListAsync, null),
            ["/api/znodes/acl"] = new(null, ParseAclChange),
            ["/api/znodes/subtree"] = new(CountAsync, ParseSubtreeChange),
            ["/api/znodes/identities"] = new(DescribeIdentitiesAsync, null),
        };
    }

    private sealed record Handlers(Func<HttpContext, ZnodeCaller, Task>? Read, Func<HttpContext, ZnodeBody, byte[], ZnodeChange>? Parse);

    public IEnumerable<HttpRoute> CreateRoutes(Uploads uploads) =>
        _routes.Keys.Select(route =>
        {
            var read = _reads.Wrap(context => AdmitAsync(context, route));
            var write = uploads.WrapAllMethods(_writes.Wrap(context => AdmitAsync(context, route)), _maxBodyBytes);
            return new HttpRoute(route, context => Writes(context, route) ? write(context) : read(context));
        });

    /// <inheritdoc cref="ZnodeRelay.Accept"/>
    public IConnectionOwner AcceptRelayed() =>
        _relay.Accept(
            (context, request) =>
                (Writes(context, request.Route) ? _writes : _reads).RunAsync(context, _ =>
                    ExecuteAsync(context, request.Route, request.Sender)
                )
        );

    private bool Writes(HttpContext context, string route) =>
        _routes[route] is { Parse: not null, Read: var read }
        && (read is null || !(HttpMethods.IsGet(context.Request.Method) || HttpMethods.IsHead(context.Request.Method)));

    private Task AdmitAsync(HttpContext context, string route)
    {
        bool writes = Writes(context, route);
        var sender = _access.Admit(context, writes);
        return _relay.Entry is { } entry
            ? _relay.ForwardAsync(context, route, sender, writes, entry)
            : ExecuteAsync(context, route, sender);
    }

    private Task ExecuteAsync(HttpContext context, string route, ZnodeSender sender)
    {
        var caller = _access.Identify(sender);
        return Writes(context, route) ? ChangeAsync(context, caller, _routes[route].Parse!) : _routes[route].Read!(context, caller);
    }

    private static Task DescribeIdentitiesAsync(HttpContext context, ZnodeCaller caller) =>
        Reply.JsonAsync(context, new ZnodeIdentitiesJson(Identities.Find(caller.Identities, "super"u8) is not null));

    private async Task GetAsync(HttpContext context, ZnodeCaller caller)
    {
        var path = PathOf(context);
        long? known = OptionalCondition(context, "known");
        var view = await _queries
            .WhileServingAsync((frontend, _) => ZnodeView.Read(frontend.Tree, path, known, caller.Identities), context.RequestAborted)
            .ConfigureAwait(false);
        await Reply.JsonAsync(context, view.ToJson(path, !caller.MayWrite, _maxRequestBytes)).ConfigureAwait(false);
    }

    private async Task ListAsync(HttpContext context, ZnodeCaller caller)
    {
        var path = PathOf(context);
        var query = new ChildQuery(
            path.Bytes,
            Encoding.UTF8.GetBytes(Parameter(context, "from")),
            Encoding.UTF8.GetBytes(Parameter(context, "contains"))
        );
        if (query.Contains.Length > MaxSearchBytes)
            throw new FormatException($"the search text exceeds {MaxSearchBytes} bytes");
        int limit = MapApi.LimitOf(Parameter(context, "limit"));
        int wanted = limit;
        var page = await _queries
            .WhileServingAsync(
                (frontend, sessions) =>
                {
                    int parent = path.Find(frontend.Tree, TreePerms.Read, caller.Identities);
                    var window = frontend.Pages.TryRead(query, wanted, sessions.Now.Micros);
                    wanted = 0; // a request starts at most one scan, however fast children are deleted
                    return window is null ? null : ChildPage.Read(frontend.Tree, parent, window, limit, caller.Identities);
                },
                context.RequestAborted
            )
            .ConfigureAwait(false);
        await Reply.JsonAsync(context, page.ToJson()).ConfigureAwait(false);
    }

    private async Task CountAsync(HttpContext context, ZnodeCaller caller)
    {
        var path = PathOf(context);
        var subtree = await _queries
            .WhileServingAsync((frontend, _) => Subtree.Read(frontend.Tree, path, caller.Identities), context.RequestAborted)
            .ConfigureAwait(false);
        await Reply
            .JsonAsync(context, new SubtreeJson(subtree.ChildrenFirst.Count, JsonLine.VersionOf(subtree.Zxid)))
            .ConfigureAwait(false);
    }

    private async Task ChangeAsync(HttpContext context, ZnodeCaller caller, Func<HttpContext, ZnodeBody, byte[], ZnodeChange> parse)
    {
        var body = ZnodeBody.Parse(await RequestBody.ReadAsync(context, _maxBodyBytes).ConfigureAwait(false), _access.DigestOf);
        var change = parse(context, body, caller.Identities);
        var (path, zxid) = await _writer.WriteAsync(caller, change, context.RequestAborted).ConfigureAwait(false);
        context.Response.Headers.ETag = $"\"{JsonLine.VersionOf(zxid)}\""; // the audit line takes its zxid from here
        await Reply.JsonAsync(context, new ZnodeChangeJson(path, JsonLine.VersionOf(zxid))).ConfigureAwait(false);
    }

    private static ZnodeChange ParseChange(HttpContext context, ZnodeBody body, byte[] identities)
    {
        if (HttpMethods.IsPost(context.Request.Method))
            return ZnodeChange.Create(Parameter(context, "path"), Parameter(context, "mode"), body.Data ?? [], body.Acl, identities);
        var path = PathOf(context);
        var mzxid = Condition(context, "mzxid");
        return HttpMethods.IsDelete(context.Request.Method)
                ? ZnodeChange.Delete(path, mzxid, identities).IfUnchanged(mzxid: null, OptionalCondition(context, "aversion"), identities)
            : body is { Data: { } data, Acl: null } ? ZnodeChange.SetData(path, data, mzxid, identities)
            : throw ZnodeBody.Malformed();
    }

    private static ZnodeChange ParseSubtreeChange(HttpContext context, ZnodeBody body, byte[] identities) =>
        ZnodeChange
            .DeleteSubtree(PathOf(context), Condition(context, "zxid"), identities)
            .IfUnchanged(OptionalCondition(context, "mzxid"), OptionalCondition(context, "aversion"), identities);

    private static ZnodeChange ParseAclChange(HttpContext context, ZnodeBody body, byte[] identities)
    {
        long? aversion = Condition(context, "aversion");
        if (aversion is < int.MinValue or > int.MaxValue)
            throw new FormatException("aversion: it must be a 32-bit number");
        return body is { Data: null, Acl: { } acl }
            ? ZnodeChange.SetAcl(PathOf(context), acl, Condition(context, "czxid"), (int?)aversion, identities)
            : throw ZnodeBody.Malformed();
    }

    private static ZnodePath PathOf(HttpContext context) => ZnodePath.Parse(Parameter(context, "path"));

    private static string Parameter(HttpContext context, string name) =>
        context.Request.Query[name] is { Count: <= 1 } values
            ? values.ToString()
            : throw new FormatException($"{name}: it must be specified only once");

    private static long? OptionalCondition(HttpContext context, string name) =>
        Parameter(context, name).Length == 0 ? null : Condition(context, name);

    /// <summary>Reads a required condition. Returns null for "any".</summary>
    private static long? Condition(HttpContext context, string name) =>
        Parameter(context, name) is var text && text == "any" ? null
        : long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out long value) ? value
        : throw new FormatException($"{name}: specify the value that was read, or 'any'");
}
