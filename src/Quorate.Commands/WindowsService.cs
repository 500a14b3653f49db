using System.Runtime.Versioning;
using System.ServiceProcess;

namespace Quorate.Commands;

/// <summary>Runs a command under the service manager of Windows, which starts and stops it and receives its exit code.</summary>
[SupportedOSPlatform("windows")]
internal static class WindowsService
{
    /// <summary>Returns the exit code of the command, or null if the service manager did not start this process.</summary>
    /// <param name="command">The command, which must not throw. It is interrupted when the service or the machine is stopped.</param>
    public static int? Run(Func<Interrupt, int> command)
    {
        using var interrupt = new Interrupt();
        using var service = new Service(command, interrupt);
        ServiceBase.Run(service);
        return service.HasEnded ? service.ExitCode : null;
    }

    private sealed class Service : ServiceBase
    {
        private readonly TaskCompletionSource _ended = new();
        private readonly Func<Interrupt, int> _command;
        private readonly Interrupt _interrupt;
        private volatile bool _isStopping;

        public Service(Func<Interrupt, int> command, Interrupt interrupt)
        {
            _command = command;
            _interrupt = interrupt;
            ServiceName = "Quorate"; // a service with a process of its own can be registered under any name
            CanShutdown = true;
            AutoLog = false; // creating an event source needs an administrator
        }

        public bool HasEnded => _ended.Task.IsCompleted;

        protected override void OnStart(string[] args) => new Thread(RunCommand) { Name = "quorate-service" }.Start();

        protected override void OnStop() => StopCommand("the service was stopped");

        protected override void OnShutdown() => StopCommand("Windows is shutting down");

        private void RunCommand()
        {
            ExitCode = _command(_interrupt);
            bool endedByItself = !_isStopping;
            _ended.SetResult();
            if (endedByItself)
                Stop();
        }

        private void StopCommand(string reason)
        {
            _isStopping = true;
            _interrupt.Raise(reason);
            _ended.Task.Wait();
        }
    }
}
