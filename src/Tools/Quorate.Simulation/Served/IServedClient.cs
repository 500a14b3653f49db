using Quorate.Simulation.Network;
using Quorate.Simulation.Time;

namespace Quorate.Simulation.Served;

/// <summary>A client machine of either wire protocol, as the simulation and its faults control it.</summary>
internal interface IServedClient
{
    int Number { get; }
    SimNetwork Network { get; }
    SimClock Clock { get; }

    /// <summary>The address of the current or last member.</summary>
    string Server { get; }

    /// <summary>Whether the client has finished its work or has vanished.</summary>
    bool Done { get; }

    /// <summary>A short description of the client's state, for failure messages.</summary>
    string Status { get; }

    /// <summary>Makes the client complete its outstanding requests, do its final operations and become idle.</summary>
    void Finish();

    /// <summary>Ends the process without closing its session, which then expires.</summary>
    void Vanish();

    /// <summary>Pauses the process while its clocks keep running. Returns false if it has no active session.</summary>
    bool Sleep(long micros);

    /// <summary>Runs the final checks, when the client is connected and idle.</summary>
    void Verify();

    void CloseSession();
}
