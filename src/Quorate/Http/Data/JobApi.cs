using Microsoft.AspNetCore.Http;
using Quorate.Http.Responses;

namespace Quorate.Http.Data;

/// <summary>The HTTP routes that list and manage jobs (docs/build/jobs.md).</summary>
internal sealed class JobApi(MemberClient member, DataRequestRunner runner)
{
    public HttpRoute[] Routes =>
        [
            new("/api/jobs", runner.Wrap(ListAsync)),
            new("/api/jobs/" + HttpRoute.CatchAll, runner.Wrap(ChangeAsync)) { DisplayPathOverride = "/api/jobs/NAME" },
        ];

    public static string NotCanceled(string id) => $"the job with the id {id} is running, has finished, or does not exist in this scope";

    private QuorateJobs Open(HttpContext context) => new QuorateJobs(member.Open(context)).InScope(context.Request.Query["scope"]);

    private async Task ListAsync(HttpContext context)
    {
        var selected = Open(context);
        var jobs = await (selected.Scope is null ? selected.ListAllAsync() : selected.ListAsync()).ConfigureAwait(false);
        await Reply.JsonAsync(context, new JobsJson([.. jobs.Select(JobJson.Of)])).ConfigureAwait(false);
    }

    private Task ChangeAsync(HttpContext context)
    {
        var (name, action) = DataPath.Of(context);
        var jobs = Open(context);
        if (context.Request.Method == "POST" && action == "cancel")
            return Reply.DoneOrMissingAsync(context, jobs.CancelAsync(name), NotCanceled(name));
        var change = (context.Request.Method, action) switch
        {
            ("POST", "run") => jobs.TriggerAsync(name),
            ("POST", "pause") => jobs.PauseAsync(name),
            ("POST", "resume") => jobs.ResumeAsync(name),
            ("DELETE", null) => jobs.RemoveAsync(name),
            _ => throw new FormatException("a job has no such route (see /api/openapi.json); encode a slash in its name as %2F"),
        };
        return Reply.DoneOrMissingAsync(context, change, $"the job {name} does not exist");
    }
}
