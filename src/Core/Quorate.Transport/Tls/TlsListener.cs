using System.Net.Sockets;
using Quorate.Wire.Platform;

namespace Quorate.Transport.Sockets;

/// <summary>A listening socket whose connections the event loop sees only after their handshakes.</summary>
internal sealed class TlsListener(Socket socket, Action<Socket> accepted, HandshakeFailureLog notes)
{
    public Socket Socket => socket;

    /// <summary>Gets the time at which accepting resumes after a failure.</summary>
    public long ResumeAt { get; private set; }

    public void Accept()
    {
        try
        {
            accepted(socket.Accept());
        }
        catch (Exception failure) when (Acceptor.IsLostConnection(failure))
        {
            return; // the next caller is not affected
        }
        catch (SocketException failure)
        {
            ResumeAt = BootClock.Micros() + SocketNetwork.AcceptPauseMicros;
            notes.Log("", "cannot accept connections: " + failure.Message);
        }
    }
}
