using System.CommandLine;
using System.Globalization;
using Quorate.Http.Responses;

namespace Quorate.Cli.Data;

/// <summary>Implements <c>quorate jobs</c>, which lists and manages scheduled jobs.</summary>
internal static class JobsCommand
{
    public static Command Create()
    {
        var command = new Command("jobs", "List, run, pause or remove scheduled jobs.")
        {
            Change("run", "Add one run of a job, even if the job is paused.", static (jobs, name, stop) => jobs.TriggerAsync(name, stop)),
            Change("pause", "Skip a job's occurrences until it is resumed.", static (jobs, name, stop) => jobs.PauseAsync(name, stop)),
            Change("resume", "Resume a paused job.", static (jobs, name, stop) => jobs.ResumeAsync(name, stop)),
            Change(
                "remove",
                "Remove a job with its history and its queue. An instance that still has the job adds it again.",
                static (jobs, name, stop) => jobs.RemoveAsync(name, stop)
            ),
        };
        var options = new ClientCommandOptions(command);
        options.SetAction(command, new TimeoutOption(command), async (parsed, client, cancelled) =>
        {
            var jobs = await new QuorateJobs(client).ListAsync(cancelled);
            if (jobs.Count == 0 && !options.IsJson(parsed))
                Console.WriteLine("there are no jobs");
            foreach (var job in jobs.Select(JobJson.Of))
            {
                if (options.IsJson(parsed))
                    DataOutput.WriteLine(job);
                else
                    Print(job);
            }
            return 0;
        });
        return command;
    }

    private static void Print(JobJson job)
    {
        Console.WriteLine(DataOutput.Sanitize($"{job.Name}: {job.Schedule} ({job.TimeZone})"));
        Print("next run", job.Paused ? "paused" : job.NextRun ?? "none");
        Print("last run", job.LastRun is { } run ? $"{run.Started} on {run.Machine}, {OutcomeOf(run)}" : "none");
        if (job.LastFailure is { } failure)
            Print("last error", $"{failure.Finished} {failure.Error}");
        Print("queue", string.Create(CultureInfo.InvariantCulture, $"{job.Queue}: pending {job.Pending}, dead letters {job.DeadLetters}"));
    }

    private static void Print(string label, string text) => Console.WriteLine($"  {label, -12}{DataOutput.Sanitize(text)}");

    private static string OutcomeOf(JobRunJson run) =>
        run.Finished is null ? "not finished"
        : run.Error is null ? "succeeded"
        : "failed";

    private static Command Change(string verb, string description, Func<QuorateJobs, string, CancellationToken, Task<bool>> change)
    {
        var name = new Argument<string>("NAME") { Description = "Name of the job" };
        var command = new Command(verb, $"{description} Exits with 3 if the job does not exist.") { name };
        var options = new ClientCommandOptions(command, hasJson: false);
        options.SetAction(command, new TimeoutOption(command), async (parsed, client, cancelled) =>
            await change(new QuorateJobs(client), parsed.GetValue(name)!, cancelled)
                ? 0
                : Program.Fail(
                    $"the job {parsed.GetValue(name)} does not exist; `quorate jobs` lists the jobs",
                    ClientCommandOptions.NotFound
                )
        );
        return command;
    }
}
