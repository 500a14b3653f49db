using System.Net;
using System.Net.Sockets;
using Quorate.TestKit;

/// <summary>Runs the commands of a <see cref="MisbehavingHost"/> in the tested process. The runtime requires this name, in no namespace.</summary>
internal static class StartupHook
{
    public const string PortVariable = "MISBEHAVING_HOST_PORT";

    public static void Initialize()
    {
        Environment.SetEnvironmentVariable("DOTNET_STARTUP_HOOKS", null); // its child processes behave
        var control = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        var resources = new ProcessResources();
        control.Connect(IPAddress.Loopback, int.Parse(Environment.GetEnvironmentVariable(PortVariable)!));
        control.Send(BitConverter.GetBytes(Environment.ProcessId), SocketFlags.None, out _);
        new Thread(() => Serve(control, resources)) { IsBackground = true, Name = "misbehavior" }.Start();
    }

    private static void Serve(Socket control, ProcessResources resources)
    {
        byte[] command = new byte[sizeof(int)];
        while (control.Receive(command, SocketFlags.None, out _) == command.Length)
        {
            resources.Apply((Misbehavior)BitConverter.ToInt32(command));
            control.Send(command, SocketFlags.None, out _);
        }
    }
}
