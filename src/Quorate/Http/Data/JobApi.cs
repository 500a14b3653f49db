using Microsoft.AspNetCore.Http;
using Quorate.Http.Responses;

namespace Quorate.Http.Data;

/// <summary>The HTTP routes that list and manage jobs (docs/build/jobs.md).</summary>
internal sealed class JobApi(MemberClient member, Uploads uploads, DataRequestRunner runner)
{
    public HttpRoute[] Routes =>
        [
            new("/api/jobs", runner.Wrap(ListAsync)),
            new("/api/jobs/" + HttpRoute.CatchAll, uploads.WrapAllMethods(runner.Wrap(HandleOneAsync), MapApi.MaxBodyBytes))
            {
                DisplayPathOverride = "/api/jobs/NAME",
            },
        ];

    public static string NotCanceled(string id) => $"the job with the id {id} is running, has finished, or does not exist in this scope";

    public static string NotFound(string id) => $"the job with the id {id} has finished, was canceled, or does not exist in this scope";

    /// <summary>Checks an operator's replacement of a job.</summary>
    /// <returns>The reason why it is invalid, or null.</returns>
    public static string? CheckReplacement(byte[]? arguments, TimeSpan? delay) =>
        arguments is null ? (delay is null ? "specify new arguments, a delay, or both" : null)
        : JsonText.IsJson(arguments) && arguments.AsSpan().TrimStart(" \t\r\n"u8) is [(byte)'{', ..] ? null
        : "the arguments of a job must be a JSON object";

    private static async Task SendStatusAsync(HttpContext context, QuorateJobs jobs, string id) =>
        await (
            await jobs.GetStatusAsync(id).ConfigureAwait(false) is { } status
                ? Reply.JsonAsync(context, JobStatusJson.Of(status))
                : Reply.ErrorAsync(context, 404, NotFound(id))
        ).ConfigureAwait(false);

    private static async Task<bool> ReplaceAsync(HttpContext context, QuorateJobs jobs, string id)
    {
        byte[]? arguments = await RequestBody.ReadAsync(context, MapApi.MaxBodyBytes).ConfigureAwait(false) is [_, ..] body ? body : null;
        TimeSpan? delay = context.Request.Query.TryGetValue("delay", out var text)
            ? QueryDurations.Parse("delay", text.ToString(), allowsZero: true)
            : null;
        return CheckReplacement(arguments, delay) is { } invalid
            ? throw new FormatException(invalid)
            : await jobs.EditAsync(id, arguments, delay).ConfigureAwait(false);
    }

    private QuorateJobs Open(HttpContext context) => new QuorateJobs(member.Open(context)).InScope(context.Request.Query["scope"]);

    private async Task ListAsync(HttpContext context)
    {
        var selected = Open(context);
        var jobs = await (selected.Scope is null ? selected.ListAllAsync() : selected.ListAsync()).ConfigureAwait(false);
        await Reply.JsonAsync(context, new JobsJson([.. jobs.Select(JobJson.Of)])).ConfigureAwait(false);
    }

    private Task HandleOneAsync(HttpContext context)
    {
        var (name, action) = DataPath.Of(context);
        var jobs = Open(context);
        return (context.Request.Method, action) switch
        {
            ("GET" or "HEAD", "status") => SendStatusAsync(context, jobs, name),
            ("POST", "cancel") => Reply.DoneOrMissingAsync(context, jobs.CancelAsync(name), NotCanceled(name)),
            ("POST", "stop") => Reply.DoneOrMissingAsync(context, jobs.StopAsync(name), NotFound(name)),
            ("POST", "replace") => Reply.DoneOrMissingAsync(context, ReplaceAsync(context, jobs, name), NotFound(name)),
            ("POST", "run") => ReplyAsync(jobs.TriggerAsync(name)),
            ("POST", "pause") => ReplyAsync(jobs.PauseAsync(name)),
            ("POST", "resume") => ReplyAsync(jobs.ResumeAsync(name)),
            ("DELETE", null) => ReplyAsync(jobs.RemoveAsync(name)),
            _ => throw new FormatException("a job has no such route (see /api/openapi.json); encode a slash in its name as %2F"),
        };

        Task ReplyAsync(Task<bool> change) => Reply.DoneOrMissingAsync(context, change, $"the job {name} does not exist");
    }
}
