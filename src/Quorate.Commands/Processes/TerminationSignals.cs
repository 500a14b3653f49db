using System.Runtime.InteropServices;

namespace Quorate.Commands;

/// <summary>Catches every signal that would terminate the process and does not report a crash. An ignored signal stays ignored.</summary>
internal sealed class TerminationSignals : IDisposable
{
    private readonly PosixSignalRegistration[] _registrations;

    /// <param name="handle">Receives the number of the signal, and returns whether the process continues.</param>
    public TerminationSignals(Func<int, bool> handle) =>
        _registrations = Array.ConvertAll(All(), signal =>
            PosixSignalRegistration.Create(ToPosixSignal(signal), context => context.Cancel |= handle(signal))
        );

    public void Dispose()
    {
        foreach (var registration in _registrations)
            registration.Dispose();
    }

    private static int[] All()
    {
        int[] portable = [Signals.HangUp, Signals.Interrupt, Signals.Quit, Signals.Term];
        if (OperatingSystem.IsWindows())
            return portable;
        const int Alarm = 14,
            CpuLimit = 24,
            VirtualAlarm = 26,
            Profile = 27;
        int[] unix = [.. portable, Alarm, CpuLimit, VirtualAlarm, Profile];
        // The runtime suspends its threads with SIGUSR1 on macOS, and with the first real-time signal on Linux: 34, or 35 with musl.
        const int MacUser2 = 31,
            User1 = 10,
            User2 = 12,
            StackFault = 16,
            Io = 29,
            Power = 30,
            Last = 64;
        int firstFree = RuntimeInformation.RuntimeIdentifier.Contains("musl", StringComparison.Ordinal) ? 36 : 35;
        return OperatingSystem.IsLinux()
            ? [.. unix, User1, User2, StackFault, Io, Power, .. Enumerable.Range(firstFree, Last - firstFree + 1)]
            : [.. unix, MacUser2];
    }

    private static PosixSignal ToPosixSignal(int signal) =>
        signal switch
        {
            Signals.HangUp => PosixSignal.SIGHUP,
            Signals.Interrupt => PosixSignal.SIGINT,
            Signals.Quit => PosixSignal.SIGQUIT,
            Signals.Term => PosixSignal.SIGTERM,
            _ => (PosixSignal)signal,
        };
}
