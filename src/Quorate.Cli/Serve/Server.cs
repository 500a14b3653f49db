using System.Globalization;
using Microsoft.AspNetCore.Http;
using Quorate.Cli.Http;
using Quorate.Commands;
using Quorate.Doors;
using Quorate.Hosting;
using Quorate.Http;
using Quorate.Runtime.Registers;
using Quorate.Shell;
using Quorate.Wire.Tls;

namespace Quorate.Cli.Serve;

/// <summary>
/// Runs a member until it is interrupted. A configuration error is reported on standard error with exit code 2, before any data is touched.
/// The log and the <c>ready:</c> line go to standard output.
/// </summary>
internal static class Server
{
    /// <summary>DESIGN §8: SIGTERM ends within 5 s.</summary>
    private static readonly TimeSpan s_stopTimeout = TimeSpan.FromSeconds(4.5);
    private static readonly TimeSpan s_reloadInterval = TimeSpan.FromSeconds(1);

    public static int Run(QuorateOptions options, bool untilInputEnds)
    {
        using var interrupt = new Interrupt();
        if (untilInputEnds) StopWhenInputCloses(interrupt);
        return RunAsync(options, interrupt).GetAwaiter().GetResult();
    }

    private static async Task<int> RunAsync(QuorateOptions options, Interrupt interrupt)
    {
        var given = options.Notices;
        while (true)
        {
            options.Notices = given;
            var ended = await RunOnceAsync(options, interrupt).ConfigureAwait(false);
            if (ended is null) return 0;
            bool beginsAnew = ended is DiskException { Failure: DiskFailure.OlderCopy } && !interrupt.Token.IsCancellationRequested;
            if (!beginsAnew) return Program.Fail(ended.Message.ReplaceLineEndings(" "), 1);
        }
    }

    /// <summary>
    /// Runs the member once. Returns null after a requested stop. <see cref="DiskFailure.OlderCopy"/> leaves an empty directory.
    /// </summary>
    private static async Task<Exception?> RunOnceAsync(QuorateOptions options, Interrupt interrupt)
    {
        var asked = interrupt.Token;
        var http = options.Http is "" or "none" ? (HttpEndpoint?)null : HttpEndpoint.Parse(options.Http, out _);
        if (http is { } address && Listening.Refusal("http", address.Address) is { } refusal) throw new CommandException(refusal);
        var certificates = http is { Tls: true } ? ReadCertificates(options) : null;
        using var look = certificates is null ? null
            : new Timer(_ => certificates.CheckForChanges(), null, s_reloadInterval, s_reloadInterval);
        var log = new ServeLog(options);
        var member = Create(options, log);
        var (life, notes) = (MemberRunner.Of(member).Lifecycle, MemberRunner.Of(member).EventLog);
        RequestDelegate answer = new PlainRouter(MemberHttp.RoutesOf(member)).AnswerAsync;
        await using var stopping = asked.Register(() => life.Stopping(interrupt.Reason));
        using var pid = PidFile.Write(options.PidFile);
        // The HTTP server starts in parallel with the member.
        var opening = http is { } at ? Task.Run(() => HttpServer.StartAsync(at, answer, certificates, notes), CancellationToken.None)
            : null;
        HttpServer? side = null;
        Exception? ended;
        try
        {
            // The member advertises its HTTP address, so port 0 must be bound first.
            if (http is { } where) member.Http = where.Address.Port == 0 ? (await opening!.ConfigureAwait(false)).Bound : where.ToString();
            member.Start();
            OperatorKey.Prepare(options);
            side = opening is null ? null : await opening.ConfigureAwait(false);
            await Task.WhenAny(member.Ready, member.Ended, WhenCanceled(asked)).ConfigureAwait(false);
            string secure = member is QuorateMember { SecureClients: { Length: > 0 } bound } ? " tls=" + bound : "";
            if (member.Ready.IsCompleted && !asked.IsCancellationRequested)
                log.Ready(string.Create(CultureInfo.InvariantCulture,
                    $"ready: id={options.Id} zookeeper={member.ZooKeeper} http={side?.Bound ?? "none"}{secure}"));
            await Task.WhenAny(member.Ended, WhenCanceled(asked)).ConfigureAwait(false);
        }
        catch (QuorateConfigurationException error)
        {
            throw new CommandException(error.Message);
        }
        catch (IOException error)
        {
            throw new CommandException("http: " + error.Message);
        }
        finally
        {
            if (asked.IsCancellationRequested) life.Stopping(interrupt.Reason);
            ended = await StopAsync(member, side ?? await OpenedAsync(opening).ConfigureAwait(false)).ConfigureAwait(false);
        }
        return ended;
    }

    /// <summary>Reads the HTTPS certificates. The member reads the same files, and logs any problem with renewed ones.</summary>
    private static Certificates ReadCertificates(QuorateOptions options)
    {
        try
        {
            return new Certificates(SettingFiles.OfHttps(options), static (_, _) => { });
        }
        catch (TlsException no)
        {
            throw new CommandException("TLS: " + no.Message);
        }
    }

    private static IServed Create(QuorateOptions options, ServeLog log) =>
        options.Protocol == RegisterMember.Protocol ? new RegisterGroup(options, log)
        : options.IsRingAlone ? new RingGroup(options, log)
        : new QuorateMember(options, log);

    /// <summary>Returns the HTTP server that a failed start left open, or null if the server itself failed to start.</summary>
    private static async Task<HttpServer?> OpenedAsync(Task<HttpServer>? opening)
    {
        if (opening is null) return null;
        await Task.WhenAny(opening).ConfigureAwait(false);
        return opening.IsCompletedSuccessfully ? opening.Result : null;
    }

    private static async Task<Exception?> StopAsync(IServed member, HttpServer? side)
    {
        var stopped = member.StopAsync();
        if (await Task.WhenAny(stopped, Task.Delay(s_stopTimeout)).ConfigureAwait(false) != stopped) return new TimeoutException("the member did not stop in time; what it acknowledged is on disk");
        if (side is not null) await side.DisposeAsync().ConfigureAwait(false);
        await member.DisposeAsync().ConfigureAwait(false);
        return await member.Ended.ConfigureAwait(false);
    }

    private static Task WhenCanceled(CancellationToken token)
    {
        var asked = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        token.Register(() => asked.TrySetResult());
        return asked.Task;
    }

    /// <summary>Stops the member when standard input is closed, so that it does not outlive its parent process.</summary>
    private static void StopWhenInputCloses(Interrupt interrupt) => new Thread(() =>
    {
        byte[] drop = new byte[256];
        using var input = Console.OpenStandardInput();
        while (input.Read(drop) > 0) { }
        interrupt.Raise("the process that started this one ended");
    }) { IsBackground = true, Name = "input" }.Start();
}
